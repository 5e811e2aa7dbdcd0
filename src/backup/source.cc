#include "backup/source.h"

#include <algorithm>

#include "backup/log_entry.h"
#include "backup/repository.h"
#include "graph/access/database_records.h"
#include "replication/members/member_records.h"

namespace graft::backup {
namespace {

constexpr uint8_t kProtocolVersion = 1;
enum class RequestKind : uint8_t { kHeader = 1, kList = 2, kPack = 3, kLog = 4 };

constexpr uint64_t kSliceBytes = 4 << 20;
constexpr uint64_t kSlicePages = 4096;
constexpr uint64_t kSliceGrowth = 2;
constexpr uint64_t kSegmentBytes = 4 << 20;

std::string begin_request(RequestKind kind) { return {static_cast<char>(kProtocolVersion), static_cast<char>(kind)}; }

}  // namespace

// ---- the member's end

Result<PinnedVersion> PinnedVersion::pin(const replication::Replica& replica, const env::Clock& clock) {
  GRAFT_TRY_ASSIGN(replication::AppliedState state, replica.applied_state());
  // Rounded up: no commit in a backup is later than the time in its name.
  return PinnedVersion(replica, std::move(state), std::chrono::ceil<std::chrono::milliseconds>(clock.wall()));
}

Result<std::string> PinnedVersion::answer(std::string_view request) const {
  ByteReader in(request);
  Result<std::string> answer = dispatch(&in);
  if (!in.ok())
    return Error{ErrorCode::kArgument, "unknown backup request: use the lgraph_backup of this server's version"};
  if (answer.ok()) ByteWriter(&*answer).u64(checksum64(*answer));
  if (!state_.version.cancelled()) return answer;  // checked last, as damaged pages read as absent
  return Error{ErrorCode::kTransactionTerminated,
               "the member ended the backup: too much has been changed since it began, or the member's disk is "
               "damaged. Try again, or use another member"};
}

Result<std::string> PinnedVersion::dispatch(ByteReader* in) const {
  if (in->u8() == kProtocolVersion) {
    switch (static_cast<RequestKind>(in->u8())) {
      case RequestKind::kHeader: return header();
      case RequestKind::kList: return list(in);
      case RequestKind::kPack: return pack(in);
      case RequestKind::kLog: return log(in);
    }
  }
  in->fail();
  return std::string();
}

std::string PinnedVersion::header() const {
  const graph::GraphView view(state_.version);
  const graph::EntityCounts counts = graph::count_all_databases(state_.version);
  return encode_manifest({.moment = {time_, state_.position},
                          .mark = state_.mark,
                          .format = replication::cluster_format(view),
                          .sums = graph::state_sums(view).to_string(),
                          .nodes = counts.nodes,
                          .relationships = counts.relationships,
                          .bytes = state_.estimated_bytes});
}

std::string PinnedVersion::list(ByteReader* in) const {
  const PageKey from = read_key(in);
  PageKey end = read_key(in);
  const std::string_view known = in->bytes();
  const uint64_t scale = known.empty() ? 1 : kSliceGrowth;
  std::string list;
  uint64_t pages = 0, bytes = 0;
  const auto list_root = [&](storage::RootNo root) {
    const storage::PageReader reader = state_.version.reader_of(root);
    for (const storage::TableId table : reader.tables()) {
      const bool first = root == from.root && table == from.table;
      if (!first && PageKey{table, 0, root} < from) continue;
      reader.for_each_page(table, first ? from.number : 0, [&](storage::PageNo no, storage::PageView page) {
        const PageKey key{table, no, root};
        if (pages >= scale * kSlicePages || bytes >= scale * kSliceBytes) end = std::min(end, key);
        if (key >= end) return false;
        append_to_list(key, page, &list);
        ++pages;
        bytes += page.size();
        return true;
      });
    }
  };
  for (std::optional root = from.root; root && *root <= end.root; root = state_.version.root_after(*root))
    list_root(*root);
  const bool unchanged = blob_name(list) == known;
  std::string answer;
  ByteWriter out(&answer);
  write_key(end, &out);
  out.u8(unchanged ? 1 : 0);
  if (!unchanged) out.raw(list);
  return answer;
}

std::string PinnedVersion::pack(ByteReader* in) const {
  std::string pack;
  for (uint64_t pages = 0, bytes = 0; in->ok() && !in->done(); ++pages) {
    if (pages >= kSliceGrowth * kSlicePages || bytes >= kSliceGrowth * kSliceBytes) in->fail();
    const PageKey key = read_key(in);
    const storage::PageView page = state_.version.reader_of(key.root).page(key.table, key.number);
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

Result<Source> Source::open(Ask carry, bool confirmed) {
  // TCP's checksum is too weak for this much data.
  Ask ask = [carry = std::move(carry)](std::string_view request) -> Result<std::string> {
    GRAFT_TRY_ASSIGN(std::string answer, carry(request));
    ByteReader in(answer);
    const std::string_view body = in.raw(answer.size() - sizeof(uint64_t));
    if (in.u64() != checksum64(body))
      return Error{ErrorCode::kCorruption, "the member's answer was damaged on its way: try again"};
    answer.resize(body.size());
    return answer;
  };
  GRAFT_TRY_ASSIGN(const std::string text, ask(begin_request(RequestKind::kHeader)));
  GRAFT_TRY_ASSIGN(Manifest header, decode_manifest(text));
  header.unconfirmed = confirmed ? 0 : 1;
  Source source(std::move(ask), std::move(header));
  // The pages are worth a backup even if the member cannot read its log.
  if (const auto last = source.log(source.header_.moment.position.index); last.ok() && !last->empty()) {
    source.header_.last_entry = entry_checksum(last->front());
    source.header_.last_entry_time_us =
        time_of(last->front()).value_or(env::Duration(0)) / std::chrono::microseconds(1);
  }
  return source;
}

Result<Source::Listing> Source::list(const PageKey& from, const PageKey& until, const std::string& known) const {
  std::string request = begin_request(RequestKind::kList);
  ByteWriter out(&request);
  write_key(from, &out);
  write_key(until, &out);
  out.bytes(known);
  GRAFT_TRY_ASSIGN(const std::string answer, ask_(request));
  ByteReader in(answer);
  Listing listing{read_key(&in), in.u8() == 1, std::string(in.raw(in.remaining()))};
  const bool intact = in.ok() && listing.end > from && listing.end <= until;
  if (!intact) return Error{ErrorCode::kCorruption, "the member sent a malformed page list"};
  return listing;
}

Result<std::string> Source::pack(const std::vector<ListedPage>& pages) const {
  std::string request = begin_request(RequestKind::kPack);
  ByteWriter out(&request);
  for (const ListedPage& page : pages) write_key(page.key, &out);
  GRAFT_TRY_ASSIGN(std::string pack, ask_(request));
  GRAFT_TRY_ASSIGN(const std::vector<storage::PageView> contents, decode_pack(pack));
  const auto matches = [](const ListedPage& page, storage::PageView content) {
    return page.hash == content_hash(content);
  };
  if (!std::ranges::equal(pages, contents, matches))
    return Error{ErrorCode::kCorruption, "the member sent other pages than it had listed"};
  return pack;
}

Result<std::vector<raft::LogEntry>> Source::log(raft::LogIndex first) const {
  GRAFT_CHECK(first <= header_.moment.position.index);
  std::string request = begin_request(RequestKind::kLog);
  ByteWriter(&request).varint(first);
  GRAFT_TRY_ASSIGN(const std::string answer, ask_(request));
  return decode_entries(answer, first);
}

}  // namespace graft::backup
