#pragma once

// A transaction's undo log, used for rollback and for deriving the commit's history record. Most encoded records take
// about ten bytes. The encoding is private to the process.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "graph/history/chunked_bytes.h"
#include "graph/history/event.h"

namespace graft::graph {

struct UndoRecord {
  enum class Kind : uint8_t {
    kLabelToken,
    kTypeToken,
    kKeyToken,
    kCreatedNode,
    kDeletedNode,
    kCreatedRelationship,
    kDeletedRelationship,
    kProperty,
    kLabels,
    kCreatedIndex,
    kDroppedIndex,
    kIndexEntry,
    kIndexProgress,
    kStagedPart,
    kForgottenParts,
    kCopiedGraph,   // `id` is the root of the copy
    kTrimHistory,   // token: a HistoryRequest. Takes effect at the commit
    kEraseHistory,  // id: the last txId to erase. Takes effect at the commit
    kHoldHistory,   // id, start, end and token: the fields of a HistoryHold. Takes effect at the commit
    // The following kinds carry an object (UndoLog::object_of), indexed by `id`.
    kCatalog,  // the catalog before its first edit, for the history
    kCatalogEdit,
    kSortedBuild,
    kDropAll,
    kExchangedGraph,
    kAddedReceipt,
    kDroppedReceipt,
    kSystemRecord,
  };
  Kind kind = Kind::kProperty;
  EntityKind entity = EntityKind::kNode;
  uint32_t token = 0;  // depending on `kind`: a token, property key, type, label set or index id
  uint64_t id = 0, start = 0, end = 0;
  std::string_view encoded_value;  // empty: null

  Value old_value() const;
  std::optional<EntityRef> changed_entity() const;
};

class UndoLog {
 public:
  using Position = ChunkedBytes::Position;

  void push(const UndoRecord& record, const Value& old_value = {});
  void push(UndoRecord::Kind kind, std::shared_ptr<const void> object);
  Position end() const { return bytes_.end(); }
  bool has_catalog() const { return has_catalog_; }  // a record of the kind kCatalog, of which there is at most one

  // Reads the record at *at and advances *at. Returns false at the end. The record is valid until the log changes.
  bool next(Position* at, UndoRecord* record) const;
  template <class T>
  std::shared_ptr<const T> object_of(const UndoRecord& record) const {
    return std::static_pointer_cast<const T>(objects_[record.id]);
  }

  // Visits and removes the records from `position` on, newest first. `visit` must not push records.
  void pop_to(Position position, absl::FunctionRef<void(const UndoRecord&)> visit);
  void clear();

  void spill_to(env::ScratchMemory* scratch) { bytes_.spill_to(scratch); }
  uint64_t heap_bytes() const { return bytes_.heap_bytes(); }

 private:
  ChunkedBytes bytes_;
  std::vector<std::shared_ptr<const void>> objects_;
  bool has_catalog_ = false;
  std::string encoded_;  // a reusable buffer for push()
};

}  // namespace graft::graph
