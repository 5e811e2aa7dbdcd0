#pragma once

// The decoder of change sets (docs/internals/file-formats.md). Safe on malformed input. Decoded changes contain views
// into the change set, which must outlive them.

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include <absl/container/inlined_vector.h>

#include "base/codec.h"
#include "graph/catalog/catalog.h"
#include "graph/catalog/stored_statement.h"
#include "graph/history/event.h"
#include "graph/history/history_writer.h"
#include "graph/pages/receipt_table.h"
#include "graph/search/analysis_version.h"
#include "graph/write/databases/graph_exchange.h"
#include "graph/write/staged_changes.h"

namespace graft::graph {

// The kinds of change in a change set. The numbers are part of the replicated format: never change them, only add.
enum class ChangeKind : uint8_t {
  kLabelToken = 1,
  kTypeToken,
  kKeyToken,
  kCreateNode,
  kDeleteNode,
  kCreateRelationship,
  kDeleteRelationship,
  kSetNodeProperty,
  kSetRelationshipProperty,
  kAddLabel,
  kRemoveLabel,
  kCreateIndex,
  kDropIndex,
  kBuildIndexSlice,
  kCreateConstraint,
  kDropConstraint,
  kCreateSchema,
  kDropSchema,
  kDropAll,
  kSystemRecord,
  kRuleChecked,
  kAlterSchema,
  kDropEntities,
  kRebuildIndex,  // this and the next two: from format 3 on
  kCommitHeader,
  kTrimHistory,
  kAddReceipt,  // this and the next: from format 4 on
  kDropReceipt,
  kPutStoredStatement,  // this and the next: from format 6 on
  kDropStoredStatement,
  kStagePart = 32,
  kApplyStaged,
  kDropStaged,  // see staged_changes.h
  kCopyGraph,   // from here on: from format 4 on (ADR 0028)
  kExchangeGraph,
  kKeepGraph,
  kInShadow,
  kRecordPart,
  kEraseHistory,  // from format 6 on
  kRepackSlice,   // from format 7 on
  kHoldHistory,   // from format 11 on
};
inline constexpr uint8_t kChangeSetFormat = 2;

// A Change keeps its values encoded, since most readers skip them. These decoders return nullopt for malformed bytes.
std::optional<Value> decode_changed_value(std::string_view bytes);
std::optional<PropertyList> decode_changed_properties(std::string_view bytes);

namespace change {

// clang-format off
struct Header { DecodedHeader header; };  // only as the first change
struct AddToken { ChangeKind kind; uint32_t id; std::string_view name; };
struct CreateNode { NodeId id; absl::InlinedVector<LabelId, 4> labels; std::string_view properties; };
struct CreateRelationship { RelationshipId id; RelationshipRecord record; std::string_view properties; };
struct Delete { EntityRef entity; };
struct SetProperty { EntityRef entity; PropertyKeyId key; std::string_view value; };
struct SetLabel { NodeId id; LabelId label; bool add; };
struct CreateIndex { IndexDefinition index; };
struct DropIndex { IndexId id; };
struct BuildIndexSlice { IndexId id; uint64_t max_entities; };
struct RebuildIndex { IndexId id, successor; AnalysisVersion version; };
struct CreateConstraint { ConstraintDefinition constraint; };
struct DropConstraint { std::string_view name; };
struct PutSchema { LabelSchema schema; bool is_new; };
struct DropSchema { EntityKind entity; uint32_t label_or_type; };
struct RuleChecked { SchemaTask task; };
struct DropAll { bool with_schema; };
struct SystemRecord { std::string_view key, value; };
struct TrimHistory { HistoryRequest request; };
struct EraseHistory { TxId last; };
struct AddReceipt { ReceiptId id; uint64_t time_ms; std::string_view content; };
struct DropReceipt { ReceiptId id; };
struct PutStoredStatement { StoredStatementPtr statement; };
struct DropStoredStatement { StoredStatementPtr statement; };
struct StagePart { StagedId id; uint64_t part; std::string_view bytes; };
struct ApplyStaged { StagedChanges staged; };
struct DropStaged { StagedId from, to; };
struct CopyGraph { DatabaseNo from, to; bool whole; };
struct ExchangeGraph { DatabaseNo other; GraphExchange how; };
struct KeepGraph { std::string_view user; uint64_t time_ms, expires_ms; };  // before a DropAll
struct InShadow {};  // the following changes produce no history record; RecordParts supply the record
// See repack.h. `table` lacks its generation. The range counts a column's pages, or an index's entries from `key` on.
struct RepackSlice { uint64_t started_ms; uint32_t table; uint64_t first, end; std::string_view key; };
// clang-format on

}  // namespace change

using Change =
    std::variant<change::Delete, change::Header, change::AddToken, change::CreateNode, change::CreateRelationship,
                 change::SetProperty, change::SetLabel, change::CreateIndex, change::DropIndex, change::BuildIndexSlice,
                 change::RebuildIndex, change::CreateConstraint, change::DropConstraint, change::PutSchema,
                 change::DropSchema, change::RuleChecked, change::DropAll, change::SystemRecord, change::TrimHistory,
                 change::EraseHistory, change::AddReceipt, change::DropReceipt, change::StagePart, change::ApplyStaged,
                 change::DropStaged, change::CopyGraph, change::ExchangeGraph, change::KeepGraph, change::InShadow,
                 RecordPart, change::PutStoredStatement, change::DropStoredStatement, change::RepackSlice, HistoryHold>;

template <class... Kinds>
bool is_one_of(const Change& change) {
  return (std::holds_alternative<Kinds>(change) || ...);
}

class ChangeReader {
 public:
  explicit ChangeReader(std::string_view change_set);

  // Returns false at the end or on an error; check status().
  bool next(Change* change);
  Status status() const;  // kCorruption if the change set is malformed
  // The bytes of the change that next() last returned. After an error, all remaining bytes.
  std::string_view encoded() const { return encoded_; }

 private:
  Change read(ChangeKind kind);
  Change read_entity_change(ChangeKind kind);
  Change read_schema_change(ChangeKind kind);
  Change read_staged_change(ChangeKind kind);
  Change read_graph_change(ChangeKind kind);
  uint64_t below(uint64_t limit);
  uint32_t token() { return static_cast<uint32_t>(below(uint64_t{kNoToken} + 1)); }
  uint64_t entity_id() { return below(kMaxEntityId + 1); }
  ReceiptId receipt_id();
  std::string_view properties();
  std::string_view rest() const { return all_.substr(all_.size() - in_.remaining()); }

  std::string_view all_, encoded_;
  ByteReader in_;
};

}  // namespace graft::graph
