#include "cypher/semantic/command_effects.h"

#include "cypher/parser/access_command.h"

namespace graft::cypher {
namespace {

// No switch here has a default, so that the compiler asks for the effects of a new command.
Effects effects_of_show(ShowKind kind) {
  switch (kind) {
    case ShowKind::kIndexes:
    case ShowKind::kGraphType:
    case ShowKind::kConstraints: return {Effect::kListsSchema};
    case ShowKind::kProcedures:
    case ShowKind::kFunctions:
    case ShowKind::kTransactions:
    case ShowKind::kTerminateTransactions:
    case ShowKind::kServers:
    case ShowKind::kSettings: return {Effect::kAsksMember};
    case ShowKind::kDatabases:
    case ShowKind::kAliases:
    case ShowKind::kDroppedDatabases:
    case ShowKind::kUsers:
    case ShowKind::kCurrentUser:
    case ShowKind::kRoles:
    case ShowKind::kRoleMembers:
    case ShowKind::kPrivileges:
    case ShowKind::kUserPrivileges: return {Effect::kReadsRecords};
  }
  return {Effect::kReadsGraph};
}

}  // namespace

Effects effects_of(const Command& command) {
  switch (command.kind) {
    case CommandKind::kCreateIndex:
    case CommandKind::kDropIndex:
    case CommandKind::kCreateConstraint:
    case CommandKind::kGraphType:
    case CommandKind::kDropConstraint: return {Effect::kReadsGraph, Effect::kWritesGraph, Effect::kChangesSchema};
    case CommandKind::kShow: return effects_of_show(command.as<ShowCommand>().show);
    case CommandKind::kDatabase: return {Effect::kChangesDatabases};
    case CommandKind::kAccess: {
      const bool own = command.as<AccessCommand>().verb == AccessVerb::kChangeOwnPassword;
      return {own ? Effect::kChangesOwnPassword : Effect::kChangesUsers};
    }
  }
  return {Effect::kReadsGraph};
}

}  // namespace graft::cypher
