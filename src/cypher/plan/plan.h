#pragma once

// The plan: an immutable tree of operators, created by the planner and run by the executor. A PlanNode holds no state
// of a run.
//
// Rows. A row has Plan::slots.size() columns, one per Slot. An operator adds values in some slots and leaves the others
// as they were (so a variable that passes through WITH keeps its slot and costs nothing). PlanNode::available lists the
// slots that are valid after the operator, in ascending order and including the argument's. Joins, sorts and Eager must
// keep these.
//
// Arguments. The right side of the Apply family runs once per left row, and so does the plan of a subquery expression:
// its leaves start from that row (all its slots are readable; PlanNode::available of the leaf names those needed). A
// scan (AllNodesScan ...) returns the argument row once for each item. At the top level there is one argument row, with
// nothing set.
//
// Order. Unary operators keep the order of their input, except for aggregation. Apply keeps the order of its left side.
// Sort is stable.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cypher/parser/arena.h"
#include "cypher/parser/ast.h"
#include "cypher/runtime/scan_tallies.h"

namespace graft::cypher {

enum class PlanOp : uint8_t {
  // Leaves
  kArgument,
  kAllNodesScan,
  kNodeByLabelScan,
  kUnionNodeByLabelsScan,
  kNodeByIdSeek,
  kNodeIndexSeek,
  kNodeIndexScan,
  kRelationshipScan,
  kRelationshipByIdSeek,
  kRelationshipIndexSeek,
  kNodeCountFromCountStore,
  kRelationshipCountFromCountStore,
  kSchemaCommand,
  kShow,
  // One child (left)
  kExpandAll,
  kExpandInto,
  kOptionalExpandAll,
  kOptionalExpandInto,
  kPathSearch,  // path_search.h
  kFilter,
  kProjection,
  kEagerAggregation,
  kDistinct,
  kSort,
  kTop,
  kPartialSort,
  kSkip,
  kLimit,
  kLimitWithTies,
  kTopBound,
  kUnwind,
  kOptional,
  kEager,
  kRowByRow,  // passes its input on one row at a time
  kLoadCsv,
  kProcedureCall,
  kUse,
  kProduceResults,
  kEmptyResult,
  kProjectEndpoints,
  kCreate,
  kSetProperties,
  kRemove,
  kDelete,
  kMultiwayJoin,
  // Two children: right runs per row of left
  kApply,
  kSemiApply,
  kAntiSemiApply,
  kForeach,
  kMerge,
  kTransactionApply,
  // Two children, independent of one another (both start from the same argument)
  kCartesianProduct,
  kNodeHashJoin,
  kValueHashJoin,
  kUnion,
  kFallback,
  kMemoize,  // the right child is optional
};
// The operators are listed by the number of their children.
inline constexpr PlanOp kFirstUnaryOp = PlanOp::kExpandAll, kFirstBinaryOp = PlanOp::kApply;

struct KeyLookup;  // key_lookup.h

struct PlanNode : CheckedDowncast {
  PlanOp op;
  PlanLink left, right;
  double estimated_rows = 0;
  std::vector<Slot> available;
  const KeyLookup* lookup = nullptr;  // of a scan or an expansion; null: none
  int depth = 1;                      // of the tree below: bounded, since operators call one another
  int id = 0;  // preorder number, dense from 0, over all plans of the statement: keys runtime counters

  // Positions in Plan::index_candidates, or -1: its rows count as scanned for the first, and as kept for the second
  int scans_for = -1, keeps_for = -1;
  // The operator has to see the changes that a writing procedure above has made for earlier rows.
  bool before_procedure = false;
  explicit PlanNode(PlanOp o) : op(o) {}
  virtual ~PlanNode() = default;
};

// ---- Leaves -------------------------------------------------------------------------------------------------------

struct PlanArgument : PlanNode {  // the argument row itself
  PlanArgument() : PlanNode(PlanOp::kArgument) {}
};
struct PlanNodeScan
    : PlanNode {  // kAllNodesScan, kNodeByLabelScan (one label), kUnionNodeByLabelsScan (each node once)
  explicit PlanNodeScan(PlanOp o) : PlanNode(o) {}
  Slot node = kNoSlot;
  std::vector<Token> labels;
  bool hinted = false;  // USING SCAN: the plan starts here at any cost
  // The operators above rely on the order of the ids. With at most one label, and without a lookup
  bool ordered = false, descending = false;
  Expr* first_id = nullptr;  // with `ordered`: nodes before it need not be returned
};
// Where, in the ascending order of a seek, the matches belong that its index lacks because they lack a property.
enum class Unindexed : uint8_t { kNone, kLast, kAnywhere };
struct PlanSeek : PlanNode {  // by id or in an index
  explicit PlanSeek(PlanOp o) : PlanNode(o) {}
  Slot entity = kNoSlot;
  // Below a PlanFallback, the seek gives up if a key fails that defers its errors, or when it comes to where unindexed
  // matches may belong. It then sets this boolean among the executor's local variables. kNoSlot: it never gives up.
  Slot gave_up = kNoSlot;
  Unindexed unindexed = Unindexed::kNone;
};
// WHERE id(n) = x / elementId(n) IN [...]: a missing or malformed id gives no row. ids: a value; with `many` a list.
struct PlanIdSeek : PlanSeek {  // kNodeByIdSeek, kRelationshipByIdSeek
  explicit PlanIdSeek(PlanOp o) : PlanSeek(o) {}
  Expr* ids = nullptr;
  bool many = false;
  bool element_id = false;            // strings of elementId(); else integers of id()
  bool entities = false;              // `ids` holds the nodes themselves
  Slot from = kNoSlot, to = kNoSlot;  // of a relationship; undirected: a row for each direction
  bool directed = true;
};

// The cost of an entity that an index leads to, relative to one in a scan, which reads pages in their order.
inline constexpr double kIndexOrderCost = 4;

enum class SeekKind : uint8_t {
  kEqual /* lower */,
  kIn /* lower: list; each distinct value once */,
  kRange,
  kPrefix /* lower */,
  kExists,
  kContains /* lower */,
  kEndsWith /* lower */,
  kBox /* corners lower, upper */,
  kDistance /* centre lower, upper */,  // finds points outside too, which have to be filtered
};
struct SeekBound {
  Expr* value = nullptr;
  bool upper = false, inclusive = true;
};
struct SeekKey {
  SeekKind kind = SeekKind::kEqual;
  Expr* lower = nullptr;  // null: open
  Expr* upper = nullptr;
  bool lower_inclusive = true, upper_inclusive = true;
  std::vector<SeekBound> further = {};  // of a range or prefix: each narrows it if it can, and is a filter as well
  // Of a range in a composite index: values for this key and the next ones, before which no match lies in the order of
  // the index. With `cursor_is_upper`, no match lies behind them. A filter has the exact condition.
  std::vector<Expr*> cursor = {};
  bool cursor_is_upper = false;
  // Of kIn in an index on items: a match has all the values, so it is enough to seek the rarest one.
  bool needs_all_values = false;
};
// Calls visit(Expr*&) for each expression of the key.
template <class Key, class Visit>
void each_seek_expression(Key& key, Visit&& visit) {
  if (key.lower != nullptr) visit(key.lower);
  if (key.upper != nullptr) visit(key.upper);
  for (auto& bound : key.further) visit(bound.value);
  for (auto& value : key.cursor) visit(value);
}
// A sort key that the seek fixes by an equality. The key still has an order, since a list sorts before the byte array
// that it equals.
struct EqualSortKey {
  size_t key = 0;     // the position in the index
  size_t before = 0;  // the first key of the index that has less weight in the order
  bool descending = false;
};
// Leading keys of an index: equalities (kEqual, kIn), then at most one range, prefix or existence. A null value matches
// nothing; a range matches only values that are comparable with its bound.
struct PlanIndexSeek : PlanSeek {  // kNodeIndexSeek, kNodeIndexScan (no keys), kRelationshipIndexSeek
  explicit PlanIndexSeek(PlanOp o) : PlanSeek(o) {}
  graph::IndexId index = graph::kNoToken;
  bool unique = false;  // shown as NodeUniqueIndexSeek
  graph::IndexKind index_kind = graph::IndexKind::kRange;
  std::string index_name;
  Token label_or_type;
  std::vector<Token> properties;        // all of the index
  std::vector<std::string> inner_path;  // of an index with computed keys, whose seek finds more than the matches
  std::vector<SeekKey> keys;
  bool descending = false;  // with `ordered`: the direction
  bool ordered = false;
  bool feeds_subquery = false;  // with `ordered`: the rows beyond the page would be expensive
  bool any_order = false;       // the order of the rows cannot show in the result: see rewrite/hidden_order.h
  bool merges_list = false;  // with `ordered`: the order is that of the keys behind the only kIn, across all its values
  std::vector<EqualSortKey> equal_sort_keys;  // with `ordered`
  Slot from = kNoSlot, to = kNoSlot;
  bool directed = true;
};
struct PlanRelationshipScan : PlanNode {  // DirectedRelationshipTypeScan, UndirectedAllRelationshipsScan ...
  PlanRelationshipScan() : PlanNode(PlanOp::kRelationshipScan) {}
  Slot relationship = kNoSlot, from = kNoSlot, to = kNoSlot;
  std::vector<Token> types;  // empty: all
  bool directed = true;      // undirected: a row for each direction, but one for a self-loop
};
struct PlanCountStore : PlanNode {  // exact counts that are stored with the graph; one row
  explicit PlanCountStore(PlanOp o) : PlanNode(o) {}
  Slot count = kNoSlot;
  std::optional<Token> label;  // nodes; relationships: of the start, or of the end if incoming
  std::vector<Token> types;    // relationships; empty: all (then no label)
  bool incoming = false;
};
struct PlanSchemaCommand : PlanNode {
  PlanSchemaCommand() : PlanNode(PlanOp::kSchemaCommand) {}
  const Command* command = nullptr;  // about an index, a constraint, or users and roles
};
struct PlanShow : PlanNode {  // one row per item, fields into slots
  PlanShow() : PlanNode(PlanOp::kShow) {}
  const Command* command = nullptr;                  // a ShowCommand
  std::vector<std::pair<std::string, Slot>> fields;  // SHOW's column name, and its slot
};

// ---- Expansions ---------------------------------------------------------------------------------------------------

// Types of relationships: empty means any. Other forms (!A, %) become "any" with a predicate.
struct PlanExpand : PlanNode {  // kExpandAll, kExpandInto, kOptionalExpandAll, kOptionalExpandInto
  explicit PlanExpand(PlanOp o) : PlanNode(o) {}
  Slot from = kNoSlot, relationship = kNoSlot, to = kNoSlot;
  graph::Direction direction = graph::Direction::kBoth;  // as seen from `from`; with kBoth a self-loop appears once
  std::vector<Token> types;
  std::vector<Slot> unique_with;  // relationships, or lists of them, that must not include the new one
  std::vector<Expr*> predicates;  // optional forms only: a row without a match that satisfies them gets nulls
  // kExpandAll: among consecutive rows that agree in `distinct_within`, each neighbour is needed only once.
  bool distinct = false;
  std::vector<Slot> distinct_within;
};
// The ends of a bound relationship, or with var_length of a bound list. Undirected: both directions, as far as bound
// ends allow.
struct PlanProjectEndpoints : PlanNode {
  PlanProjectEndpoints() : PlanNode(PlanOp::kProjectEndpoints) {}
  Slot relationship = kNoSlot, from = kNoSlot, to = kNoSlot;
  bool from_bound = false, to_bound = false;                 // compared instead of set
  graph::Direction direction = graph::Direction::kOutgoing;  // from -> to, from <- to, either
  std::vector<Token> types;                                  // required types; empty: any
  bool var_length = false;
  uint64_t min = 1;  // var_length: bounds on the list's length
  std::optional<uint64_t> max;
};

// ---- One child ----------------------------------------------------------------------------------------------------

struct SlotExpr {
  Slot slot = kNoSlot;
  Expr* expression = nullptr;
};
struct PlanFilter : PlanNode {
  PlanFilter() : PlanNode(PlanOp::kFilter) {}
  std::vector<Expr*> predicates;  // all must be true, cheapest first
  // Returns the rows before one that fails, and raises the error only if more rows are asked for.
  bool fails_late = false;
};
struct PlanProjection : PlanNode {  // none of the expressions reads another's slot
  PlanProjection() : PlanNode(PlanOp::kProjection) {}
  std::vector<SlotExpr> items;
  bool of_paths = false;  // named paths and their lengths: an item that nothing reads may be dropped
};
// Without grouping: one row even over no input. aggregations: kFunction with function->aggregating, or kCountStar.
struct PlanAggregation : PlanNode {
  PlanAggregation() : PlanNode(PlanOp::kEagerAggregation) {}
  std::vector<SlotExpr> grouping, aggregations;
  Slot weight = kNoSlot;  // the slot that says how many equal rows an input row stands for
  Slot entity = kNoSlot;  // the keys depend only on this node or relationship, which many rows are expected to share
};
struct PlanDistinct : PlanNode {
  PlanDistinct() : PlanNode(PlanOp::kDistinct) {}
  std::vector<SlotExpr> grouping;  // expression may be the slot's own variable
};
struct SortKey {
  Slot slot = kNoSlot;
  bool descending = false;
};
struct PlanSort
    : PlanNode {  // kSort; kTop, kPartialSort with limit (a limit that is not a non-negative integer fails as in Limit)
  explicit PlanSort(PlanOp o) : PlanNode(o) {}
  std::vector<SortKey> keys;
  Expr* limit = nullptr;
  Expr* skip = nullptr;        // kTop: returns this many more rows, for the Skip above
  bool shares_bound = false;   // with a PlanTopBound
  bool on_demand = false;      // kSort: a Limit further up may need only the first rows
  size_t ordered_keys = 0;     // kPartialSort: the input is in the order of this many keys
  bool within_entity = false;  // kPartialSort: those keys end with an entity, so only the rows of one entity tie
  // With `within_entity`: an entity that has more rows than a batch is not waited for, and its rows stay unsorted.
  bool waits_briefly = false;
};

// Drops the rows whose first sort key is beyond that of the last row which a Top further up would return by now.
struct PlanTopBound : PlanNode {
  PlanTopBound() : PlanNode(PlanOp::kTopBound) {}
  const PlanSort* top = nullptr;
  Expr* key = nullptr;
};
struct PlanLimit : PlanNode {  // kLimit, kSkip; count is evaluated once, on the argument row
  explicit PlanLimit(PlanOp o) : PlanNode(o) {}
  Expr* count = nullptr;
  Expr* skip = nullptr;  // kLimit: returns this many more rows, for the Skip above
};
// Ends an input that is ordered by the keys after count + skip rows, and all that tie with the last of them. It may
// return more: a Top above has the last word.
struct PlanLimitWithTies : PlanLimit {
  PlanLimitWithTies() : PlanLimit(PlanOp::kLimitWithTies) {}
  std::vector<Expr*> keys;     // none: no rows tie
  bool counts_groups = false;  // rows that tie count as one
};
struct PlanUnwind : PlanNode {  // no row for null, one row for a value that is not a list
  PlanUnwind() : PlanNode(PlanOp::kUnwind) {}
  Slot slot = kNoSlot;
  Expr* list = nullptr;
};
struct PlanOptional : PlanNode {  // if left has no row: the argument row with `nulls` set to null
  PlanOptional() : PlanNode(PlanOp::kOptional) {}
  std::vector<Slot> nulls;
  // If set, the Apply above passes a whole batch as the argument, and numbers its rows in this slot.
  Slot argument_row = kNoSlot;
};
struct PlanEager : PlanNode {  // reads all of its input before it returns the first row
  PlanEager() : PlanNode(PlanOp::kEager) {}
  std::string reason;
};
struct PlanLoadCsv : PlanNode {
  PlanLoadCsv() : PlanNode(PlanOp::kLoadCsv) {}
  Slot slot = kNoSlot;
  Expr* url = nullptr;
  bool with_headers = false;
  std::string field_terminator;
  Slot line_slot = kNoSlot, file_slot = kNoSlot;  // linenumber(), file(); kNoSlot: not used
};
struct ProcedureInfo;   // procedures/registry.h
struct SearchSubplans;  // search_subplans.h
struct PlanProcedureCall : PlanNode {
  PlanProcedureCall() : PlanNode(PlanOp::kProcedureCall) {}
  std::string name;
  const ProcedureInfo* procedure = nullptr;
  std::vector<Expr*> arguments;
  std::vector<std::pair<uint32_t, Slot>> yields;  // index of the output field -> slot
  bool is_void = false;                           // no output fields: input rows pass through
  const SearchSubplans* search = nullptr;         // of a SEARCH with a WHERE, which is shown as FilteredSearch
};
struct PlanGraphPart : PlanNode {  // runs a part for each input row, and adds the part's columns
  PlanGraphPart() : PlanNode(PlanOp::kUse) {}
  const GraphPart* part = nullptr;
  std::vector<Expr*> arguments;  // as in PartClause
  std::vector<Slot> slots;
};
// kProduceResults: the statement's columns, in order. kEmptyResult: runs the child to its end and returns no rows.
struct PlanResults : PlanNode {
  explicit PlanResults(PlanOp o) : PlanNode(o) {}
  std::vector<std::pair<std::string, Slot>> columns;
};
// ---- Writes -------------------------------------------------------------------------------------------------------

struct CreateNodeItem {
  Slot node = kNoSlot;
  std::vector<std::string> labels;
  std::vector<Expr*> dynamic_labels;
  Expr* properties = nullptr;  // map; null values are left out
};
struct CreateRelationshipItem {
  Slot relationship = kNoSlot, from = kNoSlot, to = kNoSlot;  // a null end is an error
  std::string type;
  Expr* dynamic_type = nullptr;
  Expr* properties = nullptr;
};
struct PlanCreate : PlanNode {  // nodes first, then relationships
  PlanCreate() : PlanNode(PlanOp::kCreate) {}
  std::vector<CreateNodeItem> nodes;
  std::vector<CreateRelationshipItem> relationships;
};
// kSetProperties (shown as SetProperty, SetLabels ...), kRemove: items in order, each seen by the next. A null target
// is skipped.
struct PlanSet : PlanNode {
  explicit PlanSet(PlanOp o) : PlanNode(o) {}
  std::vector<SetItem> items;
};
struct PlanDelete : PlanNode {  // shown as Delete or DetachDelete; node, relationship, path or null
  PlanDelete() : PlanNode(PlanOp::kDelete) {}
  bool detach = false;
  std::vector<Expr*> expressions;
};
// For each row of left: the rows of right (the matches) with on_match applied. If there are none: one row for the
// created pattern with on_create applied. A null property value in create is an error.
struct PlanMerge : PlanNode {
  PlanMerge() : PlanNode(PlanOp::kMerge) {}
  std::vector<CreateNodeItem> nodes;
  std::vector<CreateRelationshipItem> relationships;
  std::vector<SetItem> on_create, on_match;
};

// ---- Apply family -------------------------------------------------------------------------------------------------

struct PlanApply : PlanNode {  // kApply; kSemiApply, kAntiSemiApply: left rows with (without) a right row
  explicit PlanApply(PlanOp o) : PlanNode(o) {}
  bool once = false;  // kSemiApply, kAntiSemiApply: right does not depend on left, so one run answers for all rows
  // kSemiApply, kAntiSemiApply as a semi-join: right reads nothing of the argument, and runs once for the statement,
  // which changes nothing. A left row has a right row if one of those has the same node in `key`.
  bool joined = false;
  Slot key = kNoSlot;
  // While planning: the right side for a semi-join, or null. Taken if it costs less than so many runs of `right`
  PlanNode* instead = nullptr;
  double runs = 0;
};
struct PlanForeach
    : PlanNode {  // runs right once for each element of list, with the element in slot; returns the left rows
  PlanForeach() : PlanNode(PlanOp::kForeach) {}
  Slot slot = kNoSlot;
  Expr* list = nullptr;  // null: a unit subquery CALL { }, which runs right once
};
// CALL { } IN TRANSACTIONS: left's rows in batches, each batch in a transaction of its own.
struct PlanTransactionApply : PlanNode {
  PlanTransactionApply() : PlanNode(PlanOp::kTransactionApply) {}
  const InTransactions* options = nullptr;
  bool unit = false;        // right returns no columns; the left rows are returned
  std::vector<Slot> nulls;  // right's columns, null in rows of a failed batch
};

// ---- Joins --------------------------------------------------------------------------------------------------------

struct PlanCartesianProduct : PlanNode {
  PlanCartesianProduct() : PlanNode(PlanOp::kCartesianProduct) {}
};
struct PlanHashJoin : PlanNode {  // kNodeHashJoin: equal nodes in slots (left is built). kValueHashJoin: left_key =
                                  // right_key (Cypher's =)
  explicit PlanHashJoin(PlanOp o) : PlanNode(o) {}
  std::vector<Slot> nodes;
  Expr* left_key = nullptr;
  Expr* right_key = nullptr;
  bool keeps_table = false;       // left does not depend on the argument: its table is valid for further runs
  bool keeps_left_order = false;  // else the rows come in the order of the right side
  // Not kNoSlot: only the side whose order is kept gives rows, and this slot says how many rows of the other match each
  Slot weight = kNoSlot;
  // While planning, for kNodeHashJoin: the same without a hash join, or null. Taken if a multiway join of it costs less
  PlanNode* instead = nullptr;
  PlanNode* top = nullptr;  // replaced by `instead`: the join and its filters
  double cost = 0;
};
struct PlanUnion
    : PlanNode {  // left's rows, then right's; both put into slots. UNION without ALL has a Distinct above.
  PlanUnion() : PlanNode(PlanOp::kUnion) {}
  std::vector<Slot> left_slots, right_slots, slots;
};

// How two methods that lead to the same answer share the work (executor/scheduler.h). None of this changes the answer.
struct Turns {
  size_t first = 0;         // the method that is expected to win
  uint64_t head_start = 0;  // the work that it may do before the other method is opened
  uint64_t length = 256;    // the work by which a method may get ahead of the other. Tests choose short turns.
};

// States that every node, or every node with `label`, has one of the labels `covering`.
struct LabelCover {
  graph::LabelId label = graph::kNoToken;
  std::vector<graph::LabelId> covering;
};

// Both sides find the same rows, in the same slots. The right side takes over where the left one cannot go on.
struct PlanFallback : PlanNode {
  enum Reason : uint8_t {
    kFailingKey,  // `seek` is the left side, and gives up at once if its key fails
    kLabels,      // the left side seeks in the indexes of other labels, and is right only while `cover` holds
    // Both sides have the order of a page, which the right one gets by a sort. When the right side has its first row,
    // it takes over with the rows that have not been returned yet. It may lack rows that a filter above drops.
    kOrder,
  };
  explicit PlanFallback(Reason why) : PlanNode(PlanOp::kFallback), reason(why) {}
  const Reason reason;
  const PlanSeek* seek = nullptr;  // on the left side; null: that side never gives up
  LabelCover cover;
  std::vector<Slot> slots;     // those that do not come from the argument
  std::optional<Turns> turns;  // kOrder. None: the right side runs only if the seek gives up
};
// The seek that stands for this operator for as long as its keys do not fail, or else the operator itself.
inline const PlanNode& without_fallback(const PlanNode& n) {
  return n.op == PlanOp::kFallback && n.as<PlanFallback>().reason == PlanFallback::kFailingKey ? *n.left : n;
}
inline bool is_ordered_fallback(const PlanNode& n) {
  return n.op == PlanOp::kFallback && n.as<PlanFallback>().reason == PlanFallback::kOrder;
}

// Returns the rows of `left`, which is a subquery or pattern, and caches them by the values of the argument's `keys`.
//
// With a right side the operator is a hash join. `right` finds the same pattern for all values of the node `join_node`
// at once. Its rows are cached instead, and each run looks its node up among them. `left` serves the first runs for
// each key, in case the estimates were wrong, and all runs if the rows of `right` do not fit into memory.
struct PlanMemoize : PlanNode {
  PlanMemoize() : PlanNode(PlanOp::kMemoize) {}
  std::vector<Slot> keys;
  std::vector<Slot> results;    // the slots that do not come from the argument
  bool first_row_only = false;  // as for EXISTS
  Slot join_node = kNoSlot;
  uint64_t runs_before_join = 0;
};

// ---- The whole ----------------------------------------------------------------------------------------------------

struct Plan {
  std::shared_ptr<Arena> arena;  // owns everything below
  PlanLink root;                 // kProduceResults or kEmptyResult
  std::vector<SlotInfo> slots;
  int node_count = 0;  // PlanNode::id < node_count
  std::vector<IndexCandidate> index_candidates;
};

}  // namespace graft::cypher
