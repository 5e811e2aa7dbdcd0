#pragma once

// The history table stores a database's recent commits in that database's pages, as a queue with one record for each
// commit, oldest first (ADR 0022).
//
// Invariants
//  H1  The table is a function of the change sets that were applied, byte for byte. It does not depend on how they were
//      batched, or on the member.
//  H2  Each txId in (base_tx, last_tx], called the window, has a complete record. Record times never decrease.
//  H3  A record is cut into fragments, which do not span pages. Fragments up to base_tx may be left at the front.
//  H4  Pages are numbered in sequence, and no number is used twice. Only the last page, the tail, changes.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "base/checksum.h"
#include "graph/history/commit_header.h"
#include "graph/history/event.h"
#include "storage/store.h"

namespace graft::graph {

// The HistoryState and the tail page are stored in kMetaTable, whose page map every commit copies anyway. Full pages
// are grouped into segments with one table each, because dropping a table also frees its page map, while erasing pages
// does not.
inline constexpr storage::PageNo kHistoryStatePage = 8, kHistoryTailPage = 9;
inline constexpr storage::TableId kFirstHistoryTable = 1 << 16;
inline constexpr uint32_t kHistoryTables = 1 << 16, kHistorySegmentBits = 12;
inline constexpr size_t kHistoryPageBytes = 8 << 10;  // a larger fragment has a page to itself
static_assert(kFirstHistoryTable + kHistoryTables <= 1u << kGenerationShift, "below the tables of the graph");

constexpr storage::TableId history_table(uint64_t page) {
  return kFirstHistoryTable + static_cast<uint32_t>((page >> kHistorySegmentBits) % kHistoryTables);
}
constexpr storage::PageNo history_page_no(uint64_t page) { return page & ((1u << kHistorySegmentBits) - 1); }

inline constexpr uint64_t kUnknownTime = UINT64_MAX;

// Keeps the records after a commit for an undo that has begun, whatever the limits of time and size are. Only a purge
// or an erasure removes them.
struct HistoryHold {
  static constexpr uint64_t kSeveral = 0;  // nobody releases such a hold, so it ends with its time
  uint64_t holder = kSeveral;              // a hash of the undo's selection
  TxId after_tx = 0;
  uint64_t until_us = 0;  // 0: there is no hold
  // The undo has ended, and has left commits with conflicts, which its caller may never finish. So the hold also ends
  // when the history has grown to max_bytes, which the commit that takes the hold sets.
  uint64_t is_limited = 0, max_bytes = 0;
};
inline constexpr uint8_t kFormatWithHeldHistory = 11;

// The table's metadata. The page is absent, and reads as HistoryState{}, until the first change set with a header.
struct HistoryState {
  TxId last_tx = 0;
  uint64_t last_time_us = 0;
  TxId base_tx = 0;  // the earliest state that can be read
  uint64_t base_time_us = 0;
  uint64_t since_us = kUnknownTime;  // the earliest time at which the database is known to have been at base_tx
  TxId uncaptured_tx = 0;            // the newest commit without enrichment
  uint64_t capturing = 0;            // whether the newest header had enrichment
  uint64_t stream_generation = 0;    // how often capture was switched off
  uint64_t first_page = 0, first_offset = 0, tail_page = 0;
  uint64_t bytes = 0;  // the total size of all fragments
  Sum128 fragments;    // the sum of the fragments' hashes
  // The newest oversized record, which for a while does not count towards the size limit. These two fields exist from
  // format 4 on, and are stored only once there has been such a record.
  TxId spared_tx = 0;
  uint64_t spared_bytes = 0;
  // The next two fields exist from format 10 on, and are stored only once one of them is set.
  uint64_t undo_time_us = 0;  // the time of the newest undo, from which the age of all older records is counted
  TxId erased_tx = 0;         // the newest commit that left the window by an erasure or a purge, and not by trimming
  std::array<HistoryHold, 4> holds;  // from format 11 on, and stored only while there is one

  bool has_hold() const {
    return std::ranges::any_of(holds, [](const HistoryHold& hold) { return hold.until_us != 0; });
  }
  TxId held_after(uint64_t now_us) const {  // UINT64_MAX: no record is held
    TxId after_tx = UINT64_MAX;
    for (const HistoryHold& hold : holds)
      if (now_us < hold.until_us) after_tx = std::min(after_tx, hold.after_tx);
    return after_tx;
  }
};
inline constexpr size_t kShortHistoryStateBytes = offsetof(HistoryState, spared_tx);
inline constexpr size_t kMediumHistoryStateBytes = offsetof(HistoryState, undo_time_us);
inline constexpr size_t kUnheldHistoryStateBytes = offsetof(HistoryState, holds);
inline constexpr uint8_t kFormatWithProtectedHistory = 10;
HistoryState read_history_state(const storage::PageReader& reader);
bool has_history(const storage::PageReader& reader);
// The history's state sum: the hash of the stored HistoryState plus `fragments`. Zero if there is no history.
Sum128 history_sum(const storage::PageReader& reader, const Sum128& fragments);
storage::PageView history_page(const storage::PageReader& reader, const HistoryState& state, uint64_t page);

struct Fragment {
  TxId tx = 0;
  uint64_t time_us = 0;
  uint64_t first_seq = 0;    // the number of its first event in the record
  std::string_view content;  // the summary, if first_seq is 0; then events
  std::string_view encoded;  // the whole fragment, including its header
};
// Decodes the first fragment in `bytes`. Returns false if the fragment is malformed.
bool read_fragment(std::string_view bytes, Fragment* fragment);

struct CommitSummary {
  Enrichment capture = Enrichment::kOff;
  EventCounts counts{};
  std::string_view origin;          // see decode_origin() in commit_header.h
  std::string_view schema_changes;  // see decode_schema_changes() in schema_changes.h
  uint64_t events() const;
};
// Returns the fragment's encoded events, or nullopt if it is malformed. A record's first fragment also fills *summary.
std::optional<std::string_view> open_fragment(const Fragment& fragment, CommitSummary* summary);

// Iterates over the table's fragments. Valid until the next commit in the reader's fork.
class HistoryCursor {
 public:
  explicit HistoryCursor(const storage::PageReader& reader);
  const HistoryState& state() const { return state_; }
  bool is_overtaken() const;  // whether end_window() has emptied the window since this cursor was created

  // The positioning methods return false if there is no such fragment, and then leave the position undefined.
  bool seek(TxId tx, uint64_t seq = 0);  // finds the fragment with event `seq` of commit `tx` in the window
  bool seek_time(uint64_t time_us);      // finds the last fragment at or before this time
  bool seek_first();
  bool seek_last();
  bool next();
  bool previous();
  const Fragment& fragment() const { return fragments_[at_]; }

 private:
  bool seek_last_that(absl::FunctionRef<bool(const Fragment&)> holds);
  std::string_view content_of(uint64_t page) const;
  bool load(uint64_t page);

  storage::PageReader reader_;
  HistoryState state_;
  uint64_t end_page_;  // one past the last page that has a fragment
  uint64_t page_ = 0;
  std::vector<Fragment> fragments_;  // the decoded fragments of page_
  size_t at_ = 0;
};

// Iterates over the events of consecutive commits, in order.
class EventCursor {
 public:
  // Starts at the first event at or after event `seq` of commit `tx`, which must not be older than the window.
  EventCursor(const storage::PageReader& reader, TxId tx, uint64_t seq);

  // Returns false at the end or on an error; check status().
  bool next(EncodedEvent* event);
  Status status() const;
  // These accessors describe the event that next() last returned.
  TxId tx() const { return fragments_.fragment().tx; }
  uint64_t time_us() const { return fragments_.fragment().time_us; }
  uint64_t seq() const { return next_seq_ - 1; }
  const CommitSummary& summary() const { return summary_; }

 private:
  bool open();

  HistoryCursor fragments_;
  CommitSummary summary_;
  ByteReader events_{{}};
  uint64_t next_seq_ = 0;
  bool ended_ = false, damaged_ = false, overtaken_ = false;
};

}  // namespace graft::graph
