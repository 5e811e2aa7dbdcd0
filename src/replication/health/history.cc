#include "replication/health/history.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "base/codec.h"
#include "env/printable.h"

namespace graft::replication {
namespace {

constexpr uint8_t kHistoryVersion = 1;
constexpr size_t kLongestEventKind = 16, kLongestEventSummary = 80, kLongestEventDetail = 160;

bool is_better_report(const ClusterEvent& a, const ClusterEvent& b) {
  return a.duration.has_value() != b.duration.has_value() ? a.duration.has_value() : a < b;
}

ClusterEvent read_event(ByteReader& in) {
  ClusterEvent event;
  event.time = env::Duration(in.zigzag());
  event.kind = in.bytes();
  event.member = in.varint();
  event.term = in.varint();
  if (const int64_t nanos = in.zigzag(); nanos >= 0) event.duration = env::Duration(nanos);
  event.summary = in.bytes();
  event.detail = in.bytes();
  return event;
}

}  // namespace

bool History::add(ClusterEvent event) {
  event.time = std::clamp(event.time, env::Duration(0), env::Duration::max() / 2);  // durations are added to it
  event.kind = env::printable(event.kind, kLongestEventKind);
  event.summary = env::printable(event.summary, kLongestEventSummary);
  event.detail = env::printable(event.detail, kLongestEventDetail);
  if (std::ranges::binary_search(events_, event)) return false;
  if (event.kind == event_kind::kElection) {
    const auto rival = std::ranges::find_if(
        events_, [&](const ClusterEvent& known) { return known.term == event.term && known.kind == event.kind; });
    if (rival != events_.end() && !is_better_report(event, *rival)) return false;
    if (rival != events_.end()) events_.erase(rival);
  }
  if (events_.size() == kMaxEvents) {
    if (event < events_.front()) return false;
    events_.erase(events_.begin());
  }
  const auto place = std::ranges::lower_bound(events_, event);
  events_.insert(place, std::move(event));
  return true;
}

std::optional<env::Duration> History::away_since(raft::MemberId member) const {
  std::optional<env::Duration> since;
  for (const ClusterEvent& event : events_) {
    if (event.member != member) continue;
    if (event.kind == event_kind::kAway) since = event.time;
    if (event.kind == event_kind::kBack) since.reset();
  }
  return since;
}

std::string encode_history(const History& history, std::string_view cluster_id) {
  std::string body, bytes;
  ByteWriter out(&body);
  out.u8(kHistoryVersion);
  out.bytes(cluster_id);
  for (const ClusterEvent& event : history.events()) {
    out.zigzag(event.time.count());
    out.bytes(event.kind);
    out.varint(event.member);
    out.varint(event.term);
    out.zigzag(event.duration ? event.duration->count() : -1);
    out.bytes(event.summary);
    out.bytes(event.detail);
  }
  ByteWriter(&bytes).u64(checksum64(body));
  return bytes + body;
}

Result<History> decode_history(std::string_view bytes, std::string_view cluster_id) {
  ByteReader in(bytes);
  const uint64_t checksum = in.u64();
  if (!in.ok() || checksum != checksum64(bytes.substr(sizeof(checksum))))
    return Error{ErrorCode::kCorruption, "wrong checksum"};
  if (in.u8() != kHistoryVersion) return Error{ErrorCode::kCorruption, "unknown version"};
  if (in.bytes() != cluster_id) return Error{ErrorCode::kCorruption, "it belongs to another cluster"};
  History history;
  while (in.ok() && !in.done()) history.add(read_event(in));
  if (!in.ok()) return Error{ErrorCode::kCorruption, "an event is cut off"};
  return history;
}

}  // namespace graft::replication
