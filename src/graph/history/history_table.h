#pragma once

// A database's recent commits, in its own pages: a queue of records, oldest first (ADR 0022).
//
// Invariants
//  H1  The table is a function of the change sets that were applied, byte for byte. It does not depend on how they were
//      batched, or on the member.
//  H2  There is a whole record for each txId in (base_tx, last_tx], the window. Their times never fall.
//  H3  A record is cut into fragments, which do not span pages. Fragments up to base_tx may be left at the front.
//  H4  Pages are numbered in sequence, and no number is used twice. Only the last one, the tail, changes.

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

// The state and the tail are pages of kMetaTable, whose map every commit copies anyway. Full pages are in segments, one
// table each: dropping a table frees its map too, and erasing pages does not.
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

// Absent until the first change set with a header, which is the same as HistoryState{}.
struct HistoryState {
  TxId last_tx = 0;
  uint64_t last_time_us = 0;
  TxId base_tx = 0;  // the earliest state that can be read
  uint64_t base_time_us = 0;
  uint64_t since_us = kUnknownTime;  // the state of base_tx is known to have held from then on
  TxId uncaptured_tx = 0;            // the newest commit without enrichment
  uint64_t capturing = 0;            // whether the newest header had enrichment
  uint64_t stream_generation = 0;    // how often capture was switched off
  uint64_t first_page = 0, first_offset = 0, tail_page = 0;
  uint64_t bytes = 0;  // of all fragments
  Sum128 fragments;    // the sum of their hashes
  // The newest record that was very large for its history. From format 4 on; not stored while there has been none.
  TxId spared_tx = 0;
  uint64_t spared_bytes = 0;
};
inline constexpr size_t kShortHistoryStateBytes = offsetof(HistoryState, spared_tx);
HistoryState read_history_state(const storage::PageReader& reader);
bool has_history(const storage::PageReader& reader);
// Of a state with this sum of fragments; zero if there is no history.
Sum128 history_sum(const storage::PageReader& reader, const Sum128& fragments);
storage::PageView history_page(const storage::PageReader& reader, const HistoryState& state, uint64_t page);

struct Fragment {
  TxId tx = 0;
  uint64_t time_us = 0;
  uint64_t first_seq = 0;    // the number of its first event in the record
  std::string_view content;  // the summary, if first_seq is 0; then events
  std::string_view encoded;  // all of it
};
// Of the first fragment in `bytes`. False: malformed.
bool read_fragment(std::string_view bytes, Fragment* fragment);

struct CommitSummary {
  Enrichment capture = Enrichment::kOff;
  EventCounts counts{};
  std::string_view origin;          // commit_header.h
  std::string_view schema_changes;  // schema_changes.h
  uint64_t events() const;
};
// Returns the fragment's events; reads the summary if it has one. Nothing: malformed.
std::optional<std::string_view> open_fragment(const Fragment& fragment, CommitSummary* summary);

// A position in the table. Valid until the next commit in the reader's fork.
class HistoryCursor {
 public:
  explicit HistoryCursor(const storage::PageReader& reader);
  const HistoryState& state() const { return state_; }
  bool is_overtaken() const;  // the reader's fork has ended the window since: see end_window

  // All return false if there is no such fragment, and then leave the position undefined.
  bool seek(TxId tx, uint64_t seq = 0);  // the one with that event of a commit in the window
  bool seek_time(uint64_t time_us);      // the last one up to that time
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
  uint64_t end_page_;  // behind the last one that has a fragment
  uint64_t page_ = 0;
  std::vector<Fragment> fragments_;  // of page_
  size_t at_ = 0;
};

// The events of the commits from one position on, in order.
class EventCursor {
 public:
  // Begins with event `seq` of a commit in the window, or with the next one after it.
  EventCursor(const storage::PageReader& reader, TxId tx, uint64_t seq);

  // False: there are no more, or status() is an error.
  bool next(EncodedEvent* event);
  Status status() const;
  // Of the last event.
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
