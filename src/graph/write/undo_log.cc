#include "graph/write/undo_log.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "base/codec.h"

namespace graft::graph {
namespace {

// Record layout: the kind combined with these flags, token, id, then optionally start and end, and optionally the
// length-prefixed value.
constexpr uint8_t kUndoKindMask = 31, kUndoOfRelationship = 32, kUndoHasEnds = 64, kUndoHasValue = 128;
static_assert(static_cast<uint8_t>(UndoRecord::Kind::kSystemRecord) <= kUndoKindMask);

}  // namespace

Value UndoRecord::old_value() const {
  Value value;
  std::string_view rest = encoded_value;
  if (!rest.empty()) GRAFT_CHECK(decode_value(&rest, &value));
  return value;
}

std::optional<EntityRef> UndoRecord::changed_entity() const {
  switch (kind) {
    case Kind::kCreatedNode:
    case Kind::kDeletedNode:
    case Kind::kLabels: return EntityRef::node(id);
    case Kind::kCreatedRelationship:
    case Kind::kDeletedRelationship: return EntityRef::relationship(id);
    case Kind::kProperty: return EntityRef(entity, id);
    default: return std::nullopt;
  }
}

void UndoLog::push(const UndoRecord& record, const Value& old_value) {
  constexpr size_t kKeptBytes = 4096;
  const bool has_ends = (record.start | record.end) != 0;
  encoded_.clear();
  ByteWriter w(&encoded_);
  w.u8(static_cast<uint8_t>(record.kind) | (record.entity == EntityKind::kNode ? 0 : kUndoOfRelationship) |
       (has_ends ? kUndoHasEnds : 0) | (old_value.is_null() ? 0 : kUndoHasValue));
  w.varint(record.token);
  w.varint(record.id);
  if (has_ends) {
    w.varint(record.start);
    w.varint(record.end);
  }
  if (!old_value.is_null()) {
    const size_t begin = encoded_.size();
    encode_value(old_value, &encoded_);
    std::string length;
    ByteWriter(&length).varint(encoded_.size() - begin);
    encoded_.insert(begin, length);
  }
  bytes_.append(encoded_);
  if (encoded_.capacity() > kKeptBytes) std::string().swap(encoded_);
}

void UndoLog::push(UndoRecord::Kind kind, std::shared_ptr<const void> object) {
  GRAFT_CHECK(kind >= UndoRecord::Kind::kCatalog);
  if (kind == UndoRecord::Kind::kCatalog) GRAFT_CHECK(!std::exchange(has_catalog_, true));
  objects_.push_back(std::move(object));
  push({.kind = kind, .id = objects_.size() - 1});
}

bool UndoLog::next(Position* at, UndoRecord* record) const {
  const std::string_view rest = bytes_.read(at);
  if (rest.empty()) return false;
  ByteReader in(rest);
  const uint8_t head = in.u8();
  record->kind = static_cast<UndoRecord::Kind>(head & kUndoKindMask);
  record->entity = (head & kUndoOfRelationship) != 0 ? EntityKind::kRelationship : EntityKind::kNode;
  record->token = static_cast<uint32_t>(in.varint());
  record->id = in.varint();
  record->start = (head & kUndoHasEnds) != 0 ? in.varint() : 0;
  record->end = (head & kUndoHasEnds) != 0 ? in.varint() : 0;
  record->encoded_value = (head & kUndoHasValue) != 0 ? in.bytes() : std::string_view();
  GRAFT_CHECK(in.ok());
  *at += rest.size() - in.remaining();
  return true;
}

// Records can only be read forwards, so this takes a chunk at a time.
void UndoLog::pop_to(Position position, absl::FunctionRef<void(const UndoRecord&)> visit) {
  std::vector<UndoRecord> records;
  while (end() > position) {
    const Position from = std::max(position, bytes_.start_of_last_chunk());
    records.clear();
    UndoRecord record;
    for (Position at = from; next(&at, &record);) records.push_back(record);
    for (const UndoRecord& newest : std::views::reverse(records)) {
      visit(newest);
      if (newest.kind >= UndoRecord::Kind::kCatalog) objects_.pop_back();
      if (newest.kind == UndoRecord::Kind::kCatalog) has_catalog_ = false;
    }
    bytes_.truncate(from);
  }
}

void UndoLog::clear() {
  bytes_.truncate(0);
  objects_.clear();
  has_catalog_ = false;
}

}  // namespace graft::graph
