// CREATE, ALTER, RENAME and DROP USER and ROLE, GRANT, DENY and REVOKE, and the corresponding SHOW commands.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

using graph::EntityKind;
using graph::Privilege;
using graph::PrivilegeAction;
using graph::PrivilegeDetail;
using graph::PrivilegeInfo;
using graph::PrivilegeScope;

namespace {

std::string too_many_privileges() {
  return "A command can name at most " + std::to_string(kMaxPrivileges) + " privileges, of " +
         std::to_string(kMaxPrivilegeBytes >> 20) +
         " MiB in all, and each combination of its names is one; use * or fewer names";
}

}  // namespace

Command* Parser::access_command() {
  const size_t replace = is_word("CREATE") && is_word("OR", 1) && is_word("REPLACE", 2) ? 2 : 0;
  const bool user = is_word("USER", 1 + replace), role = is_word("ROLE", 1 + replace);
  const bool named = is_name(2 + replace) || token(2 + replace).kind == TokenKind::kParameter;
  if (is_word("CREATE") && user && named) return user_command(AccessVerb::kCreateUser);
  if (is_word("CREATE") && role && named) return role_command(AccessVerb::kCreateRole);
  if (is_word("ALTER")) {
    if (is_word("CURRENT", 1)) return change_own_password();
    return user_command(AccessVerb::kAlterUser);
  }
  if (is_word("RENAME")) return role ? role_command(AccessVerb::kRenameRole) : user_command(AccessVerb::kRenameUser);
  if (is_word("DROP") && user) return user_command(AccessVerb::kDropUser);
  if (is_word("DROP") && role) return role_command(AccessVerb::kDropRole);
  const bool revoke = is_word("REVOKE");
  if (!revoke && !is_word("GRANT") && !is_word("DENY")) return nullptr;
  // GRANT ROLE MANAGEMENT ON DBMS is a privilege.
  const bool roles = (role || is_word("ROLES", 1)) && !(is_word("MANAGEMENT", 2) && is_word("ON", 3));
  const bool deny = is_word("DENY");
  ++next_;
  return roles && !deny ? grant_roles(revoke) : privilege_command(deny, revoke);
}

// ---- names

Expr* Parser::name_expression(const char* what) {
  if (token().kind == TokenKind::kParameter) return atom();
  Expr* name = make(ExprKind::kLiteral, here());
  name->literal = graph::Value::string(expect_name(what));
  return name;
}

std::vector<Expr*> Parser::name_expressions(const char* what) {
  std::vector<Expr*> names;
  do {
    names.push_back(name_expression(what));
  } while (symbol(","));
  return names;
}

// ---- users and roles

AccessCommand* Parser::user_command(AccessVerb verb) {
  AccessCommand* out = arena_->make<AccessCommand>();
  out->verb = verb;
  ++next_;
  if (verb == AccessVerb::kCreateUser) out->replace = words("OR", "REPLACE");
  expect_word("USER");
  out->users.push_back(name_expression("a user"));
  out->tolerant = verb == AccessVerb::kCreateUser ? if_not_exists() : if_exists();
  if (out->replace && out->tolerant) fail("OR REPLACE and IF NOT EXISTS exclude each other", here());
  if (verb == AccessVerb::kRenameUser) {
    expect_word("TO");
    out->other = name_expression("a user");
  }
  if (verb == AccessVerb::kCreateUser || verb == AccessVerb::kAlterUser) user_settings(out);
  return out;
}

AccessCommand* Parser::role_command(AccessVerb verb) {
  AccessCommand* out = arena_->make<AccessCommand>();
  out->verb = verb;
  ++next_;
  if (verb == AccessVerb::kCreateRole) out->replace = words("OR", "REPLACE");
  expect_word("ROLE");
  out->roles.push_back(name_expression("a role"));
  out->tolerant = verb == AccessVerb::kCreateRole ? if_not_exists() : if_exists();
  if (out->replace && out->tolerant) fail("OR REPLACE and IF NOT EXISTS exclude each other", here());
  if (verb == AccessVerb::kRenameRole) {
    expect_word("TO");
    out->other = name_expression("a role");
  } else if (verb == AccessVerb::kCreateRole && word("AS")) {
    expect_word("COPY");
    expect_word("OF");
    out->other = name_expression("a role");
  }
  return out;
}

Expr* Parser::secret() {
  if (token().kind == TokenKind::kParameter) return atom();
  Expr* out = make(ExprKind::kLiteral, here());
  out->literal = graph::Value::string(expect_string("a password in quotes, or a parameter"));
  return out;
}

AccessCommand* Parser::change_own_password() {
  AccessCommand* out = arena_->make<AccessCommand>();
  out->verb = AccessVerb::kChangeOwnPassword;
  for (const char* w : {"ALTER", "CURRENT", "USER", "SET", "PASSWORD", "FROM"}) expect_word(w);
  out->old_password = secret();
  expect_word("TO");
  out->password = secret();
  return out;
}

void Parser::user_settings(AccessCommand* out) {
  const Position position = here();
  bool any = false;
  while (user_setting(out)) any = true;
  if (!any) unexpected();
  if (out->verb == AccessVerb::kCreateUser && out->password == nullptr)
    fail("A new user needs a password: SET PASSWORD '...'", position);
}

// One SET or REMOVE. False: none starts here.
bool Parser::user_setting(AccessCommand* out) {
  if (out->verb == AccessVerb::kAlterUser && word("REMOVE")) {
    expect_word("HOME");
    expect_word("DATABASE");
    out->home_database = text_literal("");
    return true;
  }
  if (!word("SET")) return false;
  if (word("STATUS")) {
    out->suspended = word("SUSPENDED");
    if (!*out->suspended) expect_word("ACTIVE");
  } else if (word("HOME")) {
    expect_word("DATABASE");
    out->home_database = database_name();
  } else if (word("AUTH")) {
    native_auth(out);
  } else {
    password_setting(out);
  }
  return true;
}

// After SET AUTH: [PROVIDER] 'native' { SET PASSWORD ... }
void Parser::native_auth(AccessCommand* out) {
  word("PROVIDER");
  const Position position = here();
  if (expect_string("'native'") != "native")
    fail("Graft stores only users of the provider 'native'. Users of a single sign-on need no CREATE USER", position);
  expect_symbol("{");
  do {
    expect_word("SET");
    password_setting(out);
  } while (!symbol("}"));
}

void Parser::password_setting(AccessCommand* out) {
  const bool is_hashed = word("ENCRYPTED");
  if (!is_hashed) word("PLAINTEXT");
  expect_word("PASSWORD");
  if (is_hashed || !is_word("CHANGE")) {
    if (out->password != nullptr) fail("The password is set twice", here());
    out->password = secret();
    out->is_hashed = is_hashed;
  }
  if (!word("CHANGE")) return;
  out->change_required = !word("NOT");
  expect_word("REQUIRED");
}

AccessCommand* Parser::grant_roles(bool revoke) {
  AccessCommand* out = arena_->make<AccessCommand>();
  out->verb = revoke ? AccessVerb::kRevokeRoles : AccessVerb::kGrantRoles;
  ++next_;
  out->roles = name_expressions("a role");
  expect_word(revoke ? "FROM" : "TO");
  if ((is_word("USER") || is_word("USERS")) && (is_name(1) || token(1).kind == TokenKind::kParameter)) ++next_;
  out->users = name_expressions("a user");
  return out;
}

// ---- privileges

size_t Parser::privilege_words(std::string_view words) const {
  size_t taken = 0;
  for (size_t at = 0; at < words.size();) {
    const size_t end = std::min(words.find(' ', at), words.size());
    std::string_view word = words.substr(at, end - at);
    at = end + 1;
    const bool optional = word.ends_with('?');
    if (optional) word.remove_suffix(1);
    const size_t bar = std::min(word.find('|'), word.size());
    const bool found =
        is_word(word.substr(0, bar), taken) || (bar < word.size() && is_word(word.substr(bar + 1), taken));
    if (found) ++taken;
    else if (!optional) return 0;
  }
  return taken;
}

const PrivilegeInfo* Parser::privilege_action() {
  const PrivilegeInfo* best = nullptr;
  size_t longest = 0;
  for (const PrivilegeInfo& info : graph::privilege_infos()) {
    if (const size_t taken = privilege_words(info.words); taken > longest) {
      longest = taken;
      best = &info;
    }
  }
  if (best == nullptr) {
    expected("a privilege");
    unexpected();
  }
  next_ += longest;
  return best;
}

// Empty: all.
std::vector<std::string> Parser::name_or_star_list(const char* what) {
  if (symbol("*")) return {""};
  std::vector<std::string> names;
  do {
    names.push_back(expect_name(what));
  } while (symbol(","));
  return names;
}

// db.index.*: everything up to the next comma or ON.
std::string Parser::name_pattern() {
  std::string out;
  while (is_name() || is_symbol("*") || is_symbol(".") || is_symbol("..")) {
    if (is_word("ON") && !out.empty() && out.back() != '.') break;
    const LexToken& t = tokens_[next_++];
    out += t.kind == TokenKind::kEscaped ? t.value : std::string(t.raw);
  }
  if (out.empty()) {
    expected("a name with * or without");
    unexpected();
  }
  return out == "*" ? "" : out;
}

std::vector<std::string> Parser::privilege_details(PrivilegeDetail detail) {
  std::vector<std::string> out = {""};
  switch (detail) {
    case PrivilegeDetail::kProperties:
      expect_symbol("{");
      out = name_or_star_list("a property key");
      expect_symbol("}");
      break;
    case PrivilegeDetail::kLabels: out = name_or_star_list("a label"); break;
    case PrivilegeDetail::kNames:
      out.clear();
      do {
        out.push_back(name_pattern());
      } while (symbol(","));
      break;
    default: break;
  }
  return out;
}

// Parses the scope after ON. ALL exists in every scope, so its action is known only here.
PrivilegeAction Parser::privilege_scope(const PrivilegeInfo& info, std::vector<Expr*>* databases) {
  const Position position = here();
  expect_word("ON");
  PrivilegeScope scope = PrivilegeScope::kDbms;
  if (words("ALL", "DATA")) {
    scope = PrivilegeScope::kAllData;
  } else if (!word("DBMS")) {
    const bool home = word("HOME");
    const bool graph = word("GRAPH") || word("GRAPHS");
    if (!graph && !word("DATABASE")) expect_word("DATABASES");
    scope = graph ? PrivilegeScope::kGraph : PrivilegeScope::kDatabase;
    if (home || symbol("*")) {
      *databases = {text_literal(home ? "HOME" : "*")};
    } else {
      *databases = {database_name()};
      while (symbol(",")) databases->push_back(database_name());
    }
  }
  const bool all = info.words.starts_with("ALL");
  if (all && scope == PrivilegeScope::kGraph) return PrivilegeAction::kAllOnGraph;
  if (all && scope == PrivilegeScope::kDatabase) return PrivilegeAction::kAllOnDatabase;
  if (all && scope == PrivilegeScope::kDbms) return PrivilegeAction::kAllOnDbms;
  if (scope != info.scope) {
    static constexpr const char* kScopes[] = {"GRAPH", "DATABASE", "DBMS", "ALL DATA"};
    fail(graph::words_of(info) + " is a privilege ON " + kScopes[static_cast<size_t>(info.scope)], position);
  }
  return info.action;
}

AccessCommand* Parser::privilege_command(bool deny, bool revoke) {
  AccessCommand* out = arena_->make<AccessCommand>();
  out->verb = revoke ? AccessVerb::kRevoke : AccessVerb::kGrant;
  const bool immutable = word("IMMUTABLE");
  if (revoke && word("GRANT")) out->revoke_denials = false;
  else if (revoke && word("DENY")) out->revoke_grants = false;
  const Position position = here();
  const PrivilegeInfo& info = *privilege_action();
  if (deny && info.action == PrivilegeAction::kMerge)
    fail("MERGE cannot be denied: deny CREATE or SET PROPERTY", position);
  std::vector<std::string> details = privilege_details(info.detail);
  std::vector<Expr*> user_parameters;  // one for each detail
  if (info.detail == PrivilegeDetail::kUsers && symbol("(")) {
    if (!symbol("*")) {
      details.clear();
      for (Expr* user : name_expressions("a user")) {
        const bool is_literal = user->kind == ExprKind::kLiteral;
        details.emplace_back(is_literal ? user->literal.as_string() : "");
        user_parameters.push_back(is_literal ? nullptr : user);
      }
    }
    expect_symbol(")");
  }
  user_parameters.resize(details.size());
  std::vector<Expr*> databases = {nullptr};
  std::vector<std::string> elements = {""};
  Privilege privilege{.deny = deny, .immutable = immutable};
  privilege.database.clear();  // `databases` names it, if there is one
  privilege.action = privilege_scope(info, &databases);
  std::vector<EntityKind> kinds = {EntityKind::kNode};
  if (info.detail == PrivilegeDetail::kElements || info.detail == PrivilegeDetail::kProperties) {
    const bool nodes = word("NODE") || word("NODES");
    const bool relationships = !nodes && (word("RELATIONSHIP") || word("RELATIONSHIPS"));
    const bool both = !nodes && !relationships && (word("ELEMENT") || word("ELEMENTS"));
    if (!nodes) kinds.push_back(EntityKind::kRelationship);
    if (relationships) kinds = {EntityKind::kRelationship};
    if (nodes || relationships || both) {
      elements = name_or_star_list("a label or relationship type");
      if (symbol("(")) {
        expect_symbol("*");
        expect_symbol(")");
      }
    }
  } else if (privilege.action == PrivilegeAction::kWrite || privilege.action == PrivilegeAction::kAllOnGraph) {
    kinds.push_back(EntityKind::kRelationship);
  }
  size_t bytes = 0;
  for (Expr* database : databases) {
    for (EntityKind kind : kinds) {
      for (const std::string& element : elements) {
        for (size_t i = 0; i < details.size(); ++i) {
          const std::string& detail = details[i];
          bytes += element.size() + detail.size();
          if (out->privileges.size() == kMaxPrivileges || bytes > kMaxPrivilegeBytes)
            fail(too_many_privileges(), position);
          out->databases.push_back(database);
          out->users.push_back(user_parameters[i]);
          privilege.kind = kind;
          privilege.element = element;
          privilege.detail = detail;
          out->privileges.push_back(privilege);
        }
      }
    }
  }
  expect_word(revoke ? "FROM" : "TO");
  out->roles = name_expressions("a role");
  return out;
}

// ---- SHOW

bool Parser::show_access(ShowCommand* out) {
  const auto is_either = [&](std::string_view one, std::string_view many, size_t ahead) {
    return is_word(one, ahead) || is_word(many, ahead);
  };
  if (words("CURRENT", "USER")) {
    out->show = ShowKind::kCurrentUser;
    return true;
  }
  const size_t skip = is_word("ALL") || is_word("POPULATED") ? 1 : 0;
  const bool roles = is_either("ROLE", "ROLES", skip);
  out->of_users = skip == 0 && is_either("USER", "USERS", 0) && !is_word("DEFINED", 1);
  if (!roles && !out->of_users && !is_either("PRIVILEGE", "PRIVILEGES", skip)) return false;
  if (is_word("POPULATED")) out->filter = "POPULATED";
  next_ += skip;
  if (roles || out->of_users) {
    ++next_;
    const bool ends = is_word("YIELD") || is_word("WHERE") || is_symbol(";") || token().kind == TokenKind::kEnd;
    if (ends || is_word("WITH") || (is_word("AS") && is_either("COMMAND", "COMMANDS", 1))) {
      show_users_or_roles(out);
      return true;
    }
    if (!is_either("PRIVILEGE", "PRIVILEGES", 0)) out->names = name_expressions(roles ? "a role" : "a user");
  }
  if (!word("PRIVILEGE")) expect_word("PRIVILEGES");
  out->show = out->of_users ? ShowKind::kUserPrivileges : ShowKind::kPrivileges;
  if (!word("AS")) return true;
  out->as_revoke = word("REVOKE");
  if (!word("COMMAND")) expect_word("COMMANDS");
  out->as_commands = true;
  return true;
}

// After SHOW USERS or SHOW ROLES.
void Parser::show_users_or_roles(ShowCommand* out) {
  out->show = out->of_users ? ShowKind::kUsers : ShowKind::kRoles;
  if (out->of_users) {
    out->with_auth = words("WITH", "AUTH");
  } else if (word("WITH")) {
    if (!word("USER")) expect_word("USERS");
    out->show = ShowKind::kRoleMembers;
  }
  if (!word("AS")) return;
  needs_cypher25("AS COMMANDS");
  if (!word("COMMAND")) expect_word("COMMANDS");
  out->as_commands = true;
}

}  // namespace graft::cypher
