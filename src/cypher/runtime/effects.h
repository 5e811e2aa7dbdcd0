#pragma once

// The effects that a statement may have. Clauses, commands, procedures and functions declare their effects, and
// semantic analysis takes the union over all parts, however deeply nested. Every check that depends on the kind of
// statement uses this set, so a statement is exempt from a check only if all its parts are.

#include <cstdint>
#include <initializer_list>

namespace graft::cypher {

enum class Effect : uint8_t {
  // Effects on the statement's database.
  kReadsGraph,   // reads any of: entities, names, schema, history, projections
  kListsSchema,  // reads only the definitions of indexes and constraints
  kWritesGraph,
  kChangesSchema,
  kErasesHistory,

  // Effects on the server, independent of the database.
  kAsksMember,    // this member's own state: transactions, settings, plans, health. Needs no current version
  kReadsRecords,  // users, roles, databases
  kChangesOwnPassword,
  kChangesUsers,      // changes users, roles, privileges or allowed hosts
  kChangesDatabases,  // changes databases or aliases
  kChangesMembers,    // changes the members, the leader or the format
  kTransfersPages,    // transfers any database's pages for lgraph_backup; the procedure checks privileges itself
  kBeginsBackup,

  // Features that need support from the server.
  kFollowsChanges,  // reads a change stream, so its version must be linearizable
  kSearchesText,    // in the full-text index that the procedure's first argument names
  kLoadsFiles,
  kWritesFiles,
  kCommitsBatches,  // CALL { } IN TRANSACTIONS
  kHasParts,        // may read other graphs: see GraphPart
  kFreesSpace,      // the procedure only drops stored data: see only_frees_space()
};

class Effects {
 public:
  constexpr Effects() = default;
  constexpr Effects(std::initializer_list<Effect> effects) {
    for (const Effect effect : effects) bits_ |= bit(effect);
  }

  constexpr void add(Effects more) { bits_ |= more.bits_; }
  constexpr bool empty() const { return bits_ == 0; }
  constexpr bool has(Effect effect) const { return (bits_ & bit(effect)) != 0; }
  constexpr bool has_any(Effects these) const { return (bits_ & these.bits_) != 0; }
  // Whether this set is a non-empty subset of `these`.
  constexpr bool only(Effects these) const { return bits_ != 0 && (bits_ & ~these.bits_) == 0; }

  // Whether the statement reads or changes anything that a composite database lacks.
  constexpr bool uses_graph() const {
    return has_any({Effect::kReadsGraph, Effect::kWritesGraph, Effect::kChangesSchema, Effect::kErasesHistory});
  }
  // False if the statement is only about the server. Such a statement sees an empty graph, and runs in any database,
  // even a stopped one. A statement without effects, such as RETURN 1, counts as needing the graph.
  constexpr bool needs_graph() const {
    using enum Effect;
    return uses_graph() || has_any({kListsSchema, kHasParts}) ||
           !(changes_records() || has_any({kAsksMember, kReadsRecords, kTransfersPages}));
  }
  // In the `system` database, the only graph access allowed is listing the (empty) schema.
  constexpr bool runs_on_system() const { return !needs_graph() || only({Effect::kListsSchema, Effect::kAsksMember}); }
  constexpr bool changes_users() const { return has_any({Effect::kChangesOwnPassword, Effect::kChangesUsers}); }
  // These changes are audited, and are forbidden in statements that a procedure runs from a string.
  constexpr bool changes_records() const {
    return changes_users() || has_any({Effect::kChangesDatabases, Effect::kChangesMembers, Effect::kErasesHistory});
  }
  // If false, the statement reads one fixed state of the graph from its start to its end. Its plan may then cache
  // subqueries and reorder clauses, and has no barriers.
  constexpr bool writes() const {
    return changes_records() || has_any({Effect::kWritesGraph, Effect::kChangesSchema, Effect::kCommitsBatches});
  }

 private:
  static constexpr uint32_t bit(Effect effect) { return uint32_t{1} << static_cast<unsigned>(effect); }
  uint32_t bits_ = 0;
};

}  // namespace graft::cypher
