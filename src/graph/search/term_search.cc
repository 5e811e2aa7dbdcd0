#include "graph/search/term_search.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/read/restricted_reads.h"
#include "graph/search/search_terms.h"
#include "graph/search/text_tail.h"
#include "graph/value/id_set.h"

namespace graft::graph {
namespace {

// Searches in rounds of growing size, so that a small LIMIT costs little. A round starts from the beginning and skips
// the entities of earlier rounds, because the transaction's own writes may have merged the segments in between.
class TermSearch : public NodeCursor {
 public:
  TermSearch(const GraphView& view, IndexId index, RecordedRead) : view_(view), index_(index) {}

  size_t next(std::span<NodeId> out) final {
    if (given_ == found_.size() && !finished_) run_round();
    const size_t count = std::min(out.size(), found_.size() - given_);
    std::ranges::copy(std::span(found_).subspan(given_, count), out.begin());
    given_ += count;
    return count;
  }

 protected:
  bool is_round_full() const { return found_.size() >= round_size_; }
  // The postings of deleted values are left out.
  void take_block(const SegmentCursor& cursor) {
    const PostingBlock block(cursor.encoded());
    WorkMeter::steps(block.count());
    for (uint32_t i = 0; i < block.count(); ++i)
      if (live_->has(cursor.segment(), block.id(i))) take(block.id(i));
  }

 private:
  static constexpr size_t kRoundGrowth = 16;

  virtual void search_segment(SegmentCursor cursor) = 0;
  virtual bool may_match(const TailText& text) const = 0;

  void take(uint64_t id) {
    if (seen_.contains(id)) return;
    seen_.insert(id);
    found_.push_back(id);
  }

  void run_round() {
    found_.clear();
    given_ = 0;
    round_size_ *= kRoundGrowth;
    const IndexDefinition* index = view_.catalog_data().index(index_);
    if (index == nullptr) return;  // the transaction has dropped the index
    const FieldPages pages = posting_pages(view_.reader(), index_table(view_.meta().generation, index_), *index);
    const TextManifest manifest = pages.read_manifest();
    live_ = std::make_unique<LivePostings>(pages);
    for (const TextSegment& segment : manifest.segments)
      if (segment.is_searched() && !is_round_full()) search_segment(SegmentCursor(pages, segment));
    WorkMeter::steps(manifest.head.tail_size / 16);
    for (const TailText& text : read_tail(pages, manifest.head))
      if (text.words() > 0 && may_match(text)) take(text.id());
    finished_ = !is_round_full();
    std::ranges::sort(found_);  // the caller reads properties, which are stored in this order
  }

  const GraphView& view_;
  const IndexId index_;
  std::unique_ptr<LivePostings> live_;
  IdSet seen_;
  std::vector<uint64_t> found_;
  size_t given_ = 0, round_size_ = 32;
  bool finished_ = false;
};

// A match has every n-gram of the part, so the rarest n-gram is enough. A short part is a prefix of n-grams.
class SubstringSearch final : public TermSearch {
 public:
  SubstringSearch(const GraphView& view, IndexId index, std::string_view part)
      : TermSearch(view, index, view.record_index_read(index)) {
    constexpr size_t kMaxGrams = 32;
    grams_.emplace_back(part.substr(0, kGramBytes));
    for (size_t at = 1; at + kGramBytes <= part.size(); ++at) {
      if (!starts_character(part[at])) continue;
      grams_.emplace_back(part.substr(at, kGramBytes));
      at += part.size() / kMaxGrams;
    }
  }

 private:
  static bool is_at(const SegmentCursor& cursor, std::string_view gram) {
    return cursor.valid() && cursor.term().text.starts_with(gram);
  }

  // Counts up to a growing limit, so a common n-gram costs little more than the rarest one. The chosen n-gram moves to
  // the front, since it is probably rare in the next segment too.
  void seek_rare_gram(SegmentCursor* cursor) {
    for (size_t limit = 4;; limit *= 8) {
      for (std::string& gram : grams_) {
        cursor->seek(gram);
        if (grams_.size() == 1) return;
        size_t postings = 0;
        for (SegmentCursor at = *cursor; postings <= limit && is_at(at, gram); at.next())
          postings += PostingBlock::count_of(at.encoded());
        WorkMeter::steps(1 + postings / kBlockPostings);
        if (postings <= limit) return gram.swap(grams_[0]);
      }
    }
  }

  void search_segment(SegmentCursor cursor) override {
    for (cursor.go_to(0, 0); cursor.valid() && cursor.term().text == kLongTextTerm; cursor.next()) take_block(cursor);
    for (seek_rare_gram(&cursor); is_at(cursor, grams_[0]) && !is_round_full(); cursor.next()) take_block(cursor);
  }

  bool may_match(const TailText& text) const override {
    if (text.term(0) == kLongTextTerm) return true;
    if (grams_[0].size() < kGramBytes) return text.joined_terms().find(grams_[0]) != std::string_view::npos;
    return std::ranges::all_of(
        grams_, [&](const std::string& gram) { return text.find(gram, TailText::hash_of(gram), nullptr) > 0; });
  }

  std::vector<std::string> grams_;
};

// Follows the curve through each box, and seeks across the stretches outside.
class AreaSearch final : public TermSearch {
 public:
  AreaSearch(const GraphView& view, IndexId index, std::span<const PointBox> boxes, RecordedRead around_boxes)
      : TermSearch(view, index, around_boxes), srid_(boxes[0].low.srid) {
    for (const PointBox& corners : boxes) {
      const ZBox box(corners.low, corners.high);
      areas_.push_back({box, point_term(srid_, box.first()), point_term(srid_, box.last())});
    }
  }

 private:
  struct Area {
    ZBox box;
    std::string first_term, last_term;
  };

  void search_segment(SegmentCursor cursor) override {
    for (const Area& area : areas_) {
      cursor.seek(area.first_term);
      while (cursor.valid() && cursor.term().text <= area.last_term && !is_round_full()) {
        if (const ZCode code = code_in_term(cursor.term().text); area.box.contains(code)) {
          take_block(cursor);
          cursor.next();
        } else {
          WorkMeter::steps(8);
          cursor.seek(point_term(srid_, area.box.next_inside(code)));
        }
      }
    }
  }

  bool may_match(const TailText& text) const override {
    const std::string_view term = text.term(0);
    return std::ranges::any_of(areas_, [&](const Area& area) {
      return term >= area.first_term && term <= area.last_term && area.box.contains(code_in_term(term));
    });
  }

  const uint32_t srid_;
  std::vector<Area> areas_;
};

bool has_all_terms(const GraphView& view, IndexId id) {
  const IndexDefinition* index = view.catalog_data().index(id);
  return index != nullptr && search_terms_of(*index) == SearchTerms::kComplete;
}

std::unique_ptr<NodeCursor> only_visible(const GraphView& view, IndexId index, std::unique_ptr<NodeCursor> all) {
  return view.restriction() == nullptr ? std::move(all) : view.restriction()->visible_entries(index, std::move(all));
}

}  // namespace

std::unique_ptr<NodeCursor> substring_candidates(const GraphView& view, IndexId index, std::string_view part,
                                                 bool at_end) {
  if (part.empty() || !has_all_terms(view, index)) return view.index_prefix(index, "");
  std::string sought(part);
  if (at_end) sought += kEndOfText;
  return only_visible(view, index, std::make_unique<SubstringSearch>(view, index, sought));
}

std::unique_ptr<NodeCursor> area_candidates(const GraphView& view, IndexId index, std::vector<PointBox> boxes) {
  std::erase_if(boxes, [](const PointBox& box) {
    return !(box.low.x <= box.high.x && box.low.y <= box.high.y && box.low.z <= box.high.z);
  });
  if (boxes.empty()) return nullptr;
  constexpr double kFar = std::numeric_limits<double>::infinity();
  Point west{boxes[0].low.srid, kFar, -kFar, -kFar}, east{west.srid, -kFar, kFar, kFar};
  for (const PointBox& box : boxes) {
    west.x = std::min(west.x, box.low.x);
    east.x = std::max(east.x, box.high.x);
  }
  // The tree is sorted by x, so its smallest range around the boxes is a strip.
  const IndexBound lower{{Value::point(west)}, true}, upper{{Value::point(east)}, true};
  if (!has_all_terms(view, index)) return view.index_range(index, &lower, &upper, false);
  const RecordedRead strip = view.record_index_range(index, lower, upper);
  return only_visible(view, index, std::make_unique<AreaSearch>(view, index, boxes, strip));
}

}  // namespace graft::graph
