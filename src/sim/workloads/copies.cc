#include "sim/workloads/copies.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "env/trace.h"
#include "graph/access/kept_graphs.h"
#include "sim/checkers/roots.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

using Act = CopyOperation::Kind;

constexpr int kTeams = 2, kTeamSize = 3, kCopyClients = kTeams * kTeamSize;  // the first of each team administers
constexpr int kMostDoubts = 2;
constexpr size_t kMostGroupOperations = 250;
constexpr uint64_t kMostCopyCells = 10;
constexpr Duration kLookAgainTime = std::chrono::milliseconds(50);

// Indexed by CopyOperation::Kind.
constexpr const char* kActNames[] = {"writes",    "undos",          "reads",    "creations", "copies",
                                     "snapshots", "snapshot drops", "restores", "drops",     "destructions",
                                     "dropDBs",   "undrops",        "purges"};

// Ends a statement in which h is the head or null: the content, the cells that fit it, and all cells.
const std::string kReturnContent =
    " RETURN coalesce(h.digest, 0), coalesce(h.base, 0), coalesce(h.cells, 0), "
    "COUNT { MATCH (:Head)-[r:HOLDS]->(c:Cell) WHERE c.value = h.base + c.slot AND r.value = h.base }, "
    "COUNT { MATCH (c:Cell) WHERE c.slot >= 0 }";

std::string copy_name(size_t group, size_t name) { return fmt::format("group{}{}", group, "abc"[name]); }

bool is_command(Act kind) { return kind != Act::kWrite && kind != Act::kUndo && kind != Act::kRead; }

bool has_status(const Completion& completion, std::initializer_list<ErrorCode> codes) {
  return std::ranges::any_of(codes, [&](ErrorCode code) { return completion.status == neo4j_status(code); });
}

// {0} is the name, {1} the source, {2} the snapshot, {3} "OR REPLACE " and {4} its AT, if any. Empty for a write.
std::string act_template(Act kind, bool variant) {
  switch (kind) {
    case Act::kCreate: return variant ? "CREATE {3}DATABASE {0}" : "CREATE {3}DATABASE {0} AS COPY OF default";
    case Act::kCopy: return "CREATE {3}DATABASE {0} AS COPY OF {1}{4}";
    case Act::kSnapshot: return "CALL db.snapshot.create('{2}')";
    case Act::kDropSnapshot: return "CALL db.snapshot.drop('{2}')";
    case Act::kRestore: return "CALL db.snapshot.restore('{2}')";
    case Act::kDrop: return "DROP DATABASE {0}";
    case Act::kDestroy: return "DROP DATABASE {0} DESTROY DATA";
    case Act::kClear: return variant ? "CALL db.dropAllVertex()" : "CALL db.dropDB()";
    case Act::kUndrop: return "UNDROP DATABASE {1} AS {0}";
    case Act::kPurge: return "PURGE DATABASE {1}";
    case Act::kUndo:
      return "CALL db.history() YIELD txId WITH txId LIMIT 1 CALL db.undo(txId) YIELD nodesReverted "
             "WITH count(*) AS undone WHERE undone > 0 OPTIONAL MATCH (h:Head)";
    case Act::kRead: return variant ? "USE {0}{4} OPTIONAL MATCH (h:Head)" : "OPTIONAL MATCH (h:Head)";
    default: return "";
  }
}

}  // namespace

CopiesWorkload::CopiesWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kCopyClients), bookmarked_(kCopyClients) {
  for (size_t team = 0; team < kTeams; team++) teams_.push_back(groups_.emplace_back(Group{.number = team}).number);
}

// Most databases descend from the default one, whose root also has the system records.
std::vector<std::string> CopiesWorkload::set_up() const {
  return {"CREATE CONSTRAINT IF NOT EXISTS FOR (c:Cell) REQUIRE c.slot IS UNIQUE", "MERGE (:SetUp)"};
}

// ---- clients

CopiesWorkload::Group& CopiesWorkload::group_of(int client) {
  size_t& number = teams_[static_cast<size_t>(client / kTeamSize)];
  if (groups_[number].doubts >= kMostDoubts || groups_[number].operations.size() >= kMostGroupOperations)
    number = groups_.emplace_back(Group{.number = groups_.size()}).number;
  return groups_[number];
}

CopyOperation CopiesWorkload::any_operation(bool administers) {
  using enum CopyOperation::Kind;
  constexpr Act kCommands[] = {kCreate,       kCopy,    kCopy,    kCopy,   kSnapshot, kSnapshot, kSnapshot,
                               kDropSnapshot, kRestore, kRestore, kDrop,   kDrop,     kDestroy,  kClear,
                               kUndrop,       kUndrop,  kUndrop,  kUndrop, kPurge,    kRead,     kRead};
  constexpr Act kOthers[] = {kWrite, kWrite, kWrite, kWrite, kUndo, kRead, kRead, kRead};
  CopyOperation operation{.kind = administers ? kCommands[random().below(std::size(kCommands))]
                                              : kOthers[random().below(std::size(kOthers))],
                          .name = random().below(kCopyNames),
                          .source = random().below(kCopyNames),
                          .replaces = random().chance(0.4)};
  const Act kind = operation.kind;
  if (kind == kSnapshot || kind == kDropSnapshot || kind == kRestore ||
      ((kind == kCopy || kind == kRead) && random().chance(0.6)))
    operation.snapshot = random().below(kSnapshotNames);
  if (kind == kWrite || (kind == kSnapshot && random().chance(0.25))) {
    operation.write = ++writes_;
    if (random().chance(0.5)) operation.cells = static_cast<int64_t>(random().between(1, kMostCopyCells));
  }
  return operation;
}

std::vector<Query> CopiesWorkload::write_queries(const CopyOperation& operation, bool in_one) {
  const graph::Map parameters{{"write", integer(operation.write)},
                              {"cells", integer(operation.cells)},
                              {"name", name_value(random().below(8))}};
  std::string head = fmt::format(
      "MERGE (h:Head) ON CREATE SET h.digest = 0, h.base = 0, h.cells = 0 SET h.digest = (h.digest * {} + $write) % {}",
      kDigestFactor, kDigestModulus);
  if (operation.cells == 0) return {{head + kReturnContent, parameters}};
  head += " SET h.base = h.digest, h.cells = $cells";
  const std::string trim = "MATCH (old:Cell) WHERE old.slot >= $cells DETACH DELETE old";
  const std::string fill =
      " UNWIND range(0, $cells - 1) AS slot MERGE (cell:Cell {slot: slot}) MERGE (h)-[holds:HOLDS]->(cell) "
      "SET cell.value = h.base + slot, holds.value = h.base, h.name = $name WITH h, count(*) AS filled" +
      kReturnContent;
  if (in_one) return {{head + " WITH h CALL () { " + trim + " } WITH h" + fill, parameters}};
  return {{head, parameters}, {trim, parameters}, {"MATCH (h:Head)" + fill, parameters}};
}

Transaction CopiesWorkload::transaction_for(const Group& group, const CopyOperation& operation) {
  const Act kind = operation.kind;
  // Replacing a database by a copy of an empty one would keep its snapshots, unlike Act::kCreate.
  const bool variant = random().chance(0.3) || (kind == Act::kCreate && operation.replaces);
  const std::string name = copy_name(group.number, operation.name),
                    snapshot = fmt::format("s{}", operation.snapshot.value_or(0));
  std::string text =
      fmt::format(fmt::runtime(act_template(kind, variant)), name, copy_name(group.number, operation.source), snapshot,
                  operation.replaces ? "OR REPLACE " : "", operation.snapshot ? " AT '" + snapshot + "'" : "");
  if (kind == Act::kRead || kind == Act::kUndo) text += kReturnContent;

  Transaction transaction;
  const bool names_database =
      text.find(copy_name(group.number, operation.source)) != std::string::npos || text.find(name) != std::string::npos;
  if (!names_database) transaction.database = kind == Act::kRead && operation.snapshot ? name + "@" + snapshot : name;
  if (!text.empty()) transaction.queries.push_back({text});
  if (operation.write != 0)
    std::ranges::move(write_queries(operation, random().chance(0.5)), std::back_inserter(transaction.queries));
  const bool copies = text.find("COPY OF") != std::string::npos;
  transaction.is_explicit = transaction.queries.size() > 1 || (!copies && random().chance(0.25));
  transaction.read_only = kind == Act::kRead && random().chance(0.6);
  return transaction;
}

void CopiesWorkload::operate(int client) {
  Group& group = group_of(client);
  const bool administers = client % kTeamSize == 0;
  CopyOperation operation = any_operation(administers);
  while (states_after(group.likely, operation).empty() && !random().chance(0.04))
    operation = any_operation(administers);

  Transaction transaction = transaction_for(group, operation);
  const std::string what = kActNames[static_cast<size_t>(operation.kind)];
  const bool reads = operation.kind == Act::kRead;
  ++time_;
  operation.began = transaction.read_only ? bookmarked_[static_cast<size_t>(client)] : time_;
  operation.text = fmt::format("request {} of client {} ({}, '{:.60}' in '{}')", time_, client, what,
                               transaction.queries[0].text, transaction.database);
  env::trace(env::TraceLevel::kDebug, "workload", "{}: sent", operation.text);
  Done done = [this, client, &group, operation](const Completion& completion) {
    note_answer(client, group, operation, completion);
  };
  reads ? read(client, what, std::move(transaction), std::move(done))
        : write(client, what, std::move(transaction), std::move(done));
}

void CopiesWorkload::note_answer(int client, Group& group, CopyOperation operation, const Completion& completion) {
  const bool command = is_command(operation.kind);
  if (has_status(completion, {ErrorCode::kConstraintViolation, ErrorCode::kProcedureCallFailed}))
    report().violation(fmt::format("{} answered {} with {}", completion.server, operation.text, completion.status));
  if (completion.outcome == Outcome::kCommitted) {
    acknowledged_ = std::max(acknowledged_, completion.index);
    bookmarked_[static_cast<size_t>(client)] = operation.began;
    operation.refused = operation.kind == Act::kUndo && completion.results[0].empty();
    if (!operation.refused && (!command || operation.write != 0))
      operation.seen = content_of_row(completion.results.back(), operation.text);
  } else if (completion.outcome == Outcome::kFailed) {
    // "Not found" counts as a refusal only for commands. Reads and writes also get it while a database is being
    // replaced.
    operation.refused = has_status(completion, {ErrorCode::kArgument, ErrorCode::kDatabaseExists}) ||
                        (command && has_status(completion, {ErrorCode::kDatabaseNotFound}));
  }
  env::trace(env::TraceLevel::kDebug, "workload", "{}: outcome {} on {} at log index {} {}", operation.text,
             static_cast<int>(completion.outcome), completion.server, completion.index,
             operation.seen ? operation.seen->to_string() : completion.status);

  if (completion.outcome == Outcome::kUnknown) {
    if (operation.kind == Act::kRead) return;
    group.doubts += command ? kMostDoubts : 1;  // so no command runs beside another
  } else {
    if (completion.outcome == Outcome::kFailed && !operation.refused) return;
    operation.answered = ++time_;
    const std::vector<CopyState> next = states_after(group.likely, operation);
    if (!operation.refused && !next.empty()) group.likely = next.front();
  }
  group.operations.push_back(std::move(operation));
}

CopyContent CopiesWorkload::content_of_row(const Rows& rows, const std::string& where) {
  const CopyContent content{integer_at(rows, 0, 0), integer_at(rows, 0, 1), integer_at(rows, 0, 2)};
  if (rows.size() != 1 || integer_at(rows, 0, 3) != content.cells || integer_at(rows, 0, 4) != content.cells) {
    report().violation(fmt::format("{} saw {} heads, the first {}, and {} of {} cells that fit it", where, rows.size(),
                                   content.to_string(), integer_at(rows, 0, 3), integer_at(rows, 0, 4)));
  }
  return content;
}

// ---- versions

CopyContent CopiesWorkload::content_of_root(const graph::GraphView& view, graph::DatabaseNo root,
                                            const std::string& where) {
  const graph::GraphView own(view.version().in(root));
  const std::vector<graph::NodeId> heads = nodes_of(own, "Head"), cells = nodes_of(own, "Cell");
  CopyContent content;
  for (const graph::NodeId head : heads) {
    content = {integer_property(own, head, "digest"), integer_property(own, head, "base"),
               integer_property(own, head, "cells")};
  }
  std::set<int64_t> fitting;
  for (const graph::NodeId cell : cells) {
    const int64_t slot = integer_property(own, cell, "slot");
    if (slot < content.cells && integer_property(own, cell, "value") == content.base + slot) fitting.insert(slot);
  }
  if (heads.size() > 1 || std::ssize(cells) != content.cells || fitting.size() != cells.size()) {
    report().violation(fmt::format("{}: root {} has {} heads, the last {}, and {} of {} cells that fit it", where, root,
                                   heads.size(), content.to_string(), fitting.size(), cells.size()));
  }
  return content;
}

// Inspects only a sample of the roots, because a run ends with many roots.
void CopiesWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  constexpr uint64_t kNewestRoots = 5;  // this many of the newest roots are in every sample
  const std::vector<graph::DatabaseNo> roots = whole_roots(view);
  for (size_t age = 0; age < roots.size(); age++) {
    if (random().below(age + 1) >= kNewestRoots) continue;
    const graph::DatabaseNo root = roots[roots.size() - 1 - age];
    const CopyContent content = content_of_root(view, root, where);
    const std::optional<graph::KeptGraph> kept = graph::kept_graph(view, root);
    if (!kept || kept->kind != graph::KeptGraph::Kind::kSnapshot || view.pin_cancelled()) continue;
    if (const CopyContent& first = snapshots_.emplace(root, content).first->second; first != content) {
      report().violation(fmt::format("{}: the snapshot in root {} has changed from {} to {}", where, root,
                                     first.to_string(), content.to_string()));
    }
  }
}

CopyState CopiesWorkload::state_of(const graph::GraphView& view, const Group& group) {
  const auto database_in = [&](graph::DatabaseNo root) {
    CopyState::Database database{.content = content_of_root(view, root, "at the end")};
    for (size_t i = 0; i < kSnapshotNames; i++) {
      if (const auto snapshot = graph::find_snapshot(view, root, fmt::format("s{}", i)))
        database.snapshots[i] = content_of_root(view, snapshot->number, "at the end");
    }
    return database;
  };
  CopyState state;
  for (size_t name = 0; name < kCopyNames; name++) {
    if (const auto record = graph::find_database(view, copy_name(group.number, name)))
      state.databases[name] = database_in(record->number);
    for (const graph::KeptGraph& dropped : graph::dropped_databases(view, copy_name(group.number, name)))
      state.dropped[name].push_back(database_in(dropped.number));
  }
  return state;
}

// ---- the audit

void CopiesWorkload::start_audit() {
  open_audit_step();
  look_at_all();
}

void CopiesWorkload::look_at_all() {
  const std::optional<graph::GraphView> view = leaders_view(acknowledged_);
  const size_t known = report().violations().size();
  std::vector<CopyState> states;
  for (size_t i = 0; view && i < groups_.size(); i++) states.push_back(state_of(*view, groups_[i]));
  if (!view || view->pin_cancelled()) {  // damaged
    report().forget_since(known);
    return cluster().scheduler().after(kLookAgainTime, [this] { look_at_all(); });
  }
  for (Group& group : groups_) {
    group.operations.push_back({.kind = Act::kLookAtAll,
                                .began = time_ + 1,
                                .answered = time_ + 2,
                                .all_seen = states[group.number],
                                .text = "the look at the end"});
    if (const auto violation = check_copies(group.operations, report().counted(kPurgedForRoom) > 0))
      report().violation(fmt::format("group {}: {}", group.number, *violation));
    report().count("operations checked", group.operations.size());
  }
  drop_next();
}

// In any order, since that decides which root is the last to hold a page.
void CopiesWorkload::drop_next() {
  const auto again = [this] { cluster().scheduler().after(kLookAgainTime, [this] { drop_next(); }); };
  const std::optional<graph::GraphView> view = leaders_view(acknowledged_);
  if (!view) return again();
  std::vector<std::string> statements;
  for (const graph::DatabaseRecord& database : graph::all_databases(*view)) {
    if (database.number == 0) continue;
    statements.push_back(
        fmt::format("DROP DATABASE `{}`{}", database.name, random().chance(0.7) ? " DESTROY DATA" : ""));
  }
  for (const graph::KeptGraph& dropped : graph::all_kept(*view, graph::KeptGraph::Kind::kDropped))
    statements.push_back(fmt::format("PURGE DATABASE `{}` ID {}", dropped.name, dropped.number));
  if (view->pin_cancelled()) return again();
  if (statements.empty()) return close_audit_step();
  driver(0).execute({.queries = {{statements[random().below(statements.size())]}}},
                    [this, again](const Completion& completion) {
                      acknowledged_ = std::max(acknowledged_, completion.index);
                      completion.outcome == Outcome::kCommitted ? drop_next() : again();
                    });
}

void CopiesWorkload::check_end(const graph::GraphView& view) {
  if (const std::optional<graph::DatabaseNo> root = view.version().root_after(0))
    report().violation(fmt::format("root {} is left after everything has been dropped and purged", *root));
  if (!view.system_records("database-kept/").empty()) report().violation("the record of a kept graph is left");
  if (content_of_root(view, 0, "at the end") != CopyContent())
    report().violation("the default database has a write of one of its copies");
}

}  // namespace graft::sim
