#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "graph/value/ids.h"
#include "graph/value/value.h"

namespace graft::graph {

// kInnerKey and kItems hold parts of their property: see graph/search/computed_keys.h.
enum class IndexKind : uint8_t { kRange, kText, kPoint, kLookup, kFulltext, kVector, kInnerKey, kItems };
enum class IndexState : uint8_t { kPopulating, kOnline, kFailed };

struct IndexDefinition {
  IndexId id = kNoToken;
  std::string name;
  IndexKind kind = IndexKind::kRange;
  EntityKind entity = EntityKind::kNode;
  std::vector<uint32_t> labels_or_types;  // exactly one, except for full text
  std::vector<PropertyKeyId> keys;
  bool unique = false;
  IndexState state = IndexState::kOnline;
  std::string failure;  // the reason, when kFailed
  std::string options;  // encoded map
};

// The numbers are stored.
enum class ConstraintKind : uint8_t {
  kUnique,
  kKey,
  kExists,
  kPropertyType,
  kImpliedLabel,  // the node also has the label tokens[0]
  kSourceLabel,   // the relationship's start node has the label tokens[0]
  kTargetLabel,   // the same for its end node
  kClosed,        // the entity has no properties but `keys`, and the `shared_keys` of its other labels
  kCondition,     // `condition` holds for the entity's `keys`
  kDegree,        // the node has `min` to `max` relationships of the types `tokens` in `direction`
  kUniquePair,    // no other relationship of the type joins the same nodes; kBoth: in either direction
  kAcyclic,       // the relationships of the types `tokens` form no cycle. label_or_type is the first of those types
};

// What the kinds from kImpliedLabel on require, as ConstraintKind describes.
struct RuleShape {
  std::vector<uint32_t> tokens;
  Direction direction = Direction::kOutgoing;
  uint64_t min = 0, max = UINT64_MAX;
  std::string variable, condition;                             // Cypher as it was written, and its name for the entity
  std::vector<std::pair<LabelId, PropertyKeyId>> shared_keys;  // sorted
  // All closed rules of a graph type have the same shared keys, so only one rule stores them, and each has their hash.
  // 0: the rule stores its own. SchemaLookup::shared_keys finds them in both cases.
  uint64_t shared_keys_hash = 0;
  bool operator==(const RuleShape&) const = default;
};

// The rules that one statement adds to a large graph share one verdict (GraphMutations::replace_constraints).
struct SharedProof {
  std::string id;                     // the name of their SchemaTask, which stays after the verdict; empty: none
  std::string final_name;             // set while a replaced rule has the name that this rule is going to get
  std::vector<std::string> replaced;  // the rules that a success drops; only one of the new rules lists them
  bool operator==(const SharedProof&) const = default;
};

struct ConstraintDefinition {
  std::string name;
  ConstraintKind kind = ConstraintKind::kUnique;
  EntityKind entity = EntityKind::kNode;
  uint32_t label_or_type = kNoToken;
  std::vector<PropertyKeyId> keys;
  std::string property_type;         // kPropertyType: as written, normalised
  IndexId backing_index = kNoToken;  // for kUnique and kKey
  bool validating = false;           // new writes must comply; existing data is still being checked
  bool dependent = false;            // part of an element type of the graph type, and changed only with that
  RuleShape shape{};
  SharedProof proof{};
};

// TuGraph's typed schema for one label or type (db.createVertexLabel, db.createEdgeLabel): BOOL, INT8 ... INT64, FLOAT,
// DOUBLE, DATE, DATETIME, STRING, BLOB, POINT ...
struct SchemaField {
  std::string name;
  std::string type;  // upper case
  bool optional = false;
  bool operator==(const SchemaField&) const = default;
};
struct LabelSchema {
  EntityKind entity = EntityKind::kNode;
  uint32_t label_or_type = kNoToken;
  std::string primary;                                          // nodes
  std::vector<std::pair<std::string, std::string>> end_labels;  // relationships: allowed (start, end); empty: any
  std::vector<SchemaField> fields;
  bool validating = false;  // as in ConstraintDefinition
};

// Work left over by a schema change on a large amount of data, done in slices (replication/commit/schema_builder.h).
struct SchemaTask {
  enum class Kind : uint8_t { kBuildIndex, kCheckConstraint, kCheckSchema };
  Kind kind = Kind::kBuildIndex;
  IndexId index = kNoToken;               // kBuildIndex
  std::string constraint;                 // kCheckConstraint; kBuildIndex: the constraint that the index is for, if any
  EntityKind entity = EntityKind::kNode;  // for kCheckSchema
  uint32_t label_or_type = kNoToken;
  bool may_be_dropped = false;  // kBuildIndex: a dropped index counts as done
  DatabaseNo database = 0;      // set by those who pass a task to the replication layer
  // Set if the waiter has not started the task (GraphMutations::join_build).
  struct Joined {
    ErrorCode code = ErrorCode::kInternal;
    std::string refusal;  // if not empty, the waiter gets this error once the task has succeeded
    ErrorDetail detail{};
    bool operator==(const Joined&) const = default;
  };
  std::optional<Joined> joined = std::nullopt;
  bool is_prechecked = false;  // see GraphMutations::precheck_new_rules
  bool operator==(const SchemaTask&) const = default;
};

// The order of a catalog's definitions: indexes by id, constraints by name, and schemas by their label or type.
struct CatalogOrder {
  using is_transparent = void;
  using SchemaKey = std::pair<EntityKind, uint32_t>;
  static IndexId key(const IndexDefinition& index) { return index.id; }
  static IndexId key(IndexId id) { return id; }
  static std::string_view key(const ConstraintDefinition& constraint) { return constraint.name; }
  static std::string_view key(std::string_view name) { return name; }
  static SchemaKey key(const LabelSchema& schema) { return {schema.entity, schema.label_or_type}; }
  static SchemaKey key(SchemaKey token) { return token; }
  bool operator()(const auto& a, const auto& b) const { return key(a) < key(b); }
};

// A transaction changes its catalog in place. A reference to a definition stays valid even if the transaction removes
// that definition, but an iterator does not.
template <class T>
using Definitions = std::set<T, CatalogOrder>;

// Names, indexes, constraints and schemas of one version. Immutable; shared between versions until one changes it.
class Catalog {
 public:
  virtual ~Catalog() = default;
  virtual uint64_t version() const = 0;  // the plan cache's key: differs after every change, except one of jobs
  virtual std::optional<LabelId> label(std::string_view name) const = 0;
  virtual std::optional<TypeId> type(std::string_view name) const = 0;
  virtual std::optional<PropertyKeyId> property_key(std::string_view name) const = 0;
  virtual const std::string& label_name(LabelId id) const = 0;  // empty for an unknown id
  virtual const std::string& type_name(TypeId id) const = 0;
  virtual const std::string& property_key_name(PropertyKeyId id) const = 0;
  virtual std::vector<std::string> labels() const = 0;  // sorted
  virtual std::vector<std::string> types() const = 0;
  virtual std::vector<std::string> property_keys() const = 0;
  virtual const Definitions<IndexDefinition>& indexes() const = 0;
  virtual const Definitions<ConstraintDefinition>& constraints() const = 0;
  virtual const LabelSchema* schema(EntityKind entity, uint32_t label_or_type) const = 0;
  // Parts of indexes(), in its order. Their cost does not depend on how many others there are.
  virtual const IndexDefinition* index(std::string_view name) const = 0;
  virtual std::vector<const IndexDefinition*> indexes_of_kind(IndexKind kind) const = 0;
  virtual std::vector<const IndexDefinition*> indexes_on(EntityKind entity,
                                                         const std::vector<uint32_t>& labels_or_types) const = 0;
};

// Catalog::indexes_on, by the names of labels or types.
std::vector<const IndexDefinition*> indexes_on(const Catalog& catalog, EntityKind entity,
                                               const std::vector<std::string>& labels_or_types);

// The names of the index's labels or types, without those that the catalog hides.
std::vector<std::string> labels_of(const IndexDefinition& index, const Catalog& catalog);

// All unfinished tasks, in a fixed order. Here and below, the catalog must be neither restricted nor recorded.
std::vector<SchemaTask> schema_tasks(const Catalog& catalog);
// kFailed: the index failed, or the constraint or schema was removed.
enum class TaskState : uint8_t { kUnderWay, kDone, kFailed };
TaskState task_state(const Catalog& catalog, const SchemaTask& task, std::string* failure);

}  // namespace graft::graph
