// CREATE USER, GRANT and the like. They return no rows.

#include <absl/strings/ascii.h>

#include "cypher/access/access_editor.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/functions/registry.h"
#include "cypher/parser/access_command.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {
namespace {

// Whether the pattern names only functions of Cypher itself, which everybody may call.
bool names_only_built_in_functions(const ProcedureRegistry& registry, const std::string& pattern) {
  if (pattern.empty() || pattern.front() == '*') return false;  // it may name a function that a database stores
  bool names_some = false;
  for (const FunctionInfo* function : registry.functions()) {
    if (!graph::matches_pattern(absl::AsciiStrToLower(function->name), absl::AsciiStrToLower(pattern))) continue;
    if (!function->built_in) return false;
    names_some = true;
  }
  return names_some && !graph::matches_pattern("custom.", absl::AsciiStrToLower(pattern));
}

using graph::Value;

// Neo4j's default. TuGraph's procedures take shorter ones.
constexpr size_t kShortestPassword = 8;
// Each of thousands of privileges holds a copy of the name, so it is checked first.
constexpr size_t kLongestDatabaseName = 64;

class AccessCommandOperator final : public Operator {
 public:
  AccessCommandOperator(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), command_(plan.as<PlanSchemaCommand>().command->as<AccessCommand>()) {}

 private:
  void start() override { done_ = false; }

  Batch* next() override {
    if (done_) return nullptr;
    done_ = true;
    change_access(context(), [this] { run(AccessEditor(context())); });
    return nullptr;
  }

  Value text_value(const Expr* e) {
    Value value = compile_expression(e)->eval(argument_frame());
    if (value.type() != graph::ValueType::kString) throw_type("String", value);
    return value;
  }
  std::string text(const Expr* e) { return std::string(text_value(e).as_string()); }
  std::string text_or_nothing(const Expr* e) { return e == nullptr ? std::string() : text(e); }

  // A parameter names one database, and never stands for all of them or for the home.
  std::string database(const Expr* e) {
    std::string name = text(e);
    const bool special = name.empty() || name == "*" || name == "HOME";
    if ((special && e->kind != ExprKind::kLiteral) || name.size() > kLongestDatabaseName)
      throw_error(ErrorCode::kDatabaseNotFound,
                  "Database '" + name.substr(0, kLongestDatabaseName) + "' does not exist.");
    return name;
  }

  // Likewise, a parameter names one user. `bytes` adds up the names, of which each privilege holds a copy.
  std::string privilege_user(const Expr* parameter, size_t* bytes) {
    std::string name = text(parameter);
    if (name.empty() || name == "*")
      throw_error(ErrorCode::kArgument, "A parameter has to name one user. For all users, write (*) in the command.");
    *bytes += name.size();
    if (*bytes > kMaxPrivilegeBytes) {
      throw_error(ErrorCode::kArgument, "The users' names in a command can have at most " +
                                            std::to_string(kMaxPrivilegeBytes >> 20) + " MiB in all; use fewer names.");
    }
    return name;
  }

  std::vector<graph::Privilege> named_privileges() {
    std::vector<graph::Privilege> privileges = command_.privileges;
    size_t user_bytes = 0;
    for (size_t i = 0; i < privileges.size(); ++i) {
      if (command_.databases[i] != nullptr) privileges[i].database = database(command_.databases[i]);
      if (command_.users[i] != nullptr) privileges[i].detail = privilege_user(command_.users[i], &user_bytes);
    }
    return privileges;
  }

  std::string_view new_password() {
    password_ = text_value(command_.password);
    const std::string_view password = password_.as_string();
    if (password.size() < kShortestPassword) {
      throw_error(ErrorCode::kArgument,
                  "A password must be at least " + std::to_string(kShortestPassword) + " characters.");
    }
    return password;
  }

  AccessEditor::UserSettings settings() {
    AccessEditor::UserSettings out{{}, command_.change_required, command_.suspended, {}, command_.is_hashed};
    if (command_.home_database != nullptr) out.home_database = database(command_.home_database);
    if (command_.password != nullptr) out.password = new_password();
    return out;
  }

  void run(AccessEditor editor) {
    using IfThere = AccessEditor::IfThere;
    const IfThere if_there = command_.replace ? IfThere::kReplace : command_.tolerant ? IfThere::kKeep : IfThere::kFail;
    const auto user = [&] { return text(command_.users.front()); };
    const auto role = [&] { return text(command_.roles.front()); };
    switch (command_.verb) {
      case AccessVerb::kCreateUser: return editor.create_user(user(), settings(), if_there);
      case AccessVerb::kAlterUser: return editor.alter_user(user(), settings(), command_.tolerant);
      case AccessVerb::kChangeOwnPassword:
        return editor.change_own_password(text_value(command_.old_password).as_string(), new_password());
      case AccessVerb::kRenameUser: return editor.rename_user(user(), text(command_.other), command_.tolerant);
      case AccessVerb::kDropUser: return editor.drop_user(user(), command_.tolerant);
      case AccessVerb::kCreateRole: return editor.create_role(role(), text_or_nothing(command_.other), if_there);
      case AccessVerb::kRenameRole: return editor.rename_role(role(), text(command_.other), command_.tolerant);
      case AccessVerb::kDropRole: return editor.drop_role(role(), command_.tolerant);
      default: return run_grant(editor);
    }
  }

  void run_grant(AccessEditor& editor) {
    const std::vector<graph::Privilege> privileges = named_privileges();
    for (const graph::Privilege& privilege : privileges) {
      if (command_.verb != AccessVerb::kGrant || !privilege.deny ||
          privilege.action != graph::PrivilegeAction::kExecuteFunction)
        continue;
      context().tick();
      if (names_only_built_in_functions(*context().options().procedures, privilege.detail))
        throw_error(ErrorCode::kArgument, "Everybody may call Cypher's own functions. Deny READ on the data instead.");
    }
    for (const Expr* name : command_.roles) {
      const std::string role = text(name);
      if (command_.verb == AccessVerb::kGrant) {
        editor.grant(privileges, role);
      } else if (command_.verb == AccessVerb::kRevoke) {
        editor.revoke(privileges, role, command_.revoke_grants, command_.revoke_denials);
      } else {
        for (const Expr* user : command_.users) {
          command_.verb == AccessVerb::kGrantRoles ? editor.grant_role(role, text(user))
                                                   : editor.revoke_role(role, text(user));
        }
      }
    }
  }

  const AccessCommand& command_;
  bool done_ = true;
  Value password_;  // the client's own text, which the server wipes: no copies
};

}  // namespace

OperatorPtr make_access_command(Executor& executor, const PlanNode& plan) {
  return std::make_unique<AccessCommandOperator>(executor, plan);
}

}  // namespace graft::cypher
