#include "graph/write/change_reader.h"

#include "graph/catalog/catalog_codec.h"
#include "graph/pages/btree.h"

namespace graft::graph {

std::optional<Value> decode_changed_value(std::string_view bytes) {
  Value value;
  if (!decode_value(&bytes, &value) || !bytes.empty()) return std::nullopt;
  return value;
}

std::optional<PropertyList> decode_changed_properties(std::string_view bytes) {
  ByteReader in(bytes);
  PropertyList properties;
  for (uint64_t n = in.varint(); n > 0; --n) {
    const auto key = static_cast<PropertyKeyId>(in.varint());
    std::optional<Value> value = decode_changed_value(in.bytes());
    if (!value) return std::nullopt;
    properties.emplace_back(key, std::move(*value));
  }
  return properties;
}

ChangeReader::ChangeReader(std::string_view change_set) : all_(change_set), encoded_(change_set), in_(change_set) {
  if (in_.u8() != kChangeSetFormat) in_.fail();
}

Status ChangeReader::status() const {
  if (in_.ok()) return {};
  if (encoded_.size() == all_.size()) return Error{ErrorCode::kCorruption, "change set: unknown format"};
  return Error{ErrorCode::kCorruption,
               "change set: malformed change of kind " + std::to_string(static_cast<uint8_t>(encoded_[0]))};
}

bool ChangeReader::next(Change* change) {
  if (!in_.ok() || in_.done()) return false;
  encoded_ = rest();
  *change = read(static_cast<ChangeKind>(in_.u8()));
  if (in_.ok()) encoded_.remove_suffix(in_.remaining());
  return in_.ok();
}

uint64_t ChangeReader::below(uint64_t limit) {
  const uint64_t number = in_.varint();
  if (number >= limit) in_.fail();
  return in_.ok() ? number : 0;
}

ReceiptId ChangeReader::receipt_id() {
  ReceiptId id{};
  in_.raw(id.size()).copy(id.data(), id.size());
  return id;
}

std::string_view ChangeReader::properties() {
  const std::string_view from = rest();
  for (uint64_t n = in_.varint(); n > 0 && in_.ok(); --n) {
    below(kMaxPropertyKeys);
    in_.bytes();
  }
  return from.substr(0, from.size() - in_.remaining());
}

// The items of a braced list are evaluated in their order.
Change ChangeReader::read(ChangeKind kind) {
  switch (kind) {
    case ChangeKind::kCommitHeader: {
      const bool first = encoded_.size() + 1 == all_.size();
      const std::optional<DecodedHeader> header = decode_header(in_.bytes());
      if (!first || !header) in_.fail();
      return change::Header{header.value_or(DecodedHeader())};
    }
    case ChangeKind::kLabelToken:
    case ChangeKind::kTypeToken:
    case ChangeKind::kKeyToken: return change::AddToken{kind, token(), in_.bytes()};
    case ChangeKind::kDropAll:
    case ChangeKind::kDropEntities: return change::DropAll{kind == ChangeKind::kDropAll};
    case ChangeKind::kSystemRecord: {
      const change::SystemRecord record{in_.bytes(), in_.bytes()};
      if (record.key.size() > kMaxTreeKeyBytes) in_.fail();
      return record;
    }
    case ChangeKind::kTrimHistory: return change::TrimHistory{static_cast<HistoryRequest>(below(3))};
    case ChangeKind::kHoldHistory: return HistoryHold{in_.u64(), in_.varint(), in_.varint(), in_.varint()};
    case ChangeKind::kEraseHistory: return change::EraseHistory{in_.varint()};
    case ChangeKind::kRepackSlice:
      return change::RepackSlice{in_.varint(), token(), below(storage::kMaxPageNo), in_.varint(), in_.bytes()};
    case ChangeKind::kAddReceipt: {
      const change::AddReceipt receipt{receipt_id(), in_.varint(), in_.bytes()};
      if (receipt.content.empty() || receipt.content.size() > kMaxReceiptBytes) in_.fail();
      return receipt;
    }
    case ChangeKind::kDropReceipt: return change::DropReceipt{receipt_id()};
    case ChangeKind::kPutStoredStatement: return change::PutStoredStatement{decode_stored_statement(&in_)};
    case ChangeKind::kDropStoredStatement: return change::DropStoredStatement{decode_stored_statement(&in_)};
    case ChangeKind::kStagePart:
    case ChangeKind::kApplyStaged:
    case ChangeKind::kDropStaged: return read_staged_change(kind);
    case ChangeKind::kCopyGraph:
    case ChangeKind::kExchangeGraph:
    case ChangeKind::kKeepGraph:
    case ChangeKind::kInShadow:
    case ChangeKind::kRecordPart: return read_graph_change(kind);
    default: return read_entity_change(kind);
  }
}

Change ChangeReader::read_entity_change(ChangeKind kind) {
  switch (kind) {
    case ChangeKind::kCreateNode: {
      change::CreateNode node{entity_id(), {}, {}};
      for (uint64_t n = in_.varint(); n > 0 && in_.ok(); --n) {
        const LabelId label = token();
        if (!node.labels.empty() && label <= node.labels.back()) in_.fail();
        node.labels.push_back(label);
      }
      node.properties = properties();
      return node;
    }
    case ChangeKind::kCreateRelationship:
      return change::CreateRelationship{entity_id(), {token(), entity_id(), entity_id()}, properties()};
    case ChangeKind::kDeleteNode: return change::Delete{EntityRef::node(entity_id())};
    case ChangeKind::kDeleteRelationship: return change::Delete{EntityRef::relationship(entity_id())};
    case ChangeKind::kSetNodeProperty:
    case ChangeKind::kSetRelationshipProperty: {
      const EntityRef entity(kind == ChangeKind::kSetNodeProperty ? EntityKind::kNode : EntityKind::kRelationship,
                             entity_id());
      if (in_.varint() != 1) in_.fail();
      return change::SetProperty{entity, static_cast<PropertyKeyId>(below(kMaxPropertyKeys)), in_.bytes()};
    }
    case ChangeKind::kAddLabel:
    case ChangeKind::kRemoveLabel: return change::SetLabel{entity_id(), token(), kind == ChangeKind::kAddLabel};
    default: return read_schema_change(kind);
  }
}

Change ChangeReader::read_schema_change(ChangeKind kind) {
  switch (kind) {
    case ChangeKind::kCreateIndex: return change::CreateIndex{decode_index(&in_)};
    case ChangeKind::kDropIndex: return change::DropIndex{token()};
    case ChangeKind::kBuildIndexSlice: return change::BuildIndexSlice{token(), in_.varint()};
    case ChangeKind::kRebuildIndex: return change::RebuildIndex{token(), token(), decode_analysis(&in_)};
    case ChangeKind::kCreateConstraint: return change::CreateConstraint{decode_constraint(&in_)};
    case ChangeKind::kDropConstraint: return change::DropConstraint{in_.bytes()};
    case ChangeKind::kCreateSchema:
    case ChangeKind::kAlterSchema: return change::PutSchema{decode_schema(&in_), kind == ChangeKind::kCreateSchema};
    case ChangeKind::kDropSchema: return change::DropSchema{static_cast<EntityKind>(below(2)), token()};
    case ChangeKind::kRuleChecked: {
      SchemaTask task;
      task.kind = static_cast<SchemaTask::Kind>(below(3));
      task.entity = static_cast<EntityKind>(below(2));
      task.constraint = in_.bytes();
      task.label_or_type = token();
      return change::RuleChecked{std::move(task)};
    }
    default: in_.fail(); return {};
  }
}

Change ChangeReader::read_staged_change(ChangeKind kind) {
  if (kind == ChangeKind::kStagePart)
    return change::StagePart{below(kMaxStagedId), below(kMaxStagedParts), in_.bytes()};
  if (kind == ChangeKind::kApplyStaged) {
    const StagedChanges staged{below(kMaxStagedId), below(kMaxStagedParts + 1), in_.varint()};
    if (staged.parts == 0) in_.fail();
    return change::ApplyStaged{staged};
  }
  const change::DropStaged range{in_.varint(), below(kMaxStagedId + 1)};
  if (range.from > range.to) in_.fail();
  return range;
}

Change ChangeReader::read_graph_change(ChangeKind kind) {
  const auto root = [this] { return static_cast<DatabaseNo>(below(~DatabaseNo{0})); };
  switch (kind) {
    case ChangeKind::kCopyGraph: return change::CopyGraph{root(), root(), below(2) == 1};
    case ChangeKind::kExchangeGraph: return change::ExchangeGraph{root(), static_cast<GraphExchange>(below(4))};
    case ChangeKind::kKeepGraph: return change::KeepGraph{in_.bytes(), in_.varint(), in_.varint()};
    case ChangeKind::kInShadow: return change::InShadow{};
    default: {
      const uint64_t time_us = in_.varint(), mode = below(2 * kRecordPartOfUndo);
      return RecordPart{time_us,      {static_cast<Enrichment>(mode % kRecordPartOfUndo), in_.varint(), in_.varint()},
                        in_.varint(), in_.varint(),
                        in_.bytes(),  mode >= kRecordPartOfUndo};
    }
  }
}

}  // namespace graft::graph
