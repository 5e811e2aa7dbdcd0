#pragma once

// Changes users, roles and privileges in a statement's transaction, for commands and for TuGraph's procedures. Checks
// that the caller may do it. Throws QueryError with Neo4j's codes and texts.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "graph/access/access_records.h"
#include "graph/access/access_rights.h"

namespace graft::cypher {

// kForbidden unless the statement's user may do this.
void require_privilege(const QueryContext& context, graph::PrivilegeAction action, std::string_view command);
[[noreturn]] void refuse_command(std::string_view command);

// Runs `change`, a whole command or procedure call. Throws if it has removed the last administrator: an active user who
// may assign and remove privileges, and so can restore all others.
void change_access(QueryContext& context, const std::function<void()>& change);

class AccessEditor {
 public:
  explicit AccessEditor(QueryContext& context) : context_(context) {}

  // The settings that a command changes; the others keep their values.
  struct UserSettings {
    std::optional<std::string_view> password;  // the client's own text, which is wiped: no copies
    std::optional<bool> change_required, suspended;
    std::optional<std::string> home_database;  // empty: the default one
    bool is_hashed = false;                    // `password` is a hash, as SHOW USERS AS COMMANDS gives it
  };
  enum class IfThere : uint8_t { kFail, kKeep, kReplace };

  void create_user(const std::string& name, const UserSettings& settings, IfThere if_there = IfThere::kFail);
  void alter_user(const std::string& name, const UserSettings& settings, bool if_exists = false);
  void change_own_password(std::string_view present, std::string_view wanted);
  void rename_user(const std::string& name, const std::string& to, bool if_exists);
  void drop_user(const std::string& name, bool if_exists = false);

  // copied: the role whose privileges it gets; empty: none.
  void create_role(const std::string& name, const std::string& copied = {}, IfThere if_there = IfThere::kFail);
  void rename_role(const std::string& name, const std::string& to, bool if_exists);
  void drop_role(const std::string& name, bool if_exists = false);
  void grant_role(const std::string& role, const std::string& user);
  void revoke_role(const std::string& role, const std::string& user);

  // privileges: those of one command; at least one, and all alike in `deny` and `immutable`.
  void grant(const std::vector<graph::Privilege>& privileges, const std::string& role);  // or deny
  void revoke(const std::vector<graph::Privilege>& privileges, const std::string& role, bool grants, bool denials);

  // For fields that commands do not set: descriptions, disabled roles. The record must exist.
  void put_user(const std::string& name, const graph::UserRecord& user);
  void put_role(const std::string& name, const graph::RoleRecord& role);

 private:
  const graph::GraphView& view() const { return context_.view(); }
  const std::string& caller() const { return context_.options().procedure_context.user; }
  void require(graph::PrivilegeAction action, std::string_view command) const {
    context_.check();  // every edit starts here, and a command can make many
    require_privilege(context_, action, command);
  }
  void apply(const UserSettings& settings, graph::UserRecord* user);
  void refuse_immutable(const graph::Privilege& privilege) const;
  // In the users. An empty `by` removes the role there.
  void replace_role(const std::string& role, const std::string& by);
  // Replaces the denials that UNDROP would give to the role `to` by those of `from`, or by none if `from` is empty.
  void copy_kept_denials(const std::string& from, const std::string& to);
  void erase_role(const std::string& name);

  QueryContext& context_;
};

}  // namespace graft::cypher
