#include "graph/access/privilege.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/check.h"
#include "graph/value/cypher_text.h"

namespace graft::graph {
namespace {

using enum PrivilegeAction;
using Scope = PrivilegeScope;
using Detail = PrivilegeDetail;

constexpr auto kInfos = std::to_array<PrivilegeInfo>({
    {kTraverse, Scope::kGraph, Detail::kElements, "traverse", "TRAVERSE"},
    {kRead, Scope::kGraph, Detail::kProperties, "read", "READ"},
    {kMatch, Scope::kGraph, Detail::kProperties, "match", "MATCH"},
    {kCreateElement, Scope::kGraph, Detail::kElements, "create_element", "CREATE"},
    {kDeleteElement, Scope::kGraph, Detail::kElements, "delete_element", "DELETE"},
    {kSetLabel, Scope::kGraph, Detail::kLabels, "set_label", "SET LABEL|LABELS"},
    {kRemoveLabel, Scope::kGraph, Detail::kLabels, "remove_label", "REMOVE LABEL|LABELS"},
    {kSetProperty, Scope::kGraph, Detail::kProperties, "set_property", "SET PROPERTY|PROPERTIES"},
    {kMerge, Scope::kGraph, Detail::kProperties, "merge", "MERGE"},
    {kWrite, Scope::kGraph, Detail::kNone, "write", "WRITE"},
    {kAllOnGraph, Scope::kGraph, Detail::kNone, "graph_actions", "ALL GRAPH? PRIVILEGES?"},

    {kAccess, Scope::kDatabase, Detail::kNone, "access", "ACCESS"},
    {kStart, Scope::kDatabase, Detail::kNone, "start_database", "START"},
    {kStop, Scope::kDatabase, Detail::kNone, "stop_database", "STOP"},
    {kCreateIndex, Scope::kDatabase, Detail::kNone, "create_index", "CREATE INDEX|INDEXES"},
    {kDropIndex, Scope::kDatabase, Detail::kNone, "drop_index", "DROP INDEX|INDEXES"},
    {kShowIndex, Scope::kDatabase, Detail::kNone, "show_index", "SHOW INDEX|INDEXES"},
    {kIndexManagement, Scope::kDatabase, Detail::kNone, "index", "INDEX|INDEXES MANAGEMENT?"},
    {kCreateConstraint, Scope::kDatabase, Detail::kNone, "create_constraint", "CREATE CONSTRAINT|CONSTRAINTS"},
    {kDropConstraint, Scope::kDatabase, Detail::kNone, "drop_constraint", "DROP CONSTRAINT|CONSTRAINTS"},
    {kShowConstraint, Scope::kDatabase, Detail::kNone, "show_constraint", "SHOW CONSTRAINT|CONSTRAINTS"},
    {kConstraintManagement, Scope::kDatabase, Detail::kNone, "constraint", "CONSTRAINT|CONSTRAINTS MANAGEMENT?"},
    {kCreateLabel, Scope::kDatabase, Detail::kNone, "create_label", "CREATE NEW NODE? LABEL|LABELS"},
    {kCreateType, Scope::kDatabase, Detail::kNone, "create_reltype", "CREATE NEW RELATIONSHIP? TYPE|TYPES"},
    {kCreatePropertyKey, Scope::kDatabase, Detail::kNone, "create_propertykey", "CREATE NEW PROPERTY? NAME|NAMES"},
    {kNameManagement, Scope::kDatabase, Detail::kNone, "token", "NAME MANAGEMENT?"},
    {kShowTransaction, Scope::kDatabase, Detail::kUsers, "show_transaction", "SHOW TRANSACTION|TRANSACTIONS"},
    {kTerminateTransaction, Scope::kDatabase, Detail::kUsers, "terminate_transaction",
     "TERMINATE TRANSACTION|TRANSACTIONS"},
    {kTransactionManagement, Scope::kDatabase, Detail::kUsers, "transaction_management", "TRANSACTION MANAGEMENT?"},
    {kReadHistory, Scope::kDatabase, Detail::kNone, "read_history", "READ HISTORY"},
    {kAllOnDatabase, Scope::kDatabase, Detail::kNone, "database_actions", "ALL DATABASE? PRIVILEGES?"},

    {kExecuteProcedure, Scope::kDbms, Detail::kNames, "execute", "EXECUTE PROCEDURE|PROCEDURES"},
    {kExecuteBoostedProcedure, Scope::kDbms, Detail::kNames, "execute_boosted", "EXECUTE BOOSTED PROCEDURE|PROCEDURES"},
    {kExecuteAdminProcedures, Scope::kDbms, Detail::kNone, "execute_admin",
     "EXECUTE ADMIN|ADMINISTRATOR PROCEDURES|PROCEDURE"},
    {kExecuteFunction, Scope::kDbms, Detail::kNames, "execute", "EXECUTE USER? DEFINED? FUNCTION|FUNCTIONS"},
    {kExecuteBoostedFunction, Scope::kDbms, Detail::kNames, "execute_boosted",
     "EXECUTE BOOSTED USER? DEFINED? FUNCTION|FUNCTIONS"},
    {kCreateUser, Scope::kDbms, Detail::kNone, "create_user", "CREATE USER"},
    {kRenameUser, Scope::kDbms, Detail::kNone, "rename_user", "RENAME USER"},
    {kAlterUser, Scope::kDbms, Detail::kNone, "alter_user", "ALTER USER"},
    {kSetPasswords, Scope::kDbms, Detail::kNone, "set_passwords", "SET PASSWORD|PASSWORDS"},
    {kSetUserStatus, Scope::kDbms, Detail::kNone, "set_user_status", "SET USER STATUS"},
    {kSetUserHome, Scope::kDbms, Detail::kNone, "set_user_home_database", "SET USER HOME DATABASE"},
    {kDropUser, Scope::kDbms, Detail::kNone, "drop_user", "DROP USER"},
    {kShowUser, Scope::kDbms, Detail::kNone, "show_user", "SHOW USER|USERS"},
    {kShowUserCredentials, Scope::kDbms, Detail::kNone, "show_user_credentials", "SHOW USER CREDENTIALS|CREDENTIAL"},
    {kUserManagement, Scope::kDbms, Detail::kNone, "user_management", "USER MANAGEMENT"},
    {kCreateRole, Scope::kDbms, Detail::kNone, "create_role", "CREATE ROLE"},
    {kRenameRole, Scope::kDbms, Detail::kNone, "rename_role", "RENAME ROLE"},
    {kDropRole, Scope::kDbms, Detail::kNone, "drop_role", "DROP ROLE"},
    {kAssignRole, Scope::kDbms, Detail::kNone, "assign_role", "ASSIGN ROLE"},
    {kRemoveRole, Scope::kDbms, Detail::kNone, "remove_role", "REMOVE ROLE"},
    {kShowRole, Scope::kDbms, Detail::kNone, "show_role", "SHOW ROLE|ROLES"},
    {kRoleManagement, Scope::kDbms, Detail::kNone, "role_management", "ROLE MANAGEMENT"},
    {kShowPrivilege, Scope::kDbms, Detail::kNone, "show_privilege", "SHOW PRIVILEGE|PRIVILEGES"},
    {kAssignPrivilege, Scope::kDbms, Detail::kNone, "assign_privilege", "ASSIGN PRIVILEGE|PRIVILEGES"},
    {kRemovePrivilege, Scope::kDbms, Detail::kNone, "remove_privilege", "REMOVE PRIVILEGE|PRIVILEGES"},
    {kPrivilegeManagement, Scope::kDbms, Detail::kNone, "privilege_management", "PRIVILEGE MANAGEMENT"},
    {kShowSettings, Scope::kDbms, Detail::kNames, "show_settings", "SHOW SETTING|SETTINGS"},
    {kCreateDatabase, Scope::kDbms, Detail::kNone, "create_database", "CREATE DATABASE"},
    {kDropDatabase, Scope::kDbms, Detail::kNone, "drop_database", "DROP DATABASE"},
    {kAlterDatabase, Scope::kDbms, Detail::kNone, "alter_database", "ALTER DATABASE"},
    {kSetDatabaseAccess, Scope::kDbms, Detail::kNone, "set_database_access", "SET DATABASE ACCESS"},
    {kDatabaseManagement, Scope::kDbms, Detail::kNone, "database_management", "DATABASE MANAGEMENT"},
    {kCreateAlias, Scope::kDbms, Detail::kNone, "create_alias", "CREATE ALIAS"},
    {kDropAlias, Scope::kDbms, Detail::kNone, "drop_alias", "DROP ALIAS"},
    {kAlterAlias, Scope::kDbms, Detail::kNone, "alter_alias", "ALTER ALIAS"},
    {kShowAlias, Scope::kDbms, Detail::kNone, "show_alias", "SHOW ALIAS"},
    {kAliasManagement, Scope::kDbms, Detail::kNone, "alias_management", "ALIAS MANAGEMENT"},
    {kImpersonate, Scope::kDbms, Detail::kUsers, "impersonate", "IMPERSONATE"},
    {kAllOnDbms, Scope::kDbms, Detail::kNone, "dbms_actions", "ALL DBMS? PRIVILEGES?"},
    {kLoad, Scope::kAllData, Detail::kNone, "load", "LOAD"},
});

bool is_between(PrivilegeAction action, PrivilegeAction first, PrivilegeAction last) {
  return action >= first && action <= last;
}

std::string or_all(std::string_view name) { return name.empty() ? "*" : quoted_name(name); }

// "GRAPH `default` NODE *" and the like.
std::string target_text(const Privilege& privilege) {
  const PrivilegeInfo& info = info_of(privilege.action);
  if (info.scope == Scope::kDbms) return "DBMS";
  if (info.scope == Scope::kAllData) return "ALL DATA";
  const std::string_view what = info.scope == Scope::kGraph ? "GRAPH" : "DATABASE";
  std::string out = privilege.database == "HOME" ? fmt::format("HOME {}", what)
                    : privilege.database == "*"  ? fmt::format("{} *", what)
                                                 : fmt::format("{} {}", what, quoted_name(privilege.database));
  if (info.detail == Detail::kElements || info.detail == Detail::kProperties) {
    out += privilege.kind == EntityKind::kNode ? " NODE " : " RELATIONSHIP ";
    out += or_all(privilege.element);
  }
  return out;
}

}  // namespace

std::span<const PrivilegeInfo> privilege_infos() { return kInfos; }

const PrivilegeInfo& info_of(PrivilegeAction action) {
  const auto* found =
      std::find_if(kInfos.begin(), kInfos.end(), [&](const auto& info) { return info.action == action; });
  GRAFT_CHECK(found != kInfos.end());
  return *found;
}

std::string words_of(const PrivilegeInfo& info) {
  std::string out;
  for (size_t at = 0; at < info.words.size();) {
    const size_t end = std::min(info.words.find(' ', at), info.words.size());
    std::string_view word = info.words.substr(at, end - at);
    word = word.substr(0, word.find_first_of("|?"));
    out += (out.empty() ? "" : " ") + std::string(word);
    at = end + 1;
  }
  return out;
}

bool covers(PrivilegeAction wide, PrivilegeAction action) {
  if (wide == action) return true;
  switch (wide) {
    case kMatch: return action == kTraverse || action == kRead;
    case kMerge: return is_between(action, kTraverse, kCreateElement) || action == kSetProperty;
    case kWrite: return is_between(action, kCreateElement, kSetProperty);
    case kAllOnGraph: return is_between(action, kTraverse, kWrite);
    case kIndexManagement: return is_between(action, kCreateIndex, kShowIndex);
    case kConstraintManagement: return is_between(action, kCreateConstraint, kShowConstraint);
    case kNameManagement: return is_between(action, kCreateLabel, kCreatePropertyKey);
    case kTransactionManagement: return action == kShowTransaction || action == kTerminateTransaction;
    case kAllOnDatabase:
      return action == kAccess || action == kReadHistory || is_between(action, kCreateIndex, kNameManagement);
    case kAlterUser: return is_between(action, kSetPasswords, kSetUserHome);
    case kUserManagement: return is_between(action, kCreateUser, kShowUser) || action == kShowUserCredentials;
    case kRoleManagement: return is_between(action, kCreateRole, kShowRole);
    case kPrivilegeManagement: return is_between(action, kShowPrivilege, kRemovePrivilege);
    case kAlterDatabase: return action == kSetDatabaseAccess;
    case kDatabaseManagement: return is_between(action, kCreateDatabase, kSetDatabaseAccess);
    case kAliasManagement: return is_between(action, kCreateAlias, kShowAlias);
    case kAllOnDbms:
      return is_between(action, kExecuteProcedure, kShowSettings) ||
             is_between(action, kCreateDatabase, kShowUserCredentials);
    default: return false;
  }
}

bool matches_pattern(std::string_view name, std::string_view pattern) {
  size_t n = 0, p = 0, star = std::string_view::npos, retry = 0;
  while (n < name.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      retry = n;
    } else if (p < pattern.size() && (pattern[p] == '?' || pattern[p] == name[n])) {
      ++p;
      ++n;
    } else if (star != std::string_view::npos) {
      p = star + 1;
      n = ++retry;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

void encode_privilege(const Privilege& privilege, ByteWriter* out) {
  out->u8(static_cast<uint8_t>((privilege.deny ? 1 : 0) | (privilege.immutable ? 2 : 0) |
                               (privilege.kind == EntityKind::kRelationship ? 4 : 0)));
  out->u8(static_cast<uint8_t>(privilege.action));
  out->bytes(privilege.database);
  out->bytes(privilege.element);
  out->bytes(privilege.detail);
}

Privilege decode_privilege(ByteReader* in) {
  Privilege privilege;
  const uint8_t flags = in->u8(), action = in->u8();
  privilege.deny = (flags & 1) != 0;
  privilege.immutable = (flags & 2) != 0;
  privilege.kind = (flags & 4) != 0 ? EntityKind::kRelationship : EntityKind::kNode;
  privilege.action = static_cast<PrivilegeAction>(action);
  privilege.database = in->bytes();
  privilege.element = in->bytes();
  privilege.detail = in->bytes();
  const bool known = std::any_of(kInfos.begin(), kInfos.end(),
                                 [&](const PrivilegeInfo& info) { return info.action == privilege.action; });
  if (!known) in->fail();
  return privilege;
}

std::string command_text(const Privilege& privilege, std::string_view role, bool revoke) {
  const PrivilegeInfo& info = info_of(privilege.action);
  std::string out = revoke ? "REVOKE " : "";
  if (revoke && privilege.immutable) out += "IMMUTABLE ";
  out += privilege.deny ? "DENY " : "GRANT ";
  if (!revoke && privilege.immutable) out += "IMMUTABLE ";
  out += words_of(info);
  switch (info.detail) {
    case Detail::kProperties:
      out += " {" + (privilege.detail.empty() ? "*" : quoted_name(privilege.detail)) + "}";
      break;
    case Detail::kLabels: out += " " + or_all(privilege.detail); break;
    case Detail::kUsers: out += " (" + or_all(privilege.detail) + ")"; break;
    case Detail::kNames: out += " " + (privilege.detail.empty() ? "*" : privilege.detail); break;
    default: break;
  }
  return fmt::format("{} ON {} {} {}", out, target_text(privilege), revoke ? "FROM" : "TO", quoted_name(role));
}

std::string resource_text(const Privilege& privilege) {
  const PrivilegeInfo& info = info_of(privilege.action);
  if (info.scope == Scope::kAllData) return "file";
  if (info.scope != Scope::kGraph) return "database";
  if (info.detail == Detail::kProperties)
    return privilege.detail.empty() ? "all_properties" : fmt::format("property({})", privilege.detail);
  if (info.detail == Detail::kLabels)
    return privilege.detail.empty() ? "all_labels" : fmt::format("label({})", privilege.detail);
  return "graph";
}

std::string segment_text(const Privilege& privilege) {
  const PrivilegeInfo& info = info_of(privilege.action);
  const auto in_brackets = [](std::string_view what, const std::string& name) {
    return fmt::format("{}({})", what, name.empty() ? "*" : name);
  };
  if (info.scope == Scope::kAllData) return "ALL DATA";
  if (info.scope == Scope::kGraph)
    return in_brackets(privilege.kind == EntityKind::kNode ? "NODE" : "RELATIONSHIP", privilege.element);
  if (info.detail == Detail::kUsers) return in_brackets("USER", privilege.detail);
  if (info.detail != Detail::kNames) return "database";
  if (privilege.action == kShowSettings) return in_brackets("SETTING", privilege.detail);
  const bool function = privilege.action == kExecuteFunction || privilege.action == kExecuteBoostedFunction;
  return in_brackets(function ? "FUNCTION" : "PROCEDURE", privilege.detail);
}

}  // namespace graft::graph
