#pragma once

// The syntax tree of a statement. The parser creates it, and semantic analysis fills in the fields marked "resolved".
// From then on it is immutable, and threads share it. Each planning rewrites a copy of its own for the executor, so a
// new pointer field needs an entry in copy_tree.cc. All nodes are owned by an Arena.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cypher/parser/downcast.h"
#include "cypher/parser/plan_link.h"
#include "cypher/parser/position.h"
#include "graph/catalog/catalog.h"
#include "graph/value/ids.h"
#include "graph/value/value.h"
#include "graph/value/vector.h"

namespace graft::cypher {

// A column of the row. Every variable of every scope has one of its own, including anonymous parts of patterns and the
// local variables of comprehensions.
using Slot = int32_t;
inline constexpr Slot kNoSlot = -1;

enum class SlotKind : uint8_t { kValue, kNode, kRelationship, kRelationshipList, kNodeList, kPath };
struct SlotInfo {
  std::string name;  // as users see it; anonymous parts have a generated one
  SlotKind kind = SlotKind::kValue;
  bool anonymous = false;
};

// A label, relationship type or property key by name. id: its number, valid as long as the plan, since cached plans are
// keyed by catalog version. kNoToken: it did not exist when the statement was planned. The operator looks it up again,
// as the statement itself may create it.
struct Token {
  std::string name;
  uint32_t id = graph::kNoToken;
};

struct PlanNode;      // plan/plan.h
struct FunctionInfo;  // functions/registry.h
struct GraphPart;
struct PathPattern;
struct Query;
struct ShowCommand;
struct Expr;

// ---- Labels and types ---------------------------------------------------------------------------------------------

// :A&(B|!C), :%, :$(expression). The same form serves relationship types.
enum class LabelExprKind : uint8_t { kName, kAnd, kOr, kNot, kWildcard, kDynamicAll, kDynamicAny };
struct LabelExpr {
  LabelExprKind kind = LabelExprKind::kName;
  Position position;
  std::string name;                  // kName
  std::vector<LabelExpr*> children;  // kAnd, kOr: two or more; kNot: one
  Expr* dynamic = nullptr;           // kDynamicAll, kDynamicAny: its value is a string or a list of strings
  bool colon_conjunction = false;    // kAnd written as :A:B (not allowed to mix with &, |, !)
  bool legacy_bar = false;           // kOr written as :A|:B
};

// ---- Types (IS :: T, property type constraints) -------------------------------------------------------------------

enum class TypeKind : uint8_t {
  kNothing,
  kNull,
  kBoolean,
  kString,
  kInteger,
  kFloat,
  kDate,
  kLocalTime,
  kZonedTime,
  kLocalDateTime,
  kZonedDateTime,
  kDuration,
  kPoint,
  kUuid,
  kVector,
  kNode,
  kRelationship,
  kMap,
  kList,
  kPath,
  kPropertyValue,
  kAny,
  kUnion,
};
struct TypeExpr {
  TypeKind kind = TypeKind::kAny;
  bool not_null = false;
  std::vector<TypeExpr*> members;                    // kList: the element type; kUnion: the alternatives
  std::optional<graph::CoordinateType> coordinates;  // kVector; none: any
  uint32_t dimension = 0;                            // kVector; 0: any
};
std::string to_text(const TypeExpr& type);  // normalised: "LIST<STRING NOT NULL>", "INTEGER | FLOAT"

// ---- Expressions --------------------------------------------------------------------------------------------------

enum class ExprKind : uint8_t {
  // Leaves
  kLiteral,    // literal
  kParameter,  // name
  kVariable,   // name; resolved: slot
  kCountStar,  // count(*): an aggregation
  // Access: children[0] is the subject
  kProperty,   // name = key: of a node, relationship, map, temporal, point
  kIndex,      // subject[children[1]]: list element, map entry, dynamic property
  kSlice,      // subject[children[1]..children[2]]; either may be null
  kHasLabels,  // subject:labels (labels) on a node or relationship
  // Constructors
  kList,           // children
  kMap,            // names[i]: children[i]
  kMapProjection,  // children[0] {names[i]: children[i]}; all_properties for .*  (.key and variable selectors are
                   // resolved to entries)
  // Operators
  kAnd,
  kOr,  // two or more children
  kXor,
  kNot,
  kEqual,
  kNotEqual,
  kLess,
  kLessEqual,
  kGreater,
  kGreaterEqual,
  kAdd,
  kSubtract,
  kMultiply,
  kDivide,
  kModulo,
  kPower,
  kConcat /* || */,
  kNegate,
  kPlus,  // unary
  kIn,
  kStartsWith,
  kEndsWith,
  kContains,
  kRegexMatch,
  kIsNull,
  kIsNotNull,
  kIsTyped,
  kIsNotTyped,  // children[0] IS [NOT] :: type
  kIsNormalized,
  kIsNotNormalized,  // children[0], name: NFC, NFD, NFKC or NFKD
  // Calls
  kFunction,  // name (with namespace, as written), children, distinct; resolved: function. Also aggregations.
  // Conditional: simple (has_subject): children[0] is the subject. Then when/then pairs; then the default if
  // has_default.
  kCase,
  // Local variable (name, slot) over a list. children in this order:
  kListComprehension,  // list, predicate or null, projection or null
  kAll,
  kAny,
  kNone,
  kSingle,  // list, predicate (never null)
  kReduce,  // accumulator (name, slot), variable (name2, slot2); children: initial value, list, expression.
            // allReduce() has its predicate as a fourth
  // {name IN list ...}, or {name: name2 IN map ...} with slot2. children: list or map, predicate or null, key, value
  kMapComprehension,
  // Patterns and subqueries: resolved by the planner: plan, and slot = the column of plan that is wanted
  kPatternComprehension,  // [name = pattern WHERE children[0] | children[1]]: list of slot's values over plan's rows
  kPatternExpression,  // (a)-->(b) as a predicate: true if plan gives a row; where a list is wanted (size(...)): list
                       // of paths
  kExists,             // true if plan gives a row
  kCountSubquery,      // number of plan's rows
  kCollectSubquery,    // list of slot's values over plan's rows
  kShortestPath,       // shortestPath(...) as an expression: first value of slot over plan's rows, or null;
                       // for allShortestPaths the list of all
  // Made by the planner
  kPath,  // children: node, relationship or list of relationships, node, ... variables; null if any is null.
          // The relationships of a list lead on from the node before it, in either direction. The list may be empty.
  kUniqueRelationships,  // children: variables of relationships or lists of relationships: true if no relationship
                         // appears twice
  kHasType,              // children[0] is a relationship whose type satisfies labels
  kRecheck,              // true, or the error that one of its children has deferred: planner/rewrite/deferred_errors.h
};

struct Expr {
  ExprKind kind = ExprKind::kLiteral;
  bool distinct = false;        // kFunction
  bool has_subject = false;     // kCase
  bool has_default = false;     // kCase
  bool all_properties = false;  // kMapProjection
  bool wants_list = false;      // kPatternExpression, kShortestPath (allShortestPaths)
  bool parenthesised = false;
  bool defers_errors = false;  // as a conjunct of a filter: a row on which it fails passes, until a kRecheck
  bool keeps_results = false;  // with shared_with: this copy is expected to be evaluated first
  Position position;
  uint32_t height = 1;  // of the tree below
  std::string name, name2;
  Slot slot = kNoSlot, slot2 = kNoSlot;
  std::vector<Expr*> children;
  std::vector<std::string> names;
  std::vector<Position> name_positions;  // kMap
  graph::Value literal;
  LabelExpr* labels = nullptr;
  TypeExpr* type = nullptr;
  PathPattern* pattern = nullptr;  // kPatternComprehension, kPatternExpression, kShortestPath
  Query* query = nullptr;          // kExists, kCountSubquery, kCollectSubquery
  // With pattern or query, which analysis rewrites: the tokens in a normal form (parser/spelling.h)
  std::span<const std::string> spelling;
  // Resolved
  const FunctionInfo* function = nullptr;
  PlanLink plan;                // runs with the row as its argument
  std::vector<Slot> arguments;  // with plan: slots of the outer row that it reads
  // The same for all copies of a call on one node that may use each other's results (expression/eval_shared.cc).
  const Expr* shared_with = nullptr;
};

// ---- Patterns -----------------------------------------------------------------------------------------------------

struct NodePattern {
  Position position;
  std::string variable;  // empty: anonymous
  LabelExpr* labels = nullptr;
  Expr* properties = nullptr;  // map literal, parameter or null
  Expr* where = nullptr;
  Slot slot = kNoSlot;        // resolved
  bool bound = false;         // resolved: introduced by an earlier clause or outer scope
  bool may_be_other = false;  // resolved: bound to a value that may turn out not to be a node
};

struct Quantifier {  // {2,5}, *, +; and var-length *2..5
  uint64_t min = 1;
  std::optional<uint64_t> max = 1;  // none: unbounded
};

struct RelationshipPattern {
  Position position;  // of the variable, if there is one
  Position start;     // of the first - or <
  std::string variable;
  LabelExpr* types = nullptr;
  Expr* properties = nullptr;
  Expr* where = nullptr;
  graph::Direction direction = graph::Direction::kBoth;
  bool var_length = false;  // -[*1..3]-: variable holds a list
  Quantifier length;
  Slot slot = kNoSlot;
  bool bound = false;
  Slot same_as = kNoSlot;  // resolved: an earlier use of the variable in this MATCH
};

enum class PatternPartKind : uint8_t { kNode, kRelationship, kQuantified };
struct PatternPart {
  PatternPartKind kind = PatternPartKind::kNode;
  NodePattern* node = nullptr;
  RelationshipPattern* relationship = nullptr;
  // kQuantified: ((a)-[r]->(b) WHERE ...){1,5}
  PathPattern* inner = nullptr;
  Expr* where = nullptr;
  Quantifier quantifier;
  // Resolved for kQuantified: (slot inside one round, slot of the group list outside)
  std::vector<std::pair<Slot, Slot>> groups;
};

enum class PathSelector : uint8_t {
  kNone,
  kAll,
  kAny,
  kAnyShortest,
  kAllShortest,
  kShortestK,
  kShortestGroups,
  kAnyK,
  kShortestPathFunction,
  kAllShortestPathsFunction
};
enum class PathMode : uint8_t { kWalk, kTrail, kAcyclic };
struct PathPattern {
  Position position;
  std::string variable;        // p = ...
  std::string inner_variable;  // SHORTEST 1 (p = ...): a second name
  PathSelector selector = PathSelector::kNone;
  PathMode mode = PathMode::kWalk;  // resolved: `where` tests kAcyclic
  Expr* count = nullptr;            // SHORTEST count: integer literal or parameter
  Expr* where = nullptr;            // of a parenthesised path: ((a)-->+(b) WHERE ...)
  std::vector<PatternPart*> parts;  // a node first and last; nodes alternate with relationships or quantified parts
  Slot slot = kNoSlot;
  uint32_t end_offset = 0;
};

// ---- Clauses ------------------------------------------------------------------------------------------------------

enum class ClauseKind : uint8_t {
  kUse,
  kMatch,
  kUnwind,
  kWith,
  kReturn,
  kCreate,
  kInsert,
  kMerge,
  kSet,
  kRemove,
  kDelete,
  kForeach,
  kCallProcedure,
  kCallSubquery,
  kLoadCsv,
  kShow,
  kFinish,
  kPart,  // made by the analysis
};
struct Clause : CheckedDowncast {
  ClauseKind kind;
  Position position;
  explicit Clause(ClauseKind k) : kind(k) {}
  virtual ~Clause() = default;
};

struct UsedDatabase {  // USE name, USE graph.byName(name), USE graph.byElementId(id)
  std::string name;
  bool is_parameter = false;
  bool is_computed = false;  // the name is neither a literal nor a parameter, and `name` is empty
  std::string moment;        // after AT (moment_text.h); empty: none
  bool moment_is_parameter = false;
  bool leading = false;  // it begins the statement, and so chooses its database
  uint32_t offset = 0;   // in the statement's text
};

struct UseClause : Clause {  // `graph` is also in Statement::used_databases
  UseClause() : Clause(ClauseKind::kUse) {}
  UsedDatabase graph;
  Expr* name = nullptr;   // if that is computed
  std::string reference;  // the text behind USE
  // The other clauses of its query, and the end of that query. The views point into Statement::text.
  std::string_view text_before, text_after;
  uint32_t end_offset = 0;
};

struct Hint {  // USING INDEX n:L(p) | USING SCAN n:L | USING JOIN ON n: checked for known variables
  enum Kind : uint8_t { kIndex, kScan, kJoin } kind = kIndex;
  Position position;
  std::vector<Expr*> variables;
  std::string label;
  std::vector<std::string> keys;
};

struct SearchSubclause {  // SEARCH variable IN (VECTOR INDEX index FOR query WHERE ... LIMIT ...) SCORE AS score
  Position position, score_position;
  std::string variable, index, score;
  bool fulltext = false;
  Expr *index_parameter = nullptr, *query = nullptr, *where = nullptr, *analyzer = nullptr;
  Expr *skip = nullptr, *limit = nullptr;
  graph::EntityKind entity = graph::EntityKind::kNode;  // resolved
  Slot candidate = kNoSlot;  // resolved: `variable` inside `where`, which then also has the conditions of the MATCH
};

struct MatchClause : Clause {
  MatchClause() : Clause(ClauseKind::kMatch) {}
  bool optional = false;
  bool repeatable_elements = false;  // MATCH REPEATABLE ELEMENTS: no relationship uniqueness
  std::vector<PathPattern*> patterns;
  Expr* where = nullptr;
  std::vector<Hint> hints;
  SearchSubclause* search = nullptr;  // resolved: a CALL in front of this clause does it (semantic/analyze_search.cc)
};

struct UnwindClause : Clause {
  UnwindClause() : Clause(ClauseKind::kUnwind) {}
  Expr* list = nullptr;
  std::string variable;
  Position variable_position;
  Slot slot = kNoSlot;
};

struct ProjectionItem {
  Expr* expression = nullptr;
  std::string name;  // alias, or the expression's text
  bool has_alias = false;
  Position alias_position;
  Slot slot = kNoSlot;  // resolved
};
struct SortItem {
  Expr* expression = nullptr;
  bool descending = false;
};
struct ProjectionClause : Clause {  // WITH and RETURN, and what follows the YIELD of SHOW
  explicit ProjectionClause(ClauseKind k) : Clause(k) {}
  enum Spelling : uint8_t { kPlain, kLet, kFilter } spelling = kPlain;  // LET and FILTER are forms of WITH *
  bool distinct = false;
  bool star = false;  // resolved: the star's variables are put in front of items
  std::vector<ProjectionItem> items;
  // GROUP BY. Resolved: a WITH in front of this clause does the grouping.
  enum Grouping : uint8_t { kImplicit, kByAll, kByKeys } grouping = kImplicit;
  std::vector<Expr*> keys;
  std::vector<SortItem> order;
  Expr* skip = nullptr;
  Expr* limit = nullptr;
  Expr* where = nullptr;  // WITH only
};

struct CreateClause : Clause {  // CREATE and INSERT
  CreateClause() : Clause(ClauseKind::kCreate) {}
  std::vector<PathPattern*> patterns;
};

enum class SetItemKind : uint8_t {
  kProperty,         // target.key = value       target: an entity, or a path into a stored map
  kDynamicProperty,  // target[key_expression] = value
  kReplace,          // target = value (map, node, relationship)
  kMerge,            // target += value
  kLabels,           // target:A:$(x)            also for REMOVE
  kRemoveProperty,   // REMOVE target.key
  kRemoveDynamicProperty,
};
struct SetItem {
  SetItemKind kind = SetItemKind::kProperty;
  Position position;
  Expr* target = nullptr;
  std::string key;
  Expr* key_expression = nullptr;
  Expr* value = nullptr;
  std::vector<std::string> labels;
  std::vector<Expr*> dynamic_labels;  // their values are strings or lists of strings
};

struct MergeClause : Clause {
  MergeClause() : Clause(ClauseKind::kMerge) {}
  PathPattern* pattern = nullptr;
  std::vector<SetItem> on_create, on_match;
};
struct SetClause : Clause {
  SetClause() : Clause(ClauseKind::kSet) {}
  std::vector<SetItem> items;
};
struct RemoveClause : Clause {
  RemoveClause() : Clause(ClauseKind::kRemove) {}
  std::vector<SetItem> items;
};
struct DeleteClause : Clause {
  DeleteClause() : Clause(ClauseKind::kDelete) {}
  bool detach = false;
  std::vector<Expr*> expressions;
};
struct ForeachClause : Clause {
  ForeachClause() : Clause(ClauseKind::kForeach) {}
  std::string variable;
  Position variable_position;
  Slot slot = kNoSlot;
  Expr* list = nullptr;
  std::vector<Clause*> body;
};

struct YieldItem {
  std::string field, name;  // YIELD field AS name
  Position position;
  Slot slot = kNoSlot;
};
struct CallProcedureClause : Clause {
  CallProcedureClause() : Clause(ClauseKind::kCallProcedure) {}
  bool optional = false;
  std::string name;  // with namespace
  std::vector<Expr*> arguments;
  bool has_arguments = false;  // CALL name without (...): arguments are taken from parameters
  std::vector<YieldItem> yields;
  bool has_yield = false, yield_star = false;
  Expr* where = nullptr;
  SearchSubclause* search = nullptr;  // resolved: the SEARCH that this call does, if that has a filter
};

struct InTransactions {
  Expr* batch_size = nullptr;  // null: 1000
  Expr* concurrency = nullptr;
  bool concurrent = false;
  enum OnError : uint8_t { kFail, kContinue, kBreak } on_error = kFail;  // with RETRY: what follows THEN
  Expr* retry_seconds = nullptr;                                         // null: no RETRY
  std::vector<Expr*> disjoint_by;  // only checked: batches never run at the same time
  std::string report_variable;     // REPORT STATUS AS
  Position report_position;
  Slot report_slot = kNoSlot;
};
struct CallSubqueryClause : Clause {
  CallSubqueryClause() : Clause(ClauseKind::kCallSubquery) {}
  bool optional = false;
  bool has_scope = false;  // CALL (a, b) { } or CALL (*) { }
  bool scope_star = false;
  bool keeps_rows = false;     // has a row for each of the query's, even without columns: inside EXISTS and COUNT
  std::vector<Expr*> imports;  // variables
  Query* query = nullptr;
  InTransactions* in_transactions = nullptr;
};
struct LoadCsvClause : Clause {
  LoadCsvClause() : Clause(ClauseKind::kLoadCsv) {}
  bool with_headers = false;
  Expr* url = nullptr;
  std::string variable;
  Position variable_position;
  Slot slot = kNoSlot;
  std::string field_terminator = ",";
  Slot line_slot = kNoSlot, file_slot = kNoSlot;  // resolved: read by linenumber() and file()
};
struct ShowClause : Clause {  // SHOW or TERMINATE with YIELD, beside other clauses
  ShowClause() : Clause(ClauseKind::kShow) {}
  ShowCommand* command = nullptr;
};
struct PartClause : Clause {  // stands for a query that runs on another graph
  PartClause() : Clause(ClauseKind::kPart) {}
  const GraphPart* part = nullptr;
  std::vector<Expr*> arguments;  // the graph's name if that is computed, and then one for each import
  std::vector<Slot> slots;       // one for each column
};
struct FinishClause : Clause {
  FinishClause() : Clause(ClauseKind::kFinish) {}
};

struct SingleQuery;
struct ConditionalBranch {  // WHEN condition THEN body
  Position position;
  Expr* condition = nullptr;  // null: ELSE
  SingleQuery* body = nullptr;
};
// The parser fills one of the three lists. Resolved: only `clauses` counts (semantic/analyze_composition.cc).
struct SingleQuery {
  std::vector<Clause*> clauses;
  std::vector<Query*> steps;  // joined by NEXT; or just one, a UNION in braces
  std::vector<ConditionalBranch> branches;
};
struct Query {  // a regular query: parts joined by UNION
  Position position;
  std::vector<SingleQuery*> parts;
  std::vector<bool> union_all;  // between part i and i + 1
  std::vector<Position> union_positions;
  // Resolved: result columns of the whole (and of each part: see its last clause); slots where UNION puts them
  std::vector<std::string> columns;
  std::vector<Slot> slots;
};

// ---- Commands -----------------------------------------------------------------------------------------------------

enum class CommandKind : uint8_t {
  kCreateIndex,
  kDropIndex,
  kCreateConstraint,
  kDropConstraint,
  kGraphType,  // parser/graph_type_command.h
  kShow,
  kAccess,    // parser/access_command.h
  kDatabase,  // parser/database_command.h
};
struct Command : CheckedDowncast {
  CommandKind kind;
  Position position;
  explicit Command(CommandKind k) : kind(k) {}
  virtual ~Command() = default;
};

struct CreateIndexCommand : Command {
  CreateIndexCommand() : Command(CommandKind::kCreateIndex) {}
  graph::IndexKind index_kind = graph::IndexKind::kRange;
  graph::EntityKind entity = graph::EntityKind::kNode;
  std::string name;  // empty: generated
  Expr* name_parameter = nullptr;
  bool if_not_exists = false;
  std::string variable;
  std::vector<std::string> labels_or_types;  // empty: lookup index on EACH labels(n) / type(r)
  std::vector<std::string> keys;
  std::vector<std::string> inner_path;  // kInnerKey, kItems: the keys that lead into the only property
  Expr* options = nullptr;              // map or parameter
};
struct DropIndexCommand : Command {
  DropIndexCommand() : Command(CommandKind::kDropIndex) {}
  std::string name;
  Expr* name_parameter = nullptr;
  bool if_exists = false;
};
struct CreateConstraintCommand : Command {
  CreateConstraintCommand() : Command(CommandKind::kCreateConstraint) {}
  graph::ConstraintKind constraint_kind = graph::ConstraintKind::kUnique;
  graph::EntityKind entity = graph::EntityKind::kNode;
  std::string name;
  Expr* name_parameter = nullptr;
  bool if_not_exists = false;
  std::string label_or_type;
  std::vector<std::string> keys;
  TypeExpr* type = nullptr;         // kPropertyType
  graph::RuleShape shape;           // without its tokens
  std::vector<std::string> tokens;  // the names of those
  Expr* options = nullptr;
};
struct DropConstraintCommand : Command {
  DropConstraintCommand() : Command(CommandKind::kDropConstraint) {}
  std::string name;
  Expr* name_parameter = nullptr;
  bool if_exists = false;
};
enum class ShowKind : uint8_t {
  kIndexes,
  kConstraints,
  kProcedures,
  kFunctions,
  kDatabases,
  kTransactions,
  kSettings,
  kUsers,
  kCurrentUser,
  kRoles,
  kRoleMembers,            // SHOW ROLES WITH USERS
  kPrivileges,             // of all roles, or of `names`
  kUserPrivileges,         // of users: `names`, or the current one
  kTerminateTransactions,  // TERMINATE TRANSACTIONS: the outcome for each
  kAliases,
  kDroppedDatabases,
  kServers,
  kGraphType,
};
struct ShowCommand : Command {  // SHOW or TERMINATE ... [YIELD ... [WHERE]], or SHOW ... WHERE
  ShowCommand() : Command(CommandKind::kShow) {}
  ShowKind show = ShowKind::kIndexes;
  std::string filter;        // "RANGE", "UNIQUE", "BUILT IN", "USER DEFINED", "EXECUTABLE" ...; empty: all
  std::vector<Expr*> names;  // SHOW SETTINGS 'a'; SHOW TRANSACTIONS 'id'; SHOW DATABASE name; SHOW ROLE name PRIVILEGES
  bool of_users = false;     // PRIVILEGES: the names are users'
  bool as_commands = false;  // USERS, ROLES and PRIVILEGES
  bool as_revoke = false;    // AS REVOKE COMMANDS
  bool with_auth = false;    // USERS WITH AUTH
  bool lists_all = false;    // SHOW ALL ...
  bool default_database = false, home_database = false;
  // Without YIELD: the default columns
  std::vector<YieldItem> yields;
  bool has_yield = false, yield_star = false;
  ProjectionClause* yield_projection = nullptr;  // ORDER BY, SKIP, LIMIT, WHERE of YIELD
  Expr* where = nullptr;
};

struct Statement {
  std::string_view text;  // that positions refer to
  QueryMode mode = QueryMode::kNormal;
  LanguageVersion language = LanguageVersion::kCypher5;
  bool only_cypher5 = false;  // CYPHER 5 is written. Without a prefix, additions of Cypher 25 work as well.
  Query* query = nullptr;     // exactly one of query and command
  Command* command = nullptr;
  std::vector<UsedDatabase> used_databases;
};

// A subquery, or an arm of a UNION, that begins with USE and only reads. It runs as a statement of its own, with its
// own plan and QueryContext (docs/internals/adr/0039-parts.md).
struct GraphPart {
  struct Import {
    std::string variable;
    std::string parameter;  // takes the variable's value into `statement`
  };
  uint64_t id = 0;  // unique in the process, and never 0: identifies the part's plans in the cache
  UsedDatabase graph;
  std::string reference;  // the text behind USE
  Statement statement;    // not analysed, since each database has its own stored routines and default language
  std::string text;       // of the query without its USE, for reports and statistics
  std::string shape;      // of `text`
  std::vector<Import> imports;
  std::vector<std::string> columns;
};

}  // namespace graft::cypher
