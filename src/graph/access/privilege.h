#pragma once

// Neo4j 5 privileges: the actions granted or denied to a role, and their targets.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/codec.h"
#include "graph/value/ids.h"

namespace graft::graph {

// The numbers are stored in role records: never change them, only add.
enum class PrivilegeAction : uint8_t {
  // On a graph
  kTraverse = 1,
  kRead = 2,
  kMatch = 3,
  kCreateElement = 4,
  kDeleteElement = 5,
  kSetLabel = 6,
  kRemoveLabel = 7,
  kSetProperty = 8,
  kMerge = 9,
  kWrite = 10,
  kAllOnGraph = 11,
  // On a database
  kAccess = 32,
  kStart = 33,
  kStop = 34,
  kCreateIndex = 35,
  kDropIndex = 36,
  kShowIndex = 37,
  kIndexManagement = 38,
  kCreateConstraint = 39,
  kDropConstraint = 40,
  kShowConstraint = 41,
  kConstraintManagement = 42,
  kCreateLabel = 43,
  kCreateType = 44,
  kCreatePropertyKey = 45,
  kNameManagement = 46,
  kShowTransaction = 47,
  kTerminateTransaction = 48,
  kTransactionManagement = 49,
  kAllOnDatabase = 50,
  kReadHistory = 51,
  // On the DBMS
  kExecuteProcedure = 96,
  kExecuteBoostedProcedure = 97,
  kExecuteAdminProcedures = 98,
  kExecuteFunction = 99,
  kExecuteBoostedFunction = 100,
  kCreateUser = 101,
  kRenameUser = 102,
  kAlterUser = 103,
  kSetPasswords = 104,
  kSetUserStatus = 105,
  kSetUserHome = 106,
  kDropUser = 107,
  kShowUser = 108,
  kUserManagement = 109,
  kCreateRole = 110,
  kRenameRole = 111,
  kDropRole = 112,
  kAssignRole = 113,
  kRemoveRole = 114,
  kShowRole = 115,
  kRoleManagement = 116,
  kShowPrivilege = 117,
  kAssignPrivilege = 118,
  kRemovePrivilege = 119,
  kPrivilegeManagement = 120,
  kShowSettings = 121,
  kAllOnDbms = 122,
  kLoad = 123,
  // On the DBMS
  kCreateDatabase = 124,
  kDropDatabase = 125,
  kAlterDatabase = 126,
  kSetDatabaseAccess = 127,
  kDatabaseManagement = 128,
  kCreateAlias = 129,
  kDropAlias = 130,
  kAlterAlias = 131,
  kShowAlias = 132,
  kAliasManagement = 133,
  // On the DBMS
  kImpersonate = 134,
  kShowUserCredentials = 135,
};
inline constexpr uint8_t kFormatWithShowUserCredentials = 11;

// The limits of one role.
inline constexpr size_t kMaxPrivileges = 10'000, kMaxPrivilegeBytes = size_t{1} << 20;

enum class PrivilegeScope : uint8_t { kGraph, kDatabase, kDbms, kAllData };

// The qualifier that narrows an action.
enum class PrivilegeDetail : uint8_t {
  kNone,
  kElements,    // labels or types
  kProperties,  // property keys, and labels or types
  kLabels,      // SET LABEL a, b
  kUsers,       // whose transactions, or whom to impersonate
  kNames,       // patterns of procedures, functions or settings
};

struct PrivilegeInfo {
  PrivilegeAction action;
  PrivilegeScope scope;
  PrivilegeDetail detail;
  std::string_view name;  // in SHOW PRIVILEGES
  // In commands. "A|B": either word, the first one is shown; "A?": may be left out.
  std::string_view words;
};
std::span<const PrivilegeInfo> privilege_infos();
const PrivilegeInfo& info_of(PrivilegeAction action);
std::string words_of(const PrivilegeInfo& info);  // "INDEX MANAGEMENT"

// Whether a privilege for `wide` also covers `action`: WRITE for CREATE, USER MANAGEMENT for DROP USER.
bool covers(PrivilegeAction wide, PrivilegeAction action);

// One privilege of a role. Lists in commands make one for each item.
struct Privilege {
  bool deny = false;
  bool immutable = false;
  PrivilegeAction action = PrivilegeAction::kTraverse;
  EntityKind kind = EntityKind::kNode;  // of a graph action
  std::string database = "*";           // "*", "HOME" or a name; empty: the whole DBMS
  std::string element;                  // a label or type; empty: all
  std::string detail;                   // a property key, label, user or pattern; empty: all
  bool operator==(const Privilege&) const = default;
};

// Whether a name matches a pattern with * and ?, as in GRANT EXECUTE PROCEDURE db.index.*.
bool matches_pattern(std::string_view name, std::string_view pattern);

void encode_privilege(const Privilege& privilege, ByteWriter* out);
Privilege decode_privilege(ByteReader* in);

// "GRANT MATCH {*} ON GRAPH * NODE * TO `reader`", or the REVOKE that takes it back.
std::string command_text(const Privilege& privilege, std::string_view role, bool revoke);
// The columns `resource` and `segment` of SHOW PRIVILEGES.
std::string resource_text(const Privilege& privilege);
std::string segment_text(const Privilege& privilege);

}  // namespace graft::graph
