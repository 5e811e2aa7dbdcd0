#include "graph/history/history_table.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <numeric>

namespace graft::graph {

HistoryState read_history_state(const storage::PageReader& reader) {
  HistoryState state;
  const storage::PageView page = reader.page(kMetaTable, kHistoryStatePage);
  if (page.size() >= kShortHistoryStateBytes && page.size() <= sizeof(state))
    std::memcpy(static_cast<void*>(&state), page.data(), page.size());
  return state;
}

bool has_history(const storage::PageReader& reader) { return !reader.page(kMetaTable, kHistoryStatePage).empty(); }

Sum128 history_sum(const storage::PageReader& reader, const Sum128& fragments) {
  const storage::PageView page = reader.page(kMetaTable, kHistoryStatePage);
  if (page.empty()) return {};
  Sum128 sum = hash128(page.substr(0, offsetof(HistoryState, fragments)));
  if (page.size() > kShortHistoryStateBytes) sum += hash128(page.substr(kShortHistoryStateBytes));
  return sum += fragments;
}

storage::PageView history_page(const storage::PageReader& reader, const HistoryState& state, uint64_t page) {
  if (page == state.tail_page) return reader.page(kMetaTable, kHistoryTailPage);
  return reader.page(history_table(page), history_page_no(page));
}

bool read_fragment(std::string_view bytes, Fragment* fragment) {
  ByteReader in(bytes);
  fragment->tx = in.varint();
  fragment->time_us = in.u64();
  fragment->first_seq = in.varint();
  fragment->content = in.bytes();
  fragment->encoded = bytes.substr(0, bytes.size() - in.remaining());
  return in.ok();
}

uint64_t CommitSummary::events() const { return std::accumulate(counts.begin(), counts.end(), uint64_t{0}); }

std::optional<std::string_view> open_fragment(const Fragment& fragment, CommitSummary* summary) {
  if (fragment.first_seq != 0) return fragment.content;
  ByteReader in(fragment.content);
  const uint8_t capture = in.u8();
  for (uint64_t& count : summary->counts) count = in.varint();
  summary->origin = in.bytes();
  summary->schema_changes = in.bytes();
  if (!in.ok() || capture > static_cast<uint8_t>(Enrichment::kFull)) return std::nullopt;
  summary->capture = static_cast<Enrichment>(capture);
  return in.raw(in.remaining());
}

HistoryCursor::HistoryCursor(const storage::PageReader& reader)
    : reader_(reader), state_(read_history_state(reader)), end_page_(state_.tail_page) {
  if (!content_of(state_.tail_page).empty()) ++end_page_;
}

bool HistoryCursor::is_overtaken() const { return read_history_state(reader_).base_tx > state_.base_tx; }

std::string_view HistoryCursor::content_of(uint64_t page) const {
  const storage::PageView all = history_page(reader_, state_, page);
  return page == state_.first_page ? all.substr(std::min<size_t>(state_.first_offset, all.size())) : all;
}

bool HistoryCursor::load(uint64_t page) {
  if (page < state_.first_page || page >= end_page_) return false;
  at_ = 0;
  if (page == page_ && !fragments_.empty()) return true;
  page_ = page;
  fragments_.clear();
  Fragment fragment;
  for (std::string_view rest = content_of(page); read_fragment(rest, &fragment);) {
    fragments_.push_back(fragment);
    rest.remove_prefix(fragment.encoded.size());
  }
  return !fragments_.empty();
}

// `holds` is true up to some fragment, and false from there on.
bool HistoryCursor::seek_last_that(absl::FunctionRef<bool(const Fragment&)> holds) {
  const auto begins_so = [&](uint64_t page) {
    Fragment first;
    return read_fragment(content_of(page), &first) && holds(first);
  };
  uint64_t low = state_.first_page, high = end_page_;
  if (low < high && begins_so(high - 1)) low = high;  // most readers follow the newest commits
  while (low < high) {
    const uint64_t middle = low + (high - low) / 2;
    if (begins_so(middle)) low = middle + 1;
    else high = middle;
  }
  if (low == state_.first_page || !load(low - 1)) return false;
  at_ = static_cast<size_t>(std::ranges::partition_point(fragments_, holds) - fragments_.begin()) - 1;
  return true;
}

bool HistoryCursor::seek(TxId tx, uint64_t seq) {
  if (tx <= state_.base_tx) return false;
  const auto up_to = [&](const Fragment& f) { return std::pair(f.tx, f.first_seq) <= std::pair(tx, seq); };
  return seek_last_that(up_to) && fragment().tx == tx;
}

bool HistoryCursor::seek_time(uint64_t time_us) {
  return seek_last_that([&](const Fragment& f) { return f.time_us <= time_us && f.tx <= state_.last_tx; });
}

bool HistoryCursor::seek_first() { return load(state_.first_page); }

bool HistoryCursor::seek_last() {
  return seek_last_that([&](const Fragment& f) { return f.tx <= state_.last_tx; });
}

bool HistoryCursor::next() {
  if (at_ + 1 >= fragments_.size()) return load(page_ + 1);
  ++at_;
  return true;
}

bool HistoryCursor::previous() {
  if (at_ == 0) {
    if (page_ == state_.first_page || !load(page_ - 1)) return false;
    at_ = fragments_.size();
  }
  --at_;
  return true;
}

EventCursor::EventCursor(const storage::PageReader& reader, TxId tx, uint64_t seq) : fragments_(reader) {
  ended_ = tx > fragments_.state().last_tx;
  if (ended_) return;
  damaged_ = !fragments_.seek(tx) || !open() || (seq != 0 && (!fragments_.seek(tx, seq) || !open()));
  EncodedEvent skipped;
  while (!damaged_ && next_seq_ < seq && read_event(&events_, &skipped)) ++next_seq_;
}

Status EventCursor::status() const {
  if (damaged_) return damaged_history();
  if (!overtaken_) return {};
  return Error{ErrorCode::kArgument,
               "The history ended while it was being read, since this transaction has dropped "
               "all data. Read it in an earlier statement."};
}

bool EventCursor::open() {
  const std::optional<std::string_view> events = open_fragment(fragments_.fragment(), &summary_);
  events_ = ByteReader(events.value_or(""));
  next_seq_ = fragments_.fragment().first_seq;
  return events.has_value();
}

bool EventCursor::next(EncodedEvent* event) {
  overtaken_ = overtaken_ || (!ended_ && fragments_.is_overtaken());
  while (!ended_ && !damaged_ && !overtaken_) {
    if (read_event(&events_, event)) {
      ++next_seq_;
      return true;
    }
    ended_ = tx() == fragments_.state().last_tx && next_seq_ >= summary_.events();
    damaged_ = !events_.ok() || (!ended_ && (!fragments_.next() || !open()));
  }
  return false;
}

}  // namespace graft::graph
