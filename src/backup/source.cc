#include "backup/source.h"

#include <algorithm>

#include <absl/strings/ascii.h>

#include "backup/log_entry.h"
#include "backup/repository.h"
#include "graph/access/database_records.h"
#include "graph/access/denials.h"
#include "graph/erasure/origins.h"
#include "graph/write/databases/kept_backlog.h"
#include "replication/members/member_records.h"
#include "storage/private_version.h"

namespace graft::backup {
namespace {

constexpr uint8_t kProtocolVersion = 2;
// The checksum of the answer does not cover the request. The tool of 0.10.0 begins a backup with such a request.
constexpr uint8_t kUncheckedProtocol = 1;
enum class RequestKind : uint8_t { kHeader = 1, kPack = 3, kLog = 4, kOneDatabase = 5, kList = 6, kWarnings = 7 };

constexpr uint64_t kSliceBytes = 4 << 20;
constexpr uint64_t kSlicePages = 4096;
constexpr uint64_t kSliceGrowth = 2;
constexpr uint64_t kSegmentBytes = 4 << 20;

std::string begin_request(RequestKind kind) { return {static_cast<char>(kProtocolVersion), static_cast<char>(kind)}; }

// TCP's checksum is too weak for this much data.
uint64_t answer_checksum(std::string_view request, std::string_view answer) {
  const bool covers_request = request.starts_with(static_cast<char>(kProtocolVersion));
  return checksum64(answer, covers_request ? checksum64(request) : 0);
}

}  // namespace

// ---- the member's end

// The pages that a backup gets: all, or those of one database. That one appears as root 0, without system records,
// history and unfinished commits.
class PinnedVersion::Selection {
 public:
  explicit Selection(const storage::VersionRef& version) : version_(version) {}
  Selection(const storage::VersionRef& version, const graph::DatabaseRecord& only)
      : version_(version), only_(&only), meta_(graph::read_meta(version.reader_of(only.number))) {
    meta_.next_system_page = 0;
    meta_.sums.system = {};
  }

  const graph::DatabaseRecord* only() const { return only_; }  // null: all
  storage::RootNo stored_root(storage::RootNo root) const { return only_ != nullptr ? only_->number : root; }
  storage::PageReader reader(storage::RootNo root) const { return version_.reader_of(stored_root(root)); }
  storage::VersionRef version(storage::RootNo root) const { return version_.in(stored_root(root)); }
  std::optional<storage::RootNo> root_after(storage::RootNo root) const {
    return only_ != nullptr ? std::nullopt : version_.root_after(root);
  }
  // If it lacks a page, it lacks the later ones of that table too.
  bool includes(const PageKey& key) const {
    if (only_ == nullptr) return true;
    const bool describes_graph = key.table == graph::kMetaTable && key.number <= graph::kLabelSetsPage;
    return key.root == 0 && (describes_graph || key.table >> graph::kGenerationShift != 0);
  }
  storage::PageView content(const PageKey& key, storage::PageView stored) const {
    if (only_ == nullptr || key != PageKey{graph::kMetaTable, graph::kMetaPage, 0}) return stored;
    return {reinterpret_cast<const char*>(&meta_), sizeof(meta_)};
  }

  // Turns the header of the whole cluster into that of the one database.
  void narrow(Manifest* header) const {
    header->one_database = 1;
    std::string& cluster = header->moment.position.cluster;
    cluster = blob_name(cluster + "/" + absl::AsciiStrToLower(only_->name));
    graph::StateSums sums = graph::state_sums(graph::GraphView(version_.in(only_->number)));
    sums.system = sums.history = sums.databases = {};
    header->sums = sums.to_string();
    header->nodes = meta_.node_count;
    header->relationships = meta_.relationship_count;
    header->bytes = 0;
    for (const storage::TableId table : reader(0).tables()) {
      if (includes({table, 0, 0})) header->bytes += reader(0).table_bytes(table);
    }
    const graph::DatabaseRecord record{
        .stopped = only_->stopped, .read_only = only_->read_only, .options = only_->options};
    if (record != graph::DatabaseRecord()) header->database_record = graph::encode_database(record);
    const graph::Lineage lineage = graph::origin_of(graph::GraphView(version_), only_->number).lineage;
    header->lineage.assign(lineage.names().begin(), lineage.names().end());
    header->denials = graph::encode_denials(graph::denials_for_copy(graph::GraphView(version_), only_->name));
  }

 private:
  const storage::VersionRef& version_;
  const graph::DatabaseRecord* const only_ = nullptr;
  graph::Meta meta_;
};

Result<PinnedVersion> PinnedVersion::pin(const replication::Replica& replica, const env::Clock& clock) {
  GRAFT_TRY_ASSIGN(replication::AppliedState state, replica.applied_state());
  // Rounded up: no commit in a backup is later than the time in its name.
  return PinnedVersion(replica, std::move(state), std::chrono::ceil<std::chrono::milliseconds>(clock.wall()));
}

Result<std::string> PinnedVersion::answer(std::string_view request) const {
  ByteReader in(request);
  Result<std::string> answer = dispatch(&in, Selection(state_.version));
  if (!in.ok())
    return Error{ErrorCode::kArgument, "unknown backup request: use the lgraph_backup of this server's version"};
  if (answer.ok()) ByteWriter(&*answer).u64(answer_checksum(request, *answer));
  if (!state_.version.cancelled()) return answer;  // checked last, as damaged pages read as absent
  return Error{ErrorCode::kTransactionTerminated,
               "the member ended the backup: too much has been changed since it began, or the member's disk is "
               "damaged. Try again, or use another member"};
}

Result<std::string> PinnedVersion::dispatch(ByteReader* in, const Selection& selection) const {
  if (const uint8_t version = in->u8(); version == kProtocolVersion || version == kUncheckedProtocol) {
    switch (static_cast<RequestKind>(in->u8())) {
      case RequestKind::kHeader: return header(selection);
      case RequestKind::kList: return list(in, selection);
      case RequestKind::kPack: return pack(in, selection);
      case RequestKind::kLog: return selection.only() == nullptr ? log(in) : std::string();
      case RequestKind::kWarnings: return warnings(selection);
      case RequestKind::kOneDatabase: {
        if (selection.only() != nullptr) break;
        const std::string_view name = in->bytes();
        const std::optional<graph::DatabaseRecord> only = graph::find_database(graph::GraphView(state_.version), name);
        if (!only) return graph::no_such_database(name);
        GRAFT_TRY(graph::check_complete(*only));
        GRAFT_TRY(graph::check_has_graph(*only));
        const storage::VersionRef separated = without_history(only->number);
        return dispatch(in, Selection(separated, *only));
      }
    }
  }
  in->fail();
  return std::string();
}

// A backup of one database leaves the history behind, as a copy does, so it takes the triggers' backlogs along.
storage::VersionRef PinnedVersion::without_history(graph::DatabaseNo database) const {
  const graph::GraphView present(state_.version.in(database));
  if (!graph::has_background_statements(present.catalog_data())) return state_.version;
  const MutexLock lock(separated_->mutex);
  if (!separated_->version || separated_->version.root() != database) {
    std::unique_ptr<storage::Fork> fork = storage::PrivateVersion::fork(state_.version.in(database));
    graph::keep_trigger_backlogs(*fork, present.reader(), database, graph::current_cursor(present).tx);
    separated_->version = storage::PrivateVersion::seal(std::move(fork));
  }
  return separated_->version.in(0);
}

std::string PinnedVersion::warnings(const Selection& selection) const {
  std::string answer;
  if (selection.only() == nullptr) return answer;
  const graph::GraphView present(state_.version.in(selection.only()->number));
  for (const std::string& warning : graph::backlog_warnings(present, "The backup")) ByteWriter(&answer).bytes(warning);
  return answer;
}

std::string PinnedVersion::header(const Selection& selection) const {
  const graph::GraphView view(state_.version);
  const graph::EntityCounts counts = graph::count_all_databases(state_.version);
  Manifest header{.moment = {time_, state_.position},
                  .mark = state_.mark,
                  .format = replication::cluster_format(view),
                  .sums = graph::state_sums(view).to_string(),
                  .nodes = counts.nodes,
                  .relationships = counts.relationships,
                  .bytes = state_.estimated_bytes};
  for (const graph::DatabaseRecord& database :
       selection.only() == nullptr ? graph::all_databases(view) : std::vector{*selection.only()}) {
    const graph::Meta meta = graph::read_meta(state_.version.reader_of(database.number));
    header.databases.push_back({database.name, database.number, meta.node_count, meta.relationship_count});
  }
  if (selection.only() != nullptr) selection.narrow(&header);
  return encode_manifest(header);
}

std::string PinnedVersion::list(ByteReader* in, const Selection& selection) {
  const PageKey from = read_key(in);
  PageKey end = read_key(in);
  const std::string_view known = in->bytes();
  const uint64_t scale = known.empty() ? 1 : kSliceGrowth;
  std::string list;
  uint64_t pages = 0, bytes = 0;
  const auto list_root = [&](storage::RootNo root) {
    const storage::PageReader reader = selection.reader(root);
    for (const storage::TableId table : reader.tables()) {
      const bool first = root == from.root && table == from.table;
      if (!first && PageKey{table, 0, root} < from) continue;
      const auto add = [&](const PageKey& key, const auto& content, uint64_t size) {
        if (pages >= scale * kSlicePages || bytes >= scale * kSliceBytes) end = std::min(end, key);
        if (key >= end) return false;
        append_to_list(key, content, &list);
        ++pages;
        bytes += size;
        return true;
      };
      const auto add_page = [&](storage::PageNo no, storage::PageView stored) {
        const PageKey key{table, no, root};
        const storage::PageView page = selection.content(key, stored);
        return selection.includes(key) && add(key, page, page.size());
      };
      const auto add_link = [&](storage::PageNo no, const storage::Link& link) {
        return add({table, no, root}, link, 0);
      };
      if (selection.only() == nullptr)
        selection.version(root).for_each_part(table, first ? from.number : 0, add_page, add_link);
      else reader.for_each_page(table, first ? from.number : 0, add_page);
    }
  };
  for (std::optional root = from.root; root && *root <= end.root; root = selection.root_after(*root)) list_root(*root);
  const bool unchanged = !known.empty() && blob_name(list) == known;
  std::string answer;
  ByteWriter out(&answer);
  write_key(end, &out);
  out.u8(unchanged ? 1 : 0);
  if (!unchanged) out.raw(list);
  return answer;
}

std::string PinnedVersion::pack(ByteReader* in, const Selection& selection) {
  // A pack that grew step by step would be copied twice. The part of the reserve that stays unused takes no memory.
  std::string pack;
  pack.reserve(kSliceBytes + kSliceBytes / 8);
  for (uint64_t pages = 0, bytes = 0; in->ok() && !in->done(); ++pages) {
    if (pages >= kSliceGrowth * kSlicePages || bytes >= kSliceGrowth * kSliceBytes) in->fail();
    const PageKey key = read_key(in);
    if (!selection.includes(key)) in->fail();
    const storage::PageView page = selection.content(key, selection.reader(key.root).page(key.table, key.number));
    ByteWriter(&pack).bytes(page);
    bytes += page.size();
  }
  return pack;
}

Result<std::string> PinnedVersion::log(ByteReader* in) const {
  const auto entries = replica_.applied_entries(in->varint(), state_.position.index, kSegmentBytes);
  if (entries.ok()) return encode_entries(*entries);
  if (entries.error().code == ErrorCode::kNotFound) return std::string();
  return entries.error();
}

// ---- the backup's end

Result<Source> Source::open(Ask carry, bool confirmed, std::string_view database) {
  std::string prefix;
  if (!database.empty()) {
    prefix = begin_request(RequestKind::kOneDatabase);
    ByteWriter(&prefix).bytes(database);
  }
  Source source(std::move(carry), std::move(prefix));
  GRAFT_TRY_ASSIGN(const std::string text, source.ask(begin_request(RequestKind::kHeader)));
  GRAFT_TRY_ASSIGN(source.header_, decode_manifest(text));
  source.header_.unconfirmed = confirmed ? 0 : 1;
  // The pages are worth a backup even if the member cannot read its log.
  if (const auto last = source.log(source.header_.moment.position.index); last.ok() && !last->empty()) {
    source.header_.last_entry = entry_checksum(last->front());
    source.header_.last_entry_time_us =
        time_of(last->front()).value_or(env::Duration(0)) / std::chrono::microseconds(1);
  }
  return source;
}

Result<std::string> Source::ask(std::string_view request) const {
  const std::string sent = prefix_ + std::string(request);
  GRAFT_TRY_ASSIGN(std::string answer, carry_(sent));
  ByteReader in(answer);
  const std::string_view body = in.raw(answer.size() - sizeof(uint64_t));
  if (in.u64() != answer_checksum(sent, body))
    return Error{ErrorCode::kCorruption, "a request or the member's answer was damaged on its way: try again"};
  answer.resize(body.size());
  return answer;
}

Result<Source::Listing> Source::list(const PageKey& from, const PageKey& until, const std::string& known) const {
  std::string request = begin_request(RequestKind::kList);
  ByteWriter out(&request);
  write_key(from, &out);
  write_key(until, &out);
  out.bytes(known);
  GRAFT_TRY_ASSIGN(const std::string answer, ask(request));
  ByteReader in(answer);
  Listing listing{read_key(&in), in.u8() == 1, std::string(in.raw(in.remaining()))};
  const bool intact = in.ok() && listing.end > from && listing.end <= until;
  if (!intact) return Error{ErrorCode::kCorruption, "the member sent a malformed page list"};
  return listing;
}

Result<Source::Pack> Source::pack(const std::vector<ListedPage>& pages) const {
  std::string request = begin_request(RequestKind::kPack);
  ByteWriter out(&request);
  for (const ListedPage& page : pages) write_key(page.key, &out);
  GRAFT_TRY_ASSIGN(std::string pack, ask(request));
  GRAFT_TRY_ASSIGN(const std::vector<storage::PageView> contents, decode_pack(pack));
  if (!std::ranges::equal(pages, contents, {}, &ListedPage::bytes, std::ranges::size))
    return Error{ErrorCode::kCorruption, "the member sent other pages than it had listed"};
  std::string hashes;
  for (const ListedPage& page : pages) hashes += page.hash;
  return Pack{pack_name(hashes), std::move(pack)};
}

Result<std::vector<raft::LogEntry>> Source::log(raft::LogIndex first) const {
  GRAFT_CHECK(first <= header_.moment.position.index);
  std::string request = begin_request(RequestKind::kLog);
  ByteWriter(&request).varint(first);
  GRAFT_TRY_ASSIGN(const std::string answer, ask(request));
  return decode_entries(answer, first);
}

Result<std::vector<std::string>> Source::warnings() const {
  GRAFT_TRY_ASSIGN(const std::string answer, ask(begin_request(RequestKind::kWarnings)));
  std::vector<std::string> warnings;
  for (ByteReader in(answer); in.ok() && !in.done();) warnings.emplace_back(in.bytes());
  return warnings;
}

}  // namespace graft::backup
