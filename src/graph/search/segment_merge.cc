#include "graph/search/segment_merge.h"

#include <algorithm>
#include <bit>
#include <span>

#include "graph/search/text_segment.h"

namespace graft::graph {

namespace {

using SegmentState = TextSegment::State;

constexpr uint32_t kTierBits = 3;
constexpr size_t kMergedAtOnce = size_t{1} << kTierBits;
// Larger segments are not merged with others: the result might run out of page numbers.
constexpr uint32_t kMaxMergedPages = (1u << FieldPages::kSegmentPageBits) / kMergedAtOnce / 2;

bool is_input_of(const TextSegment& output, const TextSegment& segment) {
  return segment.state == SegmentState::kMergeInput && output.covers(segment.first_serial);
}

void discard_inputs(const TextSegment& output, TextManifest* manifest) {
  for (TextSegment& segment : manifest->segments)
    if (is_input_of(output, segment)) segment.state = SegmentState::kGarbage;
}

// Reads a segment posting by posting.
class MergeInput {
 public:
  MergeInput(const FieldPages& pages, TextSegment* segment) : segment_(segment), cursor_(pages, *segment) {
    cursor_.go_to(segment->merged.page, segment->merged.block);
    open_block();
    while (valid() && at_ < segment->merged.posting) take();
  }
  void save_place() const { segment_->merged = {cursor_.page_number(), cursor_.block_number(), at_}; }

  bool valid() const { return cursor_.valid(); }
  const TextSegment& segment() const { return *segment_; }
  const SortedTerm& term() const { return cursor_.term(); }
  const PostingBlock& block() const { return block_; }
  bool is_at_block() const { return at_ == 0; }
  bool is_after_block() const { return at_ == block_.count(); }
  uint64_t id() const { return block_.id(at_); }

  PackedPosting take() {
    const PackedPosting posting{
        id(), block_.frequency(at_), block_.length(at_), {positions_, block_.position_bytes(at_)}};
    positions_ += posting.positions.size();
    ++at_;
    return posting;
  }
  std::string_view take_block() {
    at_ = block_.count();
    return {cursor_.encoded(), positions_ + block_.positions().size()};
  }
  void next_block() {
    cursor_.next();
    open_block();
  }

 private:
  void open_block() {
    at_ = 0;
    if (!valid()) return;
    block_ = PostingBlock(cursor_.encoded());
    positions_ = block_.positions().data();
  }

  TextSegment* segment_;
  SegmentCursor cursor_;
  PostingBlock block_;
  uint32_t at_ = 0;
  const char* positions_ = nullptr;
};

// One step of one merge.
class MergeStep {
 public:
  MergeStep(storage::Fork& fork, const FieldPages& pages, TextSegment* output, TextManifest* manifest)
      : out_(fork, pages, output), live_(pages) {
    for (TextSegment& segment : manifest->segments)
      if (is_input_of(*output, segment)) inputs_.emplace_back(pages, &segment);
  }

  // Subtracts the work done from *work. Returns true when the output is complete.
  bool run(int64_t* work) {
    while (*work > 0 && find_least_term()) {
      const SortedTerm term = having_.front()->term();
      out_.begin_term(term.text);
      while (*work > 0 && !having_.empty()) *work -= move_postings(term);
    }
    out_.finish();
    for (const MergeInput& input : inputs_) input.save_place();
    return std::ranges::none_of(inputs_, &MergeInput::valid);
  }

 private:
  bool find_least_term() {
    having_.clear();
    const SortedTerm* least = nullptr;
    for (const MergeInput& input : inputs_)
      if (input.valid() && (least == nullptr || input.term() < *least)) least = &input.term();
    for (MergeInput& input : inputs_)
      if (input.valid() && input.term() == *least) having_.push_back(&input);
    return least != nullptr;
  }

  // Moves postings from the block with the least id, until another input has a smaller id. Returns the work done.
  int64_t move_postings(const SortedTerm& term) {
    auto first = having_.begin();
    uint64_t least = kNoId, second = kNoId;
    for (auto at = having_.begin(); at != having_.end(); ++at) {
      const uint64_t id = (*at)->id();
      second = std::min(second, std::max(id, least));
      if (id < least) first = at;
      least = std::min(least, id);
    }
    MergeInput& input = **first;
    size_t work = 0, bytes = term.text.size();
    if (may_copy_block(input, second)) {
      const std::string_view block = input.take_block();
      out_.add_block(block);
      bytes += block.size();
    }
    for (; !input.is_after_block() && input.id() <= second; ++work) {
      const PackedPosting posting = input.take();
      if (live_.has(input.segment(), posting.id)) out_.add(posting);
      bytes += posting.positions.size();
    }
    if (input.is_after_block()) {
      input.next_block();
      if (!input.valid() || input.term() != term) having_.erase(first);
    }
    return static_cast<int64_t>(1 + work + bytes / kBytesPerMergeWork);
  }

  // A block is copied unchanged unless it has deleted postings, overlaps another input, or is short enough to be joined
  // with another block.
  bool may_copy_block(const MergeInput& input, uint64_t next_of_others) const {
    return input.is_at_block() && input.segment().deleted == 0 && input.block().last_id() < next_of_others &&
           (input.block().count() > kBlockPostings / 2 || (having_.size() == 1 && !out_.is_within_block()));
  }

  SegmentBuilder out_;
  LivePostings live_;
  std::vector<MergeInput> inputs_;
  std::vector<MergeInput*> having_;  // the inputs that are at the present term
};

// Returns the manifest positions of the next segments to merge, if any. As in Lucene's LogMergePolicy, a tier extends
// to the last segment of its size, and includes the smaller segments before that one.
std::vector<size_t> due_merge(const std::vector<TextSegment>& segments) {
  std::vector<size_t> order;  // a merge under way stands for its inputs
  for (size_t i = 0; i < segments.size(); ++i)
    if (segments[i].state == SegmentState::kIdle || segments[i].state == SegmentState::kMergeOutput) order.push_back(i);
  const auto tier = [&](size_t i) { return std::bit_width(segments[i].live_size()) / kTierBits; };
  for (size_t from = 0; from < order.size();) {
    size_t last = from;
    for (size_t i = from; i < order.size(); ++i)
      if (tier(order[i]) >= tier(order[last])) last = i;
    for (std::vector<size_t> run; from <= last; ++from) {
      const TextSegment& segment = segments[order[from]];
      if (segment.state == SegmentState::kIdle && segment.pages <= kMaxMergedPages) run.push_back(order[from]);
      else run.clear();
      if (run.size() == kMergedAtOnce) return run;
    }
  }
  for (const size_t i : order)
    if (segments[i].state == SegmentState::kIdle && segments[i].deleted > 2 * segments[i].live_size()) return {i};
  return {};
}

void begin_merge(std::span<const size_t> inputs, TextManifest* manifest) {
  std::vector<TextSegment>& segments = manifest->segments;
  TextSegment output{.first_serial = segments[inputs.front()].first_serial,
                     .end_serial = segments[inputs.back()].end_serial,
                     .state = SegmentState::kMergeOutput,
                     .slot = free_segment_slot(*manifest)};
  for (const size_t i : inputs) {
    segments[i].state = SegmentState::kMergeInput;
    output.size += segments[i].live_size();
  }
  segments.insert(segments.begin() + static_cast<ptrdiff_t>(inputs.back() + 1), output);
}

}  // namespace

uint32_t free_segment_slot(const TextManifest& manifest) {
  uint32_t slot = 0;
  while (std::ranges::count(manifest.segments, slot, &TextSegment::slot) > 0) ++slot;
  return slot;
}

void merge_segments(storage::Fork& fork, const FieldPages& pages, uint64_t work, TextManifest* manifest) {
  for (auto left = static_cast<int64_t>(work); left > 0;) {
    for (std::vector<size_t> due; !(due = due_merge(manifest->segments)).empty();) begin_merge(due, manifest);
    TextSegment* output = nullptr;
    for (TextSegment& s : manifest->segments)
      if (s.state == SegmentState::kMergeOutput && (output == nullptr || s.size < output->size)) output = &s;
    if (output == nullptr || !MergeStep(fork, pages, output, manifest).run(&left)) return;
    discard_inputs(*output, manifest);
    output->state = SegmentState::kIdle;
  }
}

void delete_from_segments(uint64_t serial, uint64_t size, TextManifest* manifest) {
  for (TextSegment& segment : manifest->segments) {
    if (segment.state == SegmentState::kGarbage || !segment.covers(serial)) continue;
    segment.deleted += std::min(size, segment.live_size());                // less only after a damaged page
    if (segment.live_size() == 0) segment.state = SegmentState::kGarbage;  // a merge goes on with its other inputs
  }
}

void erase_garbage(storage::Fork& fork, const FieldPages& pages, uint64_t max_pages, TextManifest* manifest) {
  for (TextSegment& segment : manifest->segments) {
    for (; segment.state == SegmentState::kGarbage && segment.pages > 0 && max_pages > 0; --max_pages)
      fork.erase(pages.table, pages.segment(segment.slot, --segment.pages));
  }
  std::erase_if(manifest->segments,
                [](const TextSegment& s) { return s.state == SegmentState::kGarbage && s.pages == 0; });
}

}  // namespace graft::graph
