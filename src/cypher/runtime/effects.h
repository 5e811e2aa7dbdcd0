#pragma once

// What a statement may do. Clauses, commands, procedures and functions declare their effects, and analysis unites
// those of all parts, however deeply they are nested. Every check that depends on the kind of statement asks this set,
// so a statement is exempt from a check only if all its parts are.

#include <cstdint>
#include <initializer_list>

namespace graft::cypher {

enum class Effect : uint8_t {
  // On the statement's database.
  kReadsGraph,   // anything of it: entities, names, schema, history, projections
  kListsSchema,  // nothing but its indexes and constraints
  kWritesGraph,
  kChangesSchema,
  kErasesHistory,

  // On the server, whatever the database.
  kAsksMember,    // this member's own state: transactions, settings, plans, health. Needs no current version
  kReadsRecords,  // users, roles, databases
  kChangesOwnPassword,
  kChangesUsers,      // or roles, privileges, allowed hosts
  kChangesDatabases,  // or aliases
  kChangesMembers,    // or the leader, or the format
  kTransfersPages,    // of any database, for lgraph_backup; the procedure checks the rights itself
  kBeginsBackup,

  // What the server has to provide.
  kFollowsChanges,  // reads a change stream, so its version must be linearizable
  kSearchesText,    // in the full-text index that the procedure's first argument names
  kLoadsFiles,
  kCommitsBatches,  // CALL { } IN TRANSACTIONS
};

class Effects {
 public:
  constexpr Effects() = default;
  constexpr Effects(std::initializer_list<Effect> effects) {
    for (const Effect effect : effects) bits_ |= bit(effect);
  }

  constexpr void add(Effects more) { bits_ |= more.bits_; }
  constexpr bool has(Effect effect) const { return (bits_ & bit(effect)) != 0; }
  constexpr bool has_any(Effects these) const { return (bits_ & these.bits_) != 0; }
  // At least one of these, and no other.
  constexpr bool only(Effects these) const { return bits_ != 0 && (bits_ & ~these.bits_) == 0; }

  // False: it is about the server alone. It then sees an empty graph, and runs in any database, even in a stopped one.
  // A statement without any effect, such as RETURN 1, belongs to its database.
  constexpr bool needs_graph() const {
    using enum Effect;
    return has_any({kReadsGraph, kListsSchema, kWritesGraph, kChangesSchema, kErasesHistory}) ||
           !(changes_records() || has_any({kAsksMember, kReadsRecords, kTransfersPages}));
  }
  // `system` lists its empty schema, and runs nothing else that needs a graph.
  constexpr bool runs_on_system() const { return !needs_graph() || only({Effect::kListsSchema, Effect::kAsksMember}); }
  constexpr bool changes_users() const { return has_any({Effect::kChangesOwnPassword, Effect::kChangesUsers}); }
  // Such a change is audited, and no procedure may hide it in a text.
  constexpr bool changes_records() const {
    return changes_users() || has_any({Effect::kChangesDatabases, Effect::kChangesMembers, Effect::kErasesHistory});
  }

 private:
  static constexpr uint32_t bit(Effect effect) { return uint32_t{1} << static_cast<unsigned>(effect); }
  uint32_t bits_ = 0;
};

}  // namespace graft::cypher
