#include "backup/create.h"

#include <algorithm>
#include <optional>
#include <unordered_set>

#include "env/ordered_tasks.h"

namespace graft::backup {
namespace {

// A slice is rewritten beyond these limits. They bound the work of a restore and the space of outdated pages.
constexpr size_t kMaxPacks = 32;
constexpr uint64_t kMaxPackedFactor = 2;

uint64_t bytes_of(const std::vector<ListedPage>& pages) {
  uint64_t bytes = 0;
  for (const ListedPage& page : pages) bytes += page.bytes;
  return bytes;
}

class BackupWriter {
 public:
  BackupWriter(const Source& source, Repository& repository, const OnProgress& progress, env::TaskRunner* fetcher)
      : source_(source),
        repository_(repository),
        progress_(progress),
        fetcher_(fetcher),
        manifest_(source.header()),
        total_(std::exchange(manifest_.bytes, 0)) {}

  Result<Manifest> run(bool full) {
    const uint64_t added_before = repository_.added_blob_bytes();
    if (!full) GRAFT_TRY(find_earlier());
    if (earlier_.empty()) GRAFT_TRY(copy({}, kEndKey));
    for (size_t i = 0; i < earlier_.size(); ++i) {
      GRAFT_TRY(update(earlier_[i], i + 1 < earlier_.size() ? earlier_[i + 1].first : kEndKey));
    }
    manifest_.added_bytes = repository_.added_blob_bytes() - added_before;
    GRAFT_TRY(progress_(0, total_));
    if (!repository_.store().is_stream()) GRAFT_TRY(check_complete());
    GRAFT_TRY(repository_.add_backup(manifest_));
    return std::move(manifest_);
  }

 private:
  struct Fetched {
    Slice slice;  // without the names of the next two blobs
    Source::Listing listing;
    std::optional<Source::Pack> pack;
  };

  Status find_earlier() {
    GRAFT_TRY_ASSIGN(present_, repository_.blobs());
    GRAFT_TRY_ASSIGN(const std::vector<Moment> backups, repository_.backups());
    if (backups.empty()) return {};
    const auto own = std::find_if(backups.rbegin(), backups.rend(), [this](const Moment& backup) {
      return backup.position.cluster == manifest_.moment.position.cluster;
    });
    if (own == backups.rend() && manifest_.one_database != 0) return {};  // others' packs hold other databases
    Result<Manifest> newest = repository_.manifest(own == backups.rend() ? backups.back() : *own);
    if (!newest.ok()) {  // a damaged backup must not prevent the next one
      present_.clear();
    } else if (!newest->slices.empty()) {
      earlier_ = std::move(newest->slices);
      earlier_.front().first = {};
    }
    return {};
  }

  bool is_present(const std::string& blob) const { return std::ranges::binary_search(present_, blob); }

  bool has_blobs_of(const Slice& slice) const {
    return is_present(slice.list) && std::ranges::all_of(slice.packs, [this](auto& pack) { return is_present(pack); });
  }

  // The lease holds off retention, but not an operator who moves or empties the repository.
  Status check_complete() {
    GRAFT_TRY_ASSIGN(present_, repository_.blobs());
    if (std::ranges::all_of(manifest_.slices, [this](const Slice& slice) { return has_blobs_of(slice); })) return {};
    return Error{ErrorCode::kNotFound,
                 repository_.store().location() + " was replaced or lost files during the backup: back up again"};
  }

  // An interrupted backup leaves its blobs, and the next one need not send them again.
  Status add_blob(const std::string& name, std::string_view content, FileVersion version) {
    return is_present(name) ? Status() : repository_.add_blob(name, compressor_.compress(content, version));
  }

  // Makes new slices of the range.
  Status copy(PageKey from, const PageKey& until) {
    const auto fetch_next = [&]() -> Result<Fetched> {
      GRAFT_TRY_ASSIGN(Source::Listing listing, source_.list(from, until, ""));
      return fetch({.first = from}, "", std::move(listing));
    };
    std::optional<env::OrderedTasks<Result<Fetched>>> ahead;
    while (from < until) {
      GRAFT_TRY_ASSIGN(Fetched fetched, ahead ? ahead->take() : fetch_next());
      from = fetched.listing.end;
      if (fetcher_ != nullptr && from < until) ahead.emplace(*fetcher_).add(fetch_next);
      GRAFT_TRY(store(std::move(fetched)));
    }
    return {};
  }

  Status update(const Slice& slice, const PageKey& until) {
    if (!has_blobs_of(slice)) return copy(slice.first, until);
    GRAFT_TRY_ASSIGN(const Source::Listing listing, source_.list(slice.first, until, slice.list));
    if (listing.end != until) return copy(slice.first, until);
    if (listing.unchanged) return add(slice);
    const Result<std::string> old_list = repository_.page_list(slice.list);
    if (old_list.ok()) {
      GRAFT_TRY_ASSIGN(Fetched fetched, fetch(slice, *old_list, listing));
      return store(std::move(fetched));
    }
    // Damage seldom keeps to one file.
    std::erase_if(present_, [&](const std::string& blob) {
      return blob == slice.list || std::ranges::count(slice.packs, blob) != 0;
    });
    return copy(slice.first, until);
  }

  // The slice's packs hold the pages of old_list.
  Result<Fetched> fetch(Slice slice, std::string_view old_list, Source::Listing listing) const {
    if (listing.list.empty()) return Fetched{.listing = std::move(listing)};
    GRAFT_TRY_ASSIGN(const std::vector<ListedPage> old_pages, decode_page_list(old_list));
    GRAFT_TRY_ASSIGN(const std::vector<ListedPage> pages, decode_page_list(listing.list));
    std::unordered_set<std::string_view> packed;
    for (const ListedPage& page : old_pages) packed.insert(page.hash);
    std::vector<ListedPage> missing;
    for (const ListedPage& page : pages) {
      if (!page.link && packed.insert(page.hash).second) missing.push_back(page);
    }
    slice.bytes = bytes_of(pages);
    slice.packed_bytes += bytes_of(missing);
    if (slice.packs.size() >= kMaxPacks || slice.packed_bytes > kMaxPackedFactor * slice.bytes)
      return fetch({.first = slice.first}, "", std::move(listing));
    std::optional<Source::Pack> pack;
    if (!missing.empty() || slice.packs.empty()) {  // in a pipe, each list follows one pack
      GRAFT_TRY_ASSIGN(pack, source_.pack(missing));
    }
    return Fetched{std::move(slice), std::move(listing), std::move(pack)};
  }

  Status store(Fetched fetched) {
    if (fetched.listing.list.empty()) return {};
    Slice& slice = fetched.slice;
    if (fetched.pack) {
      const Source::Pack& pack = *fetched.pack;
      GRAFT_TRY(add_blob(pack.name, pack.content, FileVersion::kPackNamedByPages));
      slice.packs.push_back(pack.name);
      slice.has_pack_named_by_pages = true;
    }
    slice.list = blob_name(fetched.listing.list);
    GRAFT_TRY(add_blob(slice.list, fetched.listing.list, FileVersion::kOriginal));
    return add(slice);
  }

  Status add(const Slice& slice) {
    manifest_.slices.push_back(slice);
    manifest_.bytes += slice.bytes;
    return progress_(slice.bytes, total_);
  }

  const Source& source_;
  Repository& repository_;
  const OnProgress& progress_;
  env::TaskRunner* const fetcher_;
  FileCompressor compressor_;
  Manifest manifest_;
  const uint64_t total_;
  std::vector<Slice> earlier_;        // of the newest backup
  std::vector<std::string> present_;  // the repository's blobs that are taken to be whole, sorted
};

}  // namespace

Result<Manifest> create_backup(const Source& source, Repository& repository, bool full, const OnProgress& progress,
                               env::TaskRunner* fetcher) {
  return BackupWriter(source, repository, progress, fetcher).run(full);
}

}  // namespace graft::backup
