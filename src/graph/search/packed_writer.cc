#include "graph/search/packed_writer.h"

#include <algorithm>

#include "graph/search/search_terms.h"
#include "graph/search/segment_merge.h"
#include "graph/search/text_tail.h"

namespace graft::graph {

namespace {

// Merging takes up to three units of work for a word in each tier, and has to keep ahead of the writes.
constexpr uint64_t kMergeWorkPerWord = 24;
constexpr uint64_t kPagesErasedAtOnce = 512;

}  // namespace

PackedTextWriter::PackedTextWriter(storage::Fork& fork, storage::TableId table, const IndexDefinition& index,
                                   uint8_t field)
    : fork_(fork),
      index_(index),
      pages_(posting_pages(fork.reader(), table, index, field)),
      manifest_(pages_.read_manifest()) {}

bool PackedTextWriter::add(uint64_t id, const Value& text) {
  const uint64_t slot = id % DocumentPage::kEntities;
  const DocumentPage* stored = pages_.read_documents(id);
  if (stored != nullptr && stored->serials[slot] != 0) return false;
  const std::string encoded = TailText::encode(id, index_, text);
  const uint32_t length = TailText(encoded).length();
  TextManifest::Head& head = manifest_.head;

  if (stored == nullptr)
    std::memset(fork_.put(pages_.table, pages_.documents(id), sizeof(DocumentPage)), 0, sizeof(DocumentPage));
  auto* documents = reinterpret_cast<DocumentPage*>(fork_.edit(pages_.table, pages_.documents(id)));
  documents->serials[slot] = head.next_serial;
  documents->lengths[slot] = length;
  head.end_id = std::max(head.end_id, id + 1);
  count(length, true);

  const uint64_t size = uint64_t{length} + 1, place = head.next_serial - head.tail_serial;
  head.tail_size += size;
  if (head.tail_size < packed_text_limits.tail_size && place < kTailPages) {
    fork_.put(pages_.table, pages_.tail(place), encoded);
    ++head.next_serial;
  } else {
    invert_tail(encoded);
  }
  finish(std::max<uint64_t>(size, encoded.size() / kBytesPerMergeWork));  // long terms take longer
  return true;
}

bool PackedTextWriter::remove(uint64_t id) {
  const uint64_t slot = id % DocumentPage::kEntities;
  const DocumentPage* stored = pages_.read_documents(id);
  if (stored == nullptr || stored->serials[slot] == 0) return false;
  auto* documents = reinterpret_cast<DocumentPage*>(fork_.edit(pages_.table, pages_.documents(id)));
  const uint64_t serial = std::exchange(documents->serials[slot], 0);
  const uint32_t length = std::exchange(documents->lengths[slot], 0);
  if (std::ranges::all_of(documents->serials, [](uint64_t other) { return other == 0; }))
    fork_.erase(pages_.table, pages_.documents(id));
  if (pages_.read(pages_.manifest()).data() == nullptr) return true;  // damaged, and reported by the store
  count(length, false);

  const uint64_t size = uint64_t{length} + 1;
  TextManifest::Head& head = manifest_.head;
  if (serial >= head.tail_serial) {
    fork_.erase(pages_.table, pages_.tail(serial - head.tail_serial));
    head.tail_size -= size;
  } else {
    delete_from_segments(serial, size, &manifest_);
  }
  finish(size);
  return true;
}

// The newest text gets no page of its own: it may be huge.
void PackedTextWriter::invert_tail(std::string_view newest) {
  TextManifest::Head& head = manifest_.head;
  std::vector<TailText> texts = read_tail(pages_, head);
  texts.emplace_back(newest);
  TextSegment segment{.first_serial = head.tail_serial,
                      .end_serial = head.next_serial + 1,
                      .size = head.tail_size,
                      .slot = free_segment_slot(manifest_)};
  SegmentBuilder builder(fork_, pages_, &segment);
  invert_texts(std::move(texts), &builder);
  for (uint64_t i = 0; i < head.next_serial - head.tail_serial; ++i) fork_.erase(pages_.table, pages_.tail(i));
  manifest_.segments.push_back(segment);
  head.tail_serial = head.next_serial = segment.end_serial;
  head.tail_size = 0;
}

void PackedTextWriter::count(uint32_t length, bool added) {
  if (length == 0) return;
  FulltextStatistics& statistics = manifest_.head.statistics;
  statistics.documents += added ? 1 : -1;
  statistics.words += added ? uint64_t{length} : -uint64_t{length};
}

void PackedTextWriter::finish(uint64_t size) {
  TextManifest::Head& head = manifest_.head;
  head.credit += size * kMergeWorkPerWord;
  if (head.credit >= packed_text_limits.merge_step)
    merge_segments(fork_, pages_, std::exchange(head.credit, 0), &manifest_);
  erase_garbage(fork_, pages_, kPagesErasedAtOnce + size, &manifest_);
  char* to = fork_.put(pages_.table, pages_.manifest(), sizeof(head) + manifest_.segments.size() * sizeof(TextSegment));
  std::memcpy(to, &head, sizeof(head));
  std::ranges::copy(manifest_.segments, reinterpret_cast<TextSegment*>(to + sizeof(head)));
}

}  // namespace graft::graph
