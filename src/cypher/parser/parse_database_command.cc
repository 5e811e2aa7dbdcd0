// CREATE, DROP, ALTER, START, STOP, UNDROP and PURGE DATABASE, the commands for aliases, and USE.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

Command* Parser::database_command() {
  const size_t replace = is_word("CREATE") && is_word("OR", 1) && is_word("REPLACE", 2) ? 2 : 0;
  const bool alias = is_word("ALIAS", 1 + replace);
  const size_t composite = (is_word("CREATE") || is_word("DROP")) && is_word("COMPOSITE", 1 + replace) ? 1 : 0;
  if ((!alias && !is_word("DATABASE", 1 + replace + composite)) || is_symbol("=", 2)) return nullptr;
  DatabaseVerb verb = DatabaseVerb::kCreate;
  if (is_word("CREATE")) verb = alias ? DatabaseVerb::kCreateAlias : DatabaseVerb::kCreate;
  else if (is_word("DROP")) verb = alias ? DatabaseVerb::kDropAlias : DatabaseVerb::kDrop;
  else if (is_word("ALTER")) verb = alias ? DatabaseVerb::kAlterAlias : DatabaseVerb::kAlter;
  else if (is_word("START") && !alias) verb = DatabaseVerb::kStart;
  else if (is_word("STOP") && !alias) verb = DatabaseVerb::kStop;
  else if (is_word("UNDROP") && !alias) verb = DatabaseVerb::kUndrop;
  else if (is_word("PURGE") && !alias) verb = DatabaseVerb::kPurge;
  else return nullptr;
  DatabaseCommand* out = arena_->make<DatabaseCommand>();
  out->verb = verb;
  out->replace = replace != 0;
  const bool creates = is_word("CREATE");
  out->composite = composite != 0;
  next_ += 2 + replace + composite;
  out->name = database_name();
  if (verb != DatabaseVerb::kStart && verb != DatabaseVerb::kStop && verb != DatabaseVerb::kUndrop)
    out->tolerant = creates ? if_not_exists() : if_exists();
  if (out->replace && out->tolerant) fail("OR REPLACE and IF NOT EXISTS exclude each other", here());
  alias ? alias_clauses(out) : database_clauses(out);
  return out;
}

std::string Parser::dotted_database_name() {
  std::string name = expect_name("a database");
  while (symbol(".")) name += "." + expect_name("a database");
  if (is_symbol("-")) fail("A name with '-' needs backticks, as in `my-database`", here());
  return name;
}

Expr* Parser::text_literal(std::string_view text) {
  Expr* literal = make(ExprKind::kLiteral, here());
  literal->literal = graph::Value::string(text);
  return literal;
}

Expr* Parser::database_name() {
  return token().kind == TokenKind::kParameter ? atom() : text_literal(dotted_database_name());
}

void Parser::alias_clauses(DatabaseCommand* out) {
  const bool alters = out->verb == DatabaseVerb::kAlterAlias;
  expect_word(alters ? "SET" : "FOR");
  expect_word("DATABASE");
  if (out->verb == DatabaseVerb::kDropAlias) return;
  if (alters && word("PROPERTIES")) out->properties = atom();
  if (!alters || word("TARGET")) out->target = database_name();
  if (is_word("AT")) {
    fail(
        "Remote aliases are not supported: a statement reads all its graphs at one moment, which only the databases "
        "of one cluster have in common",
        here());
  }
  if (out->properties == nullptr && word("PROPERTIES")) out->properties = atom();
  if (out->target == nullptr && out->properties == nullptr) unexpected();
}

void Parser::refuse_topology() {
  if (is_word("TOPOLOGY")) fail("TOPOLOGY is not supported: every member holds every database", here());
}

void Parser::database_clauses(DatabaseCommand* out) {
  if (out->verb == DatabaseVerb::kCreate) {
    out->from_template = !out->composite && word("FROM");
    if (out->from_template || (!out->composite && word("AS"))) {
      expect_word(out->from_template ? "TEMPLATE" : "COPY");
      if (!out->from_template) expect_word("OF");
      UsedDatabase& source = out->source.emplace();
      source.is_parameter = token().kind == TokenKind::kParameter;
      source.name = source.is_parameter ? tokens_[next_++].value : dotted_database_name();
      at_moment(&source);
    }
    if (is_word("DEFAULT", 1)) word("SET");
    default_language_clause(out);
    refuse_topology();
    out->options = options();
  } else if (out->verb == DatabaseVerb::kAlter) {
    if (!database_setting(out)) unexpected();
    while (database_setting(out)) {
    }
  } else if (out->verb == DatabaseVerb::kDrop) {
    out->cascade = !word("RESTRICT") && word("CASCADE");
    if (out->cascade && !word("ALIAS")) expect_word("ALIASES");
    if (is_word("DUMP")) fail("DUMP DATA is not supported: make a backup before dropping the database", here());
    out->destroy = word("DESTROY");
    if (out->destroy) expect_word("DATA");
  } else if (out->verb == DatabaseVerb::kUndrop || out->verb == DatabaseVerb::kPurge) {
    if (word("ID")) {
      const bool is_atom = token().kind == TokenKind::kParameter || token().kind == TokenKind::kString;
      out->id = is_atom ? atom() : text_literal(std::to_string(expect_unsigned("an id from SHOW DROPPED DATABASES")));
    }
    if (out->verb == DatabaseVerb::kUndrop && word("AS")) out->target = database_name();
  }
  if (word("NOWAIT") || !word("WAIT")) return;
  constexpr uint64_t kDefaultWaitSeconds = 300;
  const bool limited = token().kind == TokenKind::kInteger;
  out->wait_seconds = limited ? expect_unsigned("a number of seconds") : kDefaultWaitSeconds;
  if (limited && !word("SECONDS") && !word("SECOND")) word("SEC");
}

// DEFAULT LANGUAGE sets the option defaultLanguage. Returns false if the clause does not start here.
bool Parser::default_language_clause(DatabaseCommand* out) {
  if (!word("DEFAULT")) return false;
  expect_word("LANGUAGE");
  expect_word("CYPHER");
  const Position position = here();
  const uint64_t version = expect_unsigned("5 or 25");
  if (version != 5 && version != 25) fail("The default language must be CYPHER 5 or CYPHER 25", position);
  out->changed_options.emplace_back("defaultLanguage", text_literal("CYPHER " + std::to_string(version)));
  return true;
}

// Parses one SET or REMOVE. Returns false if neither starts here.
bool Parser::database_setting(DatabaseCommand* out) {
  if (word("REMOVE")) {
    expect_word("OPTION");
    out->changed_options.emplace_back(expect_name("an option"), nullptr);
    return true;
  }
  if (!word("SET")) return false;
  refuse_topology();
  if (default_language_clause(out)) return true;
  if (word("OPTION")) {
    std::string key = expect_name("an option");
    out->changed_options.emplace_back(std::move(key), expression());
    return true;
  }
  expect_word("ACCESS");
  expect_word("READ");
  out->read_only = word("ONLY");
  if (out->read_only == false) expect_word("WRITE");
  return true;
}

bool Parser::show_aliases(ShowCommand* out) {
  if (!word("ALIASES") && !word("ALIAS")) return false;
  out->show = ShowKind::kAliases;
  if (!is_word("FOR") || is_word("FOR", 1)) out->names.push_back(database_name());
  expect_word("FOR");
  if (!word("DATABASES")) expect_word("DATABASE");
  return true;
}

// The moment cannot be a general expression, because the server needs its value before running the statement.
void Parser::at_moment(UsedDatabase* out) {
  if (!word("AT")) return;
  const bool wrapped = (is_word("DATETIME") || is_word("DURATION")) && is_symbol("(", 1);
  if (wrapped) next_ += 2;
  out->moment_is_parameter = token().kind == TokenKind::kParameter;
  const char* wanted = "a txId, a parameter, or a datetime or negative duration in quotes such as '-PT10M'";
  const Position position = here();
  if (out->moment_is_parameter) out->moment = tokens_[next_++].value;
  else if (token().kind == TokenKind::kInteger) out->moment = std::to_string(expect_unsigned(wanted));
  else out->moment = expect_string(wanted);
  if (out->moment.empty()) fail("The moment after AT is empty", position);
  if (wrapped) expect_symbol(")");
}

// After USE.
UseClause* Parser::use_clause() {
  auto* use = arena_->make<UseClause>();
  const size_t first = next_;
  UsedDatabase& used = use->graph;
  used.offset = here().offset;
  if (is_word("GRAPH") && is_name(1)) ++next_;
  if (is_word("GRAPH") && is_symbol(".", 1) && is_symbol("(", 3)) {
    next_ += 2;
    graph_reference(use);
  } else {
    used.name = dotted_database_name();
  }
  at_moment(&used);
  used.leading = first == first_clause_token_ + 1;
  use->reference = text_since(first);
  used_databases_.push_back(used);
  return use;
}

// After `graph.`: byName(...) or byElementId(...).
void Parser::graph_reference(UseClause* use) {
  const bool by_id = word("BYELEMENTID");
  if (!by_id) expect_word("BYNAME");
  expect_symbol("(");
  UsedDatabase& used = use->graph;
  const TokenKind kind = token().kind;
  used.is_computed = by_id || (kind != TokenKind::kParameter && kind != TokenKind::kString) || !is_symbol(")", 1);
  if (used.is_computed) {
    use->name = expression();
  } else {
    used.is_parameter = kind == TokenKind::kParameter;
    used.name = tokens_[next_++].value;
  }
  if (by_id) {
    use->name = make(ExprKind::kFunction, use->name->position, {use->name});
    use->name->name = "db.nameFromElementId";
  }
  expect_symbol(")");
}

// A leading USE belongs to the statement, not to its first clause: a command or a standalone CALL may follow. The
// server cannot compute a name before it chooses the database, so such a USE begins a part instead.
Command* Parser::command_after_use() {
  first_clause_token_ = next_;
  used_databases_.clear();
  if (!word("USE") || !use_clause()->graph.is_computed) return command();
  next_ = first_clause_token_;
  used_databases_.clear();
  return nullptr;
}

}  // namespace graft::cypher
