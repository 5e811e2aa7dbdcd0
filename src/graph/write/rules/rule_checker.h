#pragma once

// Checks constraints and typed schemas, apart from uniqueness, which belongs to the indexes.
//
// A rule is a condition on each entity of a label or type. A change only leaves a Note, and the commit checks its final
// state wherever a rule's input has changed. Everything that a check reads joins the read set, so two transactions that
// break a rule only together conflict. The same checks prove a new rule over existing data (rule_proof.cc).

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/memory/memory_pool.h"
#include "graph/write/rules/cycle_search.h"
#include "graph/write/writer.h"

namespace graft::graph {

class RuleChecker {
 public:
  struct Note {
    enum class Kind : uint8_t {
      kCreated,
      kDeletedNode,
      kProperty,  // token: the key
      kGainedLabel,
      kLostLabel,
      kLostOutgoing,  // the node has lost a relationship of the type `token`
      kLostIncoming,
    };
    uint64_t id = kNoId;
    uint32_t token = kNoToken;
    Kind kind = Kind::kCreated;
    EntityKind entity = EntityKind::kNode;
  };
  enum class Scope : uint8_t { kOwnProperties, kAllButCycles, kAll };

  // All of these belong to the transaction. The checks see everything, and errors quote no value that `restricted`
  // hides. Conditions and searches fail with kTimeout beyond max_cost, and searches are charged to `memory`.
  RuleChecker(GraphWriter& writer, const std::shared_ptr<ReadSet>& reads, const std::optional<GraphView>& restricted,
              const ReplayCost& max_cost, env::MemoryShare& memory)
      : writer_(writer), reads_(reads), restricted_(restricted), max_cost_(max_cost), memory_(memory) {}

  // ---- Types and TuGraph's ends are checked at once, before the change is made.
  Status check_value(EntityKind kind, uint64_t id, PropertyKeyId key, Value* value);  // may convert the value
  Status check_values_for_label(NodeId id, LabelId label);
  Status check_schema_ends(TypeId type, NodeId start, NodeId end);

  // ---- At the commit: begin(), check() for each note, and finish(), without a change in between.
  void begin(Scope scope);
  Status check(const Note& note);
  Status finish();

  // ---- Existing data: see GraphTransaction::check_existing.
  Result<uint64_t> prove(const SchemaTask& task, uint64_t from, uint64_t max_entities);

 private:
  using Rule = ConstraintDefinition;
  struct NewPaths {  // what the new relationships of a kAcyclic rule lead to, and come from
    const Rule* rule;
    std::unique_ptr<CycleSearch> forwards, backwards;
  };
  struct Proof {
    std::vector<std::pair<std::string, uint32_t>> scans;  // still to do, from the back: a rule, and a label or type
    uint64_t next = 0;                                    // in the current scan
    std::unique_ptr<CycleSearch> search;
  };

  const CatalogData& catalog() const { return writer_.catalog(); }
  const GraphView& graph();
  bool entity_exists(EntityKind kind, uint64_t id) const;
  std::span<const uint32_t> read_tokens(EntityKind kind, uint64_t id);
  bool has_label(NodeId id, LabelId label);
  uint64_t read_degree(NodeId id, Direction direction, std::span<const TypeId> types);
  bool may_quote(EntityKind kind, uint64_t id, PropertyKeyId key) const;

  // Which rules a note concerns (rule_checker.cc).
  Status check_created(EntityKind kind, uint64_t id);
  Status check_rules_of(EntityKind kind, uint64_t id, uint32_t token);
  Status check_property(EntityKind kind, uint64_t id, PropertyKeyId key);
  Status check_lost_label(NodeId id, std::optional<LabelId> label);
  Status check_degree_at(const Rule& rule, NodeId id, Direction direction);
  void note_possible_cycle(const Rule& rule, const RelationshipRecord& record);
  Status search(const NewPaths& paths);

  // One rule on one entity (rule_checks.cc).
  Status check_rule(const Rule& rule, uint64_t id);
  Status check_present(EntityKind kind, uint64_t id, uint32_t token, PropertyKeyId key);
  Status check_stored_type(const Rule& rule, uint64_t id);
  Status check_implied_label(const Rule& rule, NodeId id);
  Status check_end_label(const Rule& rule, RelationshipId id);
  Status check_closed(const Rule& rule, uint64_t id);
  Status check_declared(const Rule& rule, uint64_t id, PropertyKeyId key);
  Status check_condition(const Rule& rule, uint64_t id);
  Status check_degree(const Rule& rule, NodeId id);
  Status check_pair(const Rule& rule, RelationshipId id);
  Error violation(const Rule& rule, uint64_t id, std::string_view finding) const;
  Error cycle_error(const Rule& rule, const std::vector<NodeId>& cycle) const;

  // rule_proof.cc
  Status check_schema_on(const LabelSchema& schema, uint64_t id);
  Status begin_proof(const std::string& name);
  Status continue_scan(const Rule& rule, uint32_t token, uint64_t* budget);  // deducts the entities that it checks

  GraphWriter& writer_;
  const std::shared_ptr<ReadSet>& reads_;
  const std::optional<GraphView>& restricted_;
  const ReplayCost& max_cost_;
  env::MemoryShare& memory_;
  std::unique_ptr<GraphView> graph_;  // made at the first use; records no reads
  Scope scope_ = Scope::kAll;
  std::vector<NewPaths> new_paths_;
  Proof proof_;
};

}  // namespace graft::graph
