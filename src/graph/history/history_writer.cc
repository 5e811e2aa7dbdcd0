#include "graph/history/history_writer.h"

#include <algorithm>
#include <cstring>

#include "graph/read/stored_format.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::graph {
namespace {

constexpr uint64_t kMicrosPerSecond = 1'000'000;
// A huge DELETE must stay undoable, so records younger than kSparedMicros may exceed the size limit by kSparedFactor. A
// record so large that less than the limit would remain for later records is "spared": its size is not counted until
// another such record replaces it.
constexpr uint64_t kSparedMicros = 600 * kMicrosPerSecond, kSparedFactor = 4;
// To keep commits short, a commit trims at most this many bytes more than it appends.
constexpr uint64_t kMaxTrimmedBytes = 256 << 10;
// An erasure copies the records that stay in one commit, so their size is limited.
constexpr uint64_t kMaxBytesKeptAtErasure = 16 << 20;

bool is_expired(uint64_t time_us, const HistoryOptions& options, uint64_t now_us) {
  return (now_us - std::min(time_us, now_us)) / kMicrosPerSecond >= options.keep_seconds;
}

// A repair may take several undos, so each undo keeps the records for one further retention time.
bool is_protected(const HistoryState& state, const HistoryOptions& options, uint64_t now_us) {
  return state.undo_time_us != 0 && !is_expired(state.undo_time_us, options, now_us);
}

// Returns the oldest fragment if that fragment is beyond the retention limits.
std::optional<Fragment> surplus_fragment(const storage::PageReader& reader, const HistoryState& state,
                                         const HistoryOptions& options, uint64_t now_us) {
  const storage::PageView page = history_page(reader, state, state.first_page);
  Fragment oldest;
  if (state.first_offset >= page.size() || !read_fragment(page.substr(state.first_offset), &oldest))
    return std::nullopt;
  if (oldest.tx > state.held_after(now_us)) return std::nullopt;
  const bool is_needed = is_protected(state, options, now_us);
  if (oldest.tx <= state.base_tx || (!is_needed && is_expired(oldest.time_us, options, now_us))) return oldest;
  const bool recent = is_needed || now_us - std::min(oldest.time_us, now_us) < kSparedMicros;
  if (recent && oldest.tx == state.last_tx) return std::nullopt;
  const uint64_t spared = recent && state.spared_tx > state.base_tx ? state.spared_bytes : 0;
  if ((state.bytes - spared) / (recent ? kSparedFactor : 1) > options.keep_bytes) return oldest;
  return std::nullopt;
}

// Erases the full pages in [from, to). `all` means that no later pages exist, so whole tables can be dropped.
void erase_history_pages(storage::Fork& fork, uint64_t from, uint64_t to, bool all) {
  while (from < to) {
    const uint64_t segment_end = ((from >> kHistorySegmentBits) + 1) << kHistorySegmentBits;
    if (all || segment_end <= to) {
      fork.drop_table(history_table(from));
      from = segment_end;
    } else {
      fork.erase(history_table(from), history_page_no(from));
      ++from;
    }
  }
}

void write_history_state(storage::Fork& fork, const HistoryState& state) {
  size_t size = state.spared_tx != 0 ? kMediumHistoryStateBytes : kShortHistoryStateBytes;
  if (state.undo_time_us != 0 || state.erased_tx != 0) size = kUnheldHistoryStateBytes;
  if (state.has_hold()) size = sizeof(state);
  std::memcpy(fork.put(kMetaTable, kHistoryStatePage, size), &state, size);
}

constexpr size_t kUsualRecordBytes = 240;

void for_each_fragment(const DecodedHeader& header, const CommitEffects& effects, const EventDraft& events,
                       absl::FunctionRef<void(uint64_t first_seq, std::string_view content)> visit) {
  std::string content;
  content.reserve(kUsualRecordBytes);
  ByteWriter w(&content);
  w.u8(static_cast<uint8_t>(header.options.capture));
  for (const uint64_t count : events.counts()) w.varint(count);
  w.bytes(header.origin);
  w.bytes(effects.schema_changes);
  uint64_t first_seq = 0, seq = 0;
  events.for_each_event([&](std::string_view event) {
    if (seq != first_seq && content.size() >= kHistoryPageBytes) {
      visit(std::exchange(first_seq, seq), content);
      content.clear();
    }
    content += event;
    ++seq;
  });
  visit(first_seq, content);
}

class HistoryWriter {
 public:
  explicit HistoryWriter(storage::Fork& fork) : state(read_history_state(fork.reader())), fork_(fork) {}

  // Returns the commit's time. was_empty: the database had no node before it, and the commit gets a record.
  uint64_t begin_commit(uint64_t time_us, const HistoryOptions& options, bool is_undo,
                        absl::FunctionRef<bool()> was_empty) {
    const uint64_t now_us = std::max(time_us, state.last_time_us);  // the last leader's clock may be ahead
    if (state.since_us == kUnknownTime)
      state.since_us = state.last_tx == 0 && was_empty() ? 0 : now_us - std::min<uint64_t>(now_us, 1);
    const bool capturing = options.capture != Enrichment::kOff;
    if (state.capturing != 0 && !capturing) ++state.stream_generation;
    state.capturing = capturing ? 1 : 0;
    if (is_undo) state.undo_time_us = now_us;
    for (HistoryHold& hold : state.holds)
      if (now_us >= hold.until_us || (hold.is_limited != 0 && state.bytes > hold.max_bytes)) hold = {};
    if (!state.has_hold() && is_expired(std::max(state.last_time_us, state.undo_time_us), options, now_us)) clear();
    return now_us;
  }

  void change_hold(HistoryHold asked, const HistoryOptions& options) {
    for (HistoryHold& hold : state.holds)
      if (hold.holder == asked.holder) hold = {};
    if (asked.until_us == 0) return;
    asked.after_tx = std::max(asked.after_tx, state.base_tx);
    asked.max_bytes = state.bytes + kSparedFactor * std::min(options.keep_bytes, UINT64_MAX / 2 / kSparedFactor);
    // The place is a free one, or else that of the hold that ends first, which the new hold then includes.
    HistoryHold& place = *std::ranges::min_element(state.holds, {}, &HistoryHold::until_us);
    if (place.until_us != 0) {
      asked = {HistoryHold::kSeveral, std::min(asked.after_tx, place.after_tx),
               std::max(asked.until_us, place.until_us), std::min(asked.is_limited, place.is_limited), asked.max_bytes};
    }
    place = asked;
  }

  void take_tx_id(uint64_t now_us) {
    ++state.last_tx;
    state.last_time_us = now_us;
    if (state.capturing == 0) state.uncaptured_tx = state.last_tx;
  }

  void append_fragment(uint64_t first_seq, std::string_view content) {
    fragment_.clear();
    fragment_.reserve(std::max(content.size() + 40, kUsualRecordBytes));
    ByteWriter w(&fragment_);
    w.varint(state.last_tx);
    w.u64(state.last_time_us);
    w.varint(first_seq);
    w.bytes(content);
    append_encoded(fragment_);
    appended_ += fragment_.size();
  }

  uint64_t appended_bytes() const { return appended_; }

  // Marks the newest record as spared if it is oversized. `record_bytes` is the record's total size, of which this
  // writer may have appended only a part.
  void spare(uint64_t record_bytes, const HistoryOptions& options, absl::FunctionRef<bool()> may_spare) {
    if (record_bytes / (kSparedFactor - 1) <= options.keep_bytes || !may_spare()) return;
    if (std::exchange(state.spared_tx, state.last_tx) != state.last_tx) state.spared_bytes = 0;
    state.spared_bytes += appended_;
  }

  void trim(const HistoryOptions& options, uint64_t now_us) {
    for (uint64_t dropped = 0; state.bytes != 0 && dropped < appended_ + kMaxTrimmedBytes;) {
      const std::optional<Fragment> oldest = surplus_fragment(fork_.reader(), state, options, now_us);
      if (!oldest) return;
      dropped += oldest->encoded.size();
      drop(*oldest);
    }
  }

  void clear() {
    if (state.base_tx != state.last_tx) set_base(state.last_tx, state.last_time_us);
    drop_pages();
  }

  // Trimming would leave dropped records at the front of the first page, so the later records move to new pages.
  void erase_through(TxId tx) {
    tx = last_commit_to_erase(fork_.reader(), tx);
    HistoryCursor cursor(fork_.reader());
    if (tx >= state.last_tx) return clear();
    if (cursor.seek(tx)) set_base(tx, cursor.fragment().time_us);
    std::string kept;
    for (bool more = cursor.seek(tx + 1); more; more = cursor.next()) kept += cursor.fragment().encoded;
    drop_pages();
    Fragment fragment;
    for (std::string_view rest = kept; read_fragment(rest, &fragment); rest.remove_prefix(fragment.encoded.size()))
      append_encoded(fragment.encoded);
  }

  void set_base(TxId tx, uint64_t time_us) {
    for (HistoryHold& hold : state.holds)
      if (tx > hold.after_tx) hold = {};  // the undo cannot continue
    state.base_tx = tx;
    state.base_time_us = state.since_us = time_us;
  }

  HistoryState state;

 private:
  void append_encoded(std::string_view fragment) {
    vacate_table_of(state.tail_page + 2);  // this call may close two pages
    const storage::PageView tail = fork_.reader().page(kMetaTable, kHistoryTailPage);
    if (!tail.empty() && tail.size() + fragment.size() > kHistoryPageBytes) {
      close_page(tail);
      fork_.erase(kMetaTable, kHistoryTailPage);
    }
    if (fragment.size() >= kHistoryPageBytes) close_page(fragment);
    else fork_.append(kMetaTable, kHistoryTailPage, fragment);
    state.bytes += fragment.size();
    state.fragments += hash128(fragment);
  }

  void drop_pages() {
    if (state.bytes == 0) return;
    erase_history_pages(fork_, state.first_page, state.tail_page, true);
    fork_.erase(kMetaTable, kHistoryTailPage);
    // Start a new segment. Drop the current segment's table, which may still exist although all its pages are erased.
    fork_.drop_table(history_table(state.tail_page));
    state.first_page = state.tail_page = ((state.tail_page >> kHistorySegmentBits) + 1) << kHistorySegmentBits;
    state.first_offset = state.bytes = 0;
    state.fragments = {};
  }

  // Table numbers are reused in a ring. Drop the oldest records before their table is reused, regardless of retention.
  void vacate_table_of(uint64_t page) {
    while ((page >> kHistorySegmentBits) - (state.first_page >> kHistorySegmentBits) >= kHistoryTables) {
      state.holds = {};
      const std::optional<Fragment> oldest = surplus_fragment(fork_.reader(), state, {.keep_seconds = 0}, 0);
      if (!oldest) return;  // damaged, and reported by the store
      drop(*oldest);
    }
  }

  void close_page(std::string_view content) {
    fork_.put(history_table(state.tail_page), history_page_no(state.tail_page), content);
    ++state.tail_page;
  }

  void drop(const Fragment& oldest) {
    if (oldest.encoded.size() >= state.bytes) return clear();
    if (oldest.tx > state.base_tx) set_base(oldest.tx, oldest.time_us);
    state.bytes -= oldest.encoded.size();
    state.fragments -= hash128(oldest.encoded);
    state.first_offset += oldest.encoded.size();
    if (state.first_offset < history_page(fork_.reader(), state, state.first_page).size()) return;
    erase_history_pages(fork_, state.first_page, state.first_page + 1, false);
    ++state.first_page;
    state.first_offset = 0;
  }

  storage::Fork& fork_;
  std::string fragment_;
  uint64_t appended_ = 0;  // bytes
};

bool was_empty_before(const EventDraft& events, const GraphView& after) {
  const EventCounts& counts = events.counts();
  return counts[static_cast<size_t>(EventType::kNodeDeleted)] == 0 &&
         counts[static_cast<size_t>(EventType::kNodeCreated)] == UnrecordedCounts(after).nodes();
}

}  // namespace

void record_commit(storage::Fork& fork, const DecodedHeader& header, const CommitEffects& effects,
                   const EventDraft& events, const GraphView& after, const GraphView& records) {
  HistoryWriter writer(fork);
  if (effects.erases_through) writer.erase_through(*effects.erases_through);  // reads the stored state, so it is first
  const HistoryOptions& options = header.options;
  // No change stream may pass over the records that a user has removed.
  const auto note_erased = [&] {
    if (options.capture != Enrichment::kOff && may_write_format(records, kFormatWithProtectedHistory))
      writer.state.erased_tx = writer.state.base_tx;
  };
  if (effects.erases_through) note_erased();
  const bool recorded = effects.needs_events(options);
  const uint64_t now_us = writer.begin_commit(header.time_us, options, effects.is_undo,
                                              [&] { return recorded && was_empty_before(events, after); });
  if (effects.hold) writer.change_hold(*effects.hold, options);
  if (recorded ? !events.empty() || !effects.schema_changes.empty() : effects.changed || effects.irreversible) {
    writer.take_tx_id(now_us);
    if (recorded) {
      for_each_fragment(header, effects, events, [&](uint64_t first_seq, std::string_view content) {
        writer.append_fragment(first_seq, content);
      });
      writer.spare(writer.appended_bytes(), options,
                   [&] { return may_write_format(records, kFormatWithSparedRecords); });
    }
  }
  if (recorded) {
    writer.trim(options, now_us);
  } else {
    writer.clear();
    note_erased();
  }
  write_history_state(fork, writer.state);
}

void for_each_record_part(const DecodedHeader& header, const CommitEffects& effects, const EventDraft& events,
                          absl::FunctionRef<void(const RecordPart&)> visit) {
  if (events.empty() && effects.schema_changes.empty()) return;
  for_each_fragment(header, effects, events, [&](uint64_t first_seq, std::string_view content) {
    visit({header.time_us, header.options, events.bytes(), first_seq, content, effects.is_undo});
  });
}

Status append_record_part(storage::Fork& fork, const RecordPart& part) {
  HistoryWriter writer(fork);
  if (!part.options.keeps_records() || (part.first_seq != 0 && writer.state.bytes == 0))
    return Error{ErrorCode::kCorruption, "change set: a part of a record that has not begun"};
  if (part.first_seq == 0)
    writer.take_tx_id(writer.begin_commit(part.time_us, part.options, part.is_undo, [] { return false; }));
  writer.append_fragment(part.first_seq, part.content);
  writer.spare(part.record_bytes, part.options, [] { return true; });
  writer.trim(part.options, writer.state.last_time_us);  // trimming as of the record's own time never drops that record
  write_history_state(fork, writer.state);
  return {};
}

TxId last_commit_to_erase(const storage::PageReader& reader, TxId tx) {
  HistoryCursor cursor(reader);
  tx = std::max(tx, cursor.state().base_tx);
  uint64_t bytes = 0;
  for (bool more = cursor.seek_last(); more && cursor.fragment().tx > tx; more = cursor.previous()) {
    bytes += cursor.fragment().encoded.size();
    if (bytes > kMaxBytesKeptAtErasure) return cursor.fragment().tx;
  }
  return tx;
}

void record_gap(storage::Fork& fork) {
  if (!has_history(fork.reader())) return;
  HistoryWriter writer(fork);
  ++writer.state.last_tx;
  writer.clear();
  writer.state.since_us = kUnknownTime;
  write_history_state(fork, writer.state);
}

std::string end_window(storage::Fork& fork) {
  std::string before(fork.reader().page(kMetaTable, kHistoryStatePage));
  HistoryWriter writer(fork);
  if (writer.state.base_tx == writer.state.last_tx) return {};
  writer.set_base(writer.state.last_tx, writer.state.last_time_us);
  write_history_state(fork, writer.state);
  return before;
}

void reopen_window(storage::Fork& fork, std::string_view before) {
  if (!before.empty()) fork.put(kMetaTable, kHistoryStatePage, before);
}

bool history_needs_trimming(const storage::PageReader& reader, const HistoryOptions& options, uint64_t time_us) {
  const HistoryState state = read_history_state(reader);
  if (state.capturing != 0 && options.capture == Enrichment::kOff) return true;
  if (state.bytes == 0) return false;
  return !options.keeps_records() ||
         surplus_fragment(reader, state, options, std::max(time_us, state.last_time_us)).has_value();
}

void rewind_history(storage::Fork& fork, const storage::PageReader& present, TxId tx) {
  HistoryCursor cursor(present);
  HistoryState state = cursor.state();
  state.last_tx = tx;
  state.last_time_us = cursor.seek(tx) ? cursor.fragment().time_us : state.base_time_us;
  state.uncaptured_tx = std::min(state.uncaptured_tx, tx);
  write_history_state(fork, state);
}

void adopt_history(storage::Fork& fork, const storage::PageReader& later) {
  if (!has_history(later)) return;
  const HistoryState own = read_history_state(fork.reader()), theirs = read_history_state(later);
  // By invariant H4, full pages that exist in both versions are equal.
  const uint64_t gone = std::min(own.tail_page, theirs.first_page);
  erase_history_pages(fork, own.first_page, gone, gone == own.tail_page);
  for (uint64_t page = std::max(own.tail_page, theirs.first_page); page < theirs.tail_page; ++page)
    fork.put(history_table(page), history_page_no(page), history_page(later, theirs, page));
  const storage::PageView tail = history_page(later, theirs, theirs.tail_page);
  if (tail.empty()) fork.erase(kMetaTable, kHistoryTailPage);
  else fork.put(kMetaTable, kHistoryTailPage, tail);
  write_history_state(fork, theirs);
}

}  // namespace graft::graph
