#include "graph/search/packed_reader.h"

#include <algorithm>
#include <deque>
#include <span>

#include "base/codec.h"
#include "base/work_meter.h"

namespace graft::graph {

namespace {

// Iterates over the terms of all segments and the tail in sorted order, including terms of deleted and hidden texts.
class TermWalk {
 public:
  TermWalk(const FieldPages& pages, const TextManifest& manifest, std::span<const TailText> tail,
           std::string_view from) {
    for (const TextSegment& segment : manifest.segments)
      if (segment.is_searched()) cursors_.emplace_back(pages, segment).seek(from);
    const std::string padded = std::string(from) + std::string(sizeof(SortedTerm::head), '\0');
    const SortedTerm first(std::string_view(padded).substr(0, from.size()));
    for (const TailText& text : tail)
      for (uint32_t word = 0; word < text.words(); ++word)
        if (const SortedTerm term(text.term(word)); !(term < first)) words_.push_back({term, text.id()});
    std::ranges::make_heap(words_, Later());
  }

  bool next() {
    WorkMeter::steps(1 + cursors_.size());
    for (SegmentCursor* cursor : having_) cursor->skip_term(term_);
    having_.clear();
    tail_ids_.clear();
    const SortedTerm* least = words_.empty() ? nullptr : &words_.front().term;
    for (const SegmentCursor& cursor : cursors_)
      if (cursor.valid() && (least == nullptr || cursor.term() < *least)) least = &cursor.term();
    if (least == nullptr) return false;
    term_ = *least;
    for (SegmentCursor& cursor : cursors_)
      if (cursor.valid() && cursor.term() == term_) having_.push_back(&cursor);
    for (; !words_.empty() && words_.front().term == term_; words_.pop_back()) {
      tail_ids_.push_back(words_.front().id);
      std::ranges::pop_heap(words_, Later());
    }
    return true;
  }

  std::string_view term() const { return term_.text; }
  const std::vector<uint64_t>& tail_ids() const { return tail_ids_; }  // with repeats
  // Calls visit(cursor) for the term's blocks until it returns true. Another call goes on with that block.
  template <class F>
  bool any_block(const F& visit) {
    for (SegmentCursor* cursor : having_)
      for (; cursor->valid() && cursor->term() == term_; cursor->next())
        if (visit(*cursor)) return true;
    return false;
  }

 private:
  struct Word {
    SortedTerm term;
    uint64_t id;
  };
  struct Later {
    bool operator()(const Word& a, const Word& b) const { return b.term < a.term; }
  };

  std::vector<SegmentCursor> cursors_;
  std::vector<Word> words_;  // the tail's words, in a heap because a prefix needs only the first few
  SortedTerm term_;
  std::vector<SegmentCursor*> having_;
  std::vector<uint64_t> tail_ids_;
};

const FulltextPosting& unpack_posting(const PackedPosting& packed, bool positions, FulltextPosting* out) {
  out->id = packed.id;
  out->frequency = packed.frequency;
  out->length = packed.length;
  out->positions.clear();
  ByteReader in(packed.positions);
  for (uint32_t last = 0; positions && in.ok() && !in.done();)
    out->positions.push_back(last += static_cast<uint32_t>(in.varint()));
  return *out;
}

}  // namespace

PackedTextReader::PackedTextReader(const GraphView& view, const IndexDefinition& index)
    : FulltextReader(view, index), field_count_(static_cast<uint8_t>(index.keys.size())), fields_(field_count_) {}

const PackedTextReader::Field& PackedTextReader::field_at(uint8_t field) const {
  if (!fields_[field]) {
    Field opened{.pages = {pages(), table(), field, field_count_}};
    opened.manifest = opened.pages.read_manifest();
    opened.tail = read_tail(opened.pages, opened.manifest.head);
    std::erase_if(opened.tail, [&](const TailText& text) { return !sees(field, text.id()); });
    if (!std::ranges::is_sorted(opened.tail, {}, &TailText::id)) std::ranges::sort(opened.tail, {}, &TailText::id);
    fields_[field] = std::move(opened);
  }
  return *fields_[field];
}

FulltextStatistics PackedTextReader::stored_statistics(uint8_t field) const {
  return field_at(field).manifest.head.statistics;
}

void PackedTextReader::stored_documents(uint8_t field, const std::function<bool(uint64_t, uint64_t)>& visit) const {
  for_each_packed_document(field_at(field).pages, 0, visit);
}

// Returns nullopt if all postings of the block are hidden.
std::optional<VisibleBlock> PackedTextReader::visible_block(const Field& field, const SegmentCursor& cursor) const {
  WorkMeter::steps(1);
  VisibleBlock block{PostingBlock(cursor.encoded())};
  if (cursor.segment().deleted == 0 && !is_restricted()) return block;
  const uint32_t count = block.postings.count();
  WorkMeter::steps(count / 8);
  for (uint32_t i = 0; i < count; ++i) {
    const uint64_t id = block.postings.id(i);
    if (!field.live.has(cursor.segment(), id) || !sees(field.pages.field, id)) block.hidden[i] = true;
  }
  return block.hidden.count() < count ? std::optional(block) : std::nullopt;
}

std::vector<VisibleBlock> PackedTextReader::blocks_of(const Field& field, std::string_view term) const {
  std::vector<VisibleBlock> blocks;
  for (const TextSegment& segment : field.manifest.segments) {
    if (!segment.is_searched()) continue;
    WorkMeter::steps(8);
    SegmentCursor cursor(field.pages, segment);
    for (cursor.seek(term); cursor.valid() && cursor.term().text == term; cursor.next())
      if (const std::optional<VisibleBlock> block = visible_block(field, cursor)) blocks.push_back(*block);
  }
  const auto first_id = [](const VisibleBlock& block) { return block.postings.first_id(); };
  if (!std::ranges::is_sorted(blocks, {}, first_id)) std::ranges::sort(blocks, {}, first_id);
  return blocks;
}

TermPostings PackedTextReader::term_postings(uint8_t number, std::string_view term) const {
  const Field& field = field_at(number);
  TermPostings out{.blocks = blocks_of(field, term)};
  const uint32_t hash = TailText::hash_of(term);
  WorkMeter::steps(field.tail.size());
  for (const TailText& text : field.tail)
    if (const uint32_t frequency = text.find(term, hash, nullptr); frequency > 0)
      out.loose.push_back({text.id(), frequency, text.length()});
  return out;
}

void PackedTextReader::postings(uint8_t number, std::string_view term, bool positions,
                                const std::function<bool(const FulltextPosting&)>& visit) const {
  const Field& field = field_at(number);
  std::vector<PackedPosting> all;
  for (const auto& [block, hidden] : blocks_of(field, term)) {
    WorkMeter::steps(block.count());
    const char* at = block.positions().data();
    for (uint32_t i = 0; i < block.count(); at += block.position_bytes(i++))
      if (!hidden[i]) all.push_back({block.id(i), block.frequency(i), block.length(i), {at, block.position_bytes(i)}});
  }
  const uint32_t hash = TailText::hash_of(term);
  std::deque<std::string> tail_positions;
  WorkMeter::steps(field.tail.size());
  for (const TailText& text : field.tail) {
    std::string found;
    if (const uint32_t frequency = text.find(term, hash, &found); frequency > 0)
      all.push_back({text.id(), frequency, text.length(), tail_positions.emplace_back(std::move(found))});
  }
  if (!std::ranges::is_sorted(all, {}, &PackedPosting::id)) std::ranges::stable_sort(all, {}, &PackedPosting::id);

  FulltextPosting posting;
  for (const PackedPosting& packed : all)
    if (!visit(unpack_posting(packed, positions, &posting))) return;
}

uint64_t PackedTextReader::document_frequency(uint8_t number, std::string_view term) const {
  const Field& field = field_at(number);
  uint64_t count = 0;
  for (const TextSegment& segment : field.manifest.segments) {
    if (!segment.is_searched()) continue;
    SegmentCursor cursor(field.pages, segment);
    cursor.seek(term);
    if (!cursor.valid() || cursor.term().text != term) continue;
    if (segment.deleted == 0 && !is_restricted()) {
      count += cursor.count_term();
      continue;
    }
    for (const SortedTerm stored = cursor.term(); cursor.valid() && cursor.term() == stored; cursor.next())
      if (const auto block = visible_block(field, cursor)) count += block->postings.count() - block->hidden.count();
  }
  const uint32_t hash = TailText::hash_of(term);
  for (const TailText& text : field.tail) count += text.find(term, hash, nullptr) > 0 ? 1 : 0;
  WorkMeter::steps(field.tail.size() + count / kBlockPostings);
  return count;
}

void PackedTextReader::postings_among(uint8_t number, std::string_view term, std::span<const uint64_t> ids,
                                      PostingVisitor visit) const {
  const Field& field = field_at(number);
  FulltextPosting posting;
  const auto place_of = [&](uint64_t id) {
    return static_cast<size_t>(std::ranges::lower_bound(ids, id) - ids.begin());
  };
  for (const TextSegment& segment : field.manifest.segments) {
    SegmentCursor cursor(field.pages, segment);
    for (size_t place = 0; segment.is_searched() && place < ids.size();) {
      cursor.seek(term, ids[place]);
      if (!cursor.valid() || cursor.term().text != term) break;
      const PostingBlock block(cursor.encoded());
      WorkMeter::steps(block.count());
      const char* at = block.positions().data();
      uint32_t i = 0;
      for (place = place_of(block.first_id()); place < ids.size() && ids[place] <= block.last_id(); ++place) {
        const uint64_t id = ids[place];
        while (block.id(i) < id) at += block.position_bytes(i++);
        if (block.id(i) != id || !field.live.has(segment, id) || !sees(number, id)) continue;
        const PackedPosting packed{id, block.frequency(i), block.length(i), {at, block.position_bytes(i)}};
        visit(place, unpack_posting(packed, true, &posting));
      }
    }
  }
  const uint32_t hash = TailText::hash_of(term);
  for (const TailText& text : field.tail) {
    const size_t place = place_of(text.id());
    if (place == ids.size() || ids[place] != text.id()) continue;
    std::string positions;
    if (const uint32_t frequency = text.find(term, hash, &positions); frequency > 0)
      visit(place, unpack_posting({text.id(), frequency, text.length(), positions}, true, &posting));
  }
}

void PackedTextReader::terms(uint8_t number, std::string_view from,
                             const std::function<bool(std::string_view)>& visit) const {
  const Field& field = field_at(number);
  const auto is_visible = [&](const SegmentCursor& cursor) { return visible_block(field, cursor).has_value(); };
  for (TermWalk walk(field.pages, field.manifest, field.tail, from); walk.next();)
    if ((!walk.tail_ids().empty() || walk.any_block(is_visible)) && !visit(walk.term())) return;
}

void PackedTextReader::documents_with(uint8_t number, std::string_view from,
                                      const std::function<Choice(std::string_view)>& choose,
                                      const std::function<void(uint64_t)>& visit) const {
  const Field& field = field_at(number);
  const auto is_visible = [&](const SegmentCursor& cursor) { return visible_block(field, cursor).has_value(); };
  for (TermWalk walk(field.pages, field.manifest, field.tail, from); walk.next();) {
    // Hidden terms are skipped first, because an error in `choose` could reveal them.
    if (walk.tail_ids().empty() && !walk.any_block(is_visible)) continue;
    const Choice choice = choose(walk.term());
    if (choice == Choice::kStop) return;
    if (choice == Choice::kSkip) continue;
    for (const uint64_t id : walk.tail_ids()) visit(id);
    walk.any_block([&](const SegmentCursor& cursor) {
      const std::optional<VisibleBlock> block = visible_block(field, cursor);
      for (uint32_t i = 0; block && i < block->postings.count(); ++i)
        if (!block->hidden[i]) visit(block->postings.id(i));
      return false;
    });
  }
}

void for_each_packed_document(const FieldPages& pages, uint64_t from,
                              const std::function<bool(uint64_t, uint64_t)>& visit) {
  const storage::PageNo first = pages.documents(0), last = pages.documents(pages.read_manifest().head.end_id);
  const uint64_t stride = pages.documents(DocumentPage::kEntities) - first;
  pages.reader.for_each_page(pages.table, pages.documents(from), [&](storage::PageNo no, storage::PageView page) {
    if (no > last) return false;
    if ((no - first) % stride != 0 || page.data() == nullptr) return true;
    const auto* documents = reinterpret_cast<const DocumentPage*>(page.data());
    for (uint32_t slot = 0; slot < DocumentPage::kEntities; ++slot) {
      const uint64_t id = (no - first) / stride * DocumentPage::kEntities + slot;
      if (documents->serials[slot] != 0 && id >= from && !visit(id, documents->lengths[slot])) return false;
    }
    return true;
  });
}

}  // namespace graft::graph
