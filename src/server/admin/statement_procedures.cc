// Each procedure has an unlisted form, NAME.onMember, which returns one member's part as a list of lists. The member
// that a client asks calls it on the others, under the client's login, and adds the parts up.

#include "server/admin/statement_procedures.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <cmath>
#include <functional>

#include "base/error_detail.h"
#include "cypher/query.h"
#include "graph/access/access_rights.h"
#include "graph/access/owner.h"
#include "server/admin/index_advice.h"

namespace graft::server {
namespace {

using cypher::ProcedureCall;
using graph::List;
using graph::Value;
using graph::ValueType;
using SharedStatistics = std::shared_ptr<StatementStatistics>;
using MemberPart = List (*)(StatementStatistics&, const ProcedureCall&);
using StatisticsRows = std::vector<std::vector<Value>>;

// Each member returns plans only for this many of its costliest statements.
constexpr size_t kStatementsWithPlans = 100;
constexpr uint64_t StatementTotals::* kTotalsFields[] = {
    &StatementTotals::calls,    &StatementTotals::errors, &StatementTotals::conflicts,       &StatementTotals::rows,
    &StatementTotals::total_ns, &StatementTotals::max_ns, &StatementTotals::max_memory_bytes};

Value counted(uint64_t number) { return Value::integer(static_cast<int64_t>(number)); }
Value in_ms(uint64_t ns) { return Value::floating(std::round(static_cast<double>(ns) / 1e3) / 1e3); }

template <class Texts>
Value list_of_strings(const Texts& texts) {
  List list;
  for (const std::string& text : texts) list.push_back(Value::string(text));
  return Value::list(std::move(list));
}

// Reads a list from another member. Missing items and items of the wrong type read as zero or empty.
class PartReader {
 public:
  explicit PartReader(const Value& list)
      : rest_(list.type() == ValueType::kList ? list.items() : std::span<const Value>()) {}

  bool done() const { return rest_.empty(); }
  bool has_number() const { return !done() && rest_.front().type() == ValueType::kInteger; }
  const Value& value() {
    static const Value kMissing;
    return rest_.empty() ? kMissing : std::exchange(rest_, rest_.subspan(1)).front();
  }
  uint64_t number() {
    const Value& next = value();
    return next.type() == ValueType::kInteger ? static_cast<uint64_t>(next.as_integer()) : 0;
  }
  std::string text() {
    const Value& next = value();
    return next.type() == ValueType::kString ? std::string(next.as_string()) : std::string();
  }

 private:
  std::span<const Value> rest_;
};

struct Gathered {
  List items;
  Value missing_members;
};

List own_part(const SharedStatistics& statistics, MemberPart part, const ProcedureCall& call) {
  call.query.refuse_briefly();
  if (statistics != nullptr) return part(*statistics, call);
  cypher::throw_error({ErrorCode::kProcedureCallFailed,
                       "This member keeps no statistics of statements: set statement_statistics to true.",
                       ErrorDetail::kStatisticsDisabled});
}

// Returns false if the member fails or does not answer by the deadline.
bool take_member_part(cypher::MemberRows& rows, const ProcedureCall& call, env::Duration deadline, List* items) {
  List row;
  while (call.query.monotonic() < deadline) {
    call.query.check();
    const Result<cypher::MemberRows::Step> step = rows.next(&row, std::chrono::milliseconds(20));
    if (!step.ok()) return false;
    if (*step == cypher::MemberRows::Step::kEnd) return true;
    if (*step == cypher::MemberRows::Step::kNotYet || row.empty()) continue;
    for (PartReader part(row[0]); !part.done();) items->push_back(part.value());
  }
  return false;
}

Gathered gather(const SharedStatistics& statistics, std::string_view procedure, MemberPart part,
                const ProcedureCall& call) {
  List items = own_part(statistics, part, call), missing;
  const cypher::ExecutionOptions& options = call.query.options();
  std::map<uint64_t, std::unique_ptr<cypher::MemberRows>> asked;
  for (const uint64_t id : options.other_members == nullptr ? std::vector<uint64_t>() : options.other_members->ids())
    asked[id] = options.other_members->run(id, options.database, fmt::format("CALL {}.onMember()", procedure), {});
  for (const auto& [id, rows] : asked) {
    if (!take_member_part(*rows, call, call.query.monotonic() + std::chrono::seconds(3), &items))
      missing.push_back(counted(id));
  }
  return {std::move(items), Value::list(std::move(missing))};
}

// Returns a test of whether the caller may see the statements of an identity, as for SHOW TRANSACTIONS.
std::function<bool(const std::string&)> visible_identities(const ProcedureCall& call) {
  const graph::AccessRights* rights = call.caller.rights;
  if (rights == nullptr || rights->unlimited()) return [](const std::string&) { return true; };
  std::map<std::string, std::string> names;
  for (const auto& [name, user] : graph::all_users(call.query.view().everything().unrecorded()))
    names[graph::user_identity(name, user)] = name;
  return [&call, rights, names = std::move(names),
          known = std::map<std::string, bool>()](const std::string& identity) mutable {
    const auto [answer, is_new] = known.try_emplace(identity);
    if (!is_new) return answer->second;
    call.query.check();
    const graph::Owner owner{identity, names.contains(identity) ? names.at(identity) : identity};
    return answer->second = owner.is_open_to(*rights, graph::PrivilegeAction::kShowTransaction, rights->database(),
                                             call.query.view());
  };
}

// ---- statements

struct ShownStatement {
  std::string query;
  StatementTotals totals;
  Value plan;
};

void sort_costliest_first(std::vector<ShownStatement>* statements) {
  std::ranges::stable_sort(*statements, std::greater(), [](const ShownStatement& s) { return s.totals.total_ns; });
}

uint64_t in_ns(env::Duration time) { return static_cast<uint64_t>(time / std::chrono::nanoseconds(1)); }

Value waits_part(const replication::WaitTotals& waits) {
  List part;
  for (const auto& blocker : waits.blockers)
    part.insert(part.end(), {Value::string(blocker.shape), counted(in_ns(blocker.time))});
  return Value::list(std::move(part));
}

replication::WaitTotals read_waits(PartReader in) {
  replication::WaitTotals waits;
  while (!in.done()) {
    const std::string shape = in.text();
    waits.add("", shape, std::chrono::nanoseconds(in.number()));
  }
  return waits;
}

Value main_blocker(const replication::WaitTotals& waits) {
  const auto most = std::ranges::max_element(waits.blockers, {}, &replication::WaitTotals::Blocker::time);
  return most == waits.blockers.end() || most->shape.empty() ? Value() : Value::string(most->shape);
}

List statements_part(StatementStatistics& statistics, const ProcedureCall& call) {
  std::vector<ShownStatement> statements;
  for (auto& [query, totals] : statistics.of(call.caller.database, visible_identities(call)))
    statements.push_back({query, std::move(totals), {}});
  sort_costliest_first(&statements);
  List part;
  for (const ShownStatement& statement : statements) {
    call.query.check();
    const auto plan = part.size() < kStatementsWithPlans ? statement.totals.plan.lock() : nullptr;
    List item = {Value::string(statement.query), plan == nullptr ? Value() : cypher::plan_outline(*plan)};
    for (const auto field : kTotalsFields) item.push_back(counted(statement.totals.*field));
    for (size_t bucket = 0; bucket < StatementTotals::kBuckets; ++bucket) {
      if (const uint64_t calls = statement.totals.calls_by_time[bucket]; calls != 0)
        item.insert(item.end(), {counted(bucket), counted(calls)});
    }
    item.push_back(waits_part(statement.totals.waits));  // a member without this item reads it as an empty bucket
    part.push_back(Value::list(std::move(item)));
  }
  return part;
}

std::vector<ShownStatement> merged_statements(const List& items) {
  std::map<std::string, ShownStatement> by_query;
  for (const Value& item : items) {
    PartReader in(item);
    const std::string query = in.text();
    ShownStatement& statement = by_query[query];
    statement.query = query;
    if (const Value& plan = in.value(); statement.plan.is_null() && plan.type() == ValueType::kList)
      statement.plan = plan;
    StatementTotals totals;
    for (const auto field : kTotalsFields) totals.*field = in.number();
    while (in.has_number()) {
      const size_t bucket = std::min<uint64_t>(in.number(), StatementTotals::kBuckets - 1);
      totals.calls_by_time[bucket] += in.number();
    }
    totals.waits = read_waits(PartReader(in.value()));
    statement.totals.add(totals);
  }
  std::vector<ShownStatement> statements;
  statements.reserve(by_query.size());
  for (auto& [query, statement] : by_query) statements.push_back(std::move(statement));
  sort_costliest_first(&statements);
  return statements;
}

uint64_t mean_ns(const StatementTotals& totals) { return totals.total_ns / std::max<uint64_t>(totals.calls, 1); }

StatisticsRows statement_rows(const Gathered& gathered, const ProcedureCall&) {
  StatisticsRows rows;
  for (const auto& [query, t, plan] : merged_statements(gathered.items)) {
    rows.push_back({Value::string(query), counted(t.calls), counted(t.errors), counted(t.conflicts), counted(t.rows),
                    in_ms(t.total_ns), in_ms(mean_ns(t)), in_ms(t.p99_ns()), in_ms(t.max_ns),
                    counted(t.max_memory_bytes), plan, gathered.missing_members, in_ms(in_ns(t.waits.time())),
                    main_blocker(t.waits)});
  }
  return rows;
}

// In the form of Neo4j's db.stats.retrieve, without single invocations.
StatisticsRows neo4j_query_rows(const Gathered& gathered) {
  StatisticsRows rows;
  for (const auto& [query, t, plan] : merged_statements(gathered.items)) {
    const Value times = Value::map({{"avg", counted(mean_ns(t) / 1000)}, {"max", counted(t.max_ns / 1000)}});
    const Value summary = Value::map({{"invocationCount", counted(t.calls)}, {"executionTimeInUs", times}});
    rows.push_back({Value::string("QUERIES"), Value::map({{"query", Value::string(query)},
                                                          {"invocationSummary", summary},
                                                          {"invocations", Value::list({})}})});
  }
  return rows;
}

// ---- advice

List advice_part(StatementStatistics& statistics, const ProcedureCall& call) {
  if (call.caller.rights != nullptr && call.caller.rights->read_access() != nullptr) {
    cypher::throw_error(ErrorCode::kForbidden, "Index advice tells of the whole graph, so " +
                                                   call.caller.rights->description() + " needs to read all of it.");
  }
  List part;
  const auto is_visible = visible_identities(call);
  for (const cypher::ScanTallies::Tally& tally : statistics.scans().of(call.caller.database)) {
    std::set<std::string> queries;
    for (const auto& [user, shape] : tally.statements)
      if (is_visible(user)) queries.insert(shape);
    const cypher::IndexCandidate& c = tally.candidate;
    part.push_back(Value::list({counted(c.entity == graph::EntityKind::kNode ? 0 : 1), Value::string(c.label_or_type),
                                counted(static_cast<uint64_t>(c.kind)), list_of_strings(c.equal_keys),
                                Value::string(c.last_key), counted(c.other_conditions ? 1 : 0), counted(tally.scanned),
                                counted(tally.kept), list_of_strings(queries)}));
  }
  return part;
}

cypher::ScanTallies::Tally read_tally(PartReader in) {
  cypher::ScanTallies::Tally tally;
  cypher::IndexCandidate& c = tally.candidate;
  c.entity = in.number() == 0 ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
  c.label_or_type = in.text();
  c.kind = static_cast<graph::IndexKind>(in.number());
  for (PartReader keys(in.value()); !keys.done();) c.equal_keys.push_back(keys.text());
  c.last_key = in.text();
  c.other_conditions = in.number() != 0;
  tally.scanned = in.number();
  tally.kept = in.number();
  for (PartReader queries(in.value()); !queries.done();) tally.statements.emplace("", queries.text());
  return tally;
}

StatisticsRows advice_rows(const Gathered& gathered, const ProcedureCall& call) {
  std::vector<cypher::ScanTallies::Tally> tallies;
  tallies.reserve(gathered.items.size());
  for (const Value& item : gathered.items) tallies.push_back(read_tally(PartReader(item)));
  StatisticsRows rows;
  for (const AdvisedIndex& index : advise_indexes(call.caller.view->unrecorded(), tallies)) {
    rows.push_back({Value::string(index.create_statement), list_of_strings(index.queries), counted(index.scanned),
                    counted(index.kept), gathered.missing_members});
  }
  return rows;
}

// ---- clearing

bool names_queries(const Value& section) {
  return section.type() == ValueType::kString && absl::AsciiStrToUpper(std::string(section.as_string())) == "QUERIES";
}

List clearing_part(StatementStatistics& statistics, const ProcedureCall& call) {
  if (!call.arguments.empty() && !names_queries(call.arguments[0]))
    cypher::throw_error(ErrorCode::kInvalidOptions, "Only the section 'QUERIES' can be cleared.");
  statistics.clear(call.caller.database);
  return {};
}

StatisticsRows clearing_rows(const Gathered& gathered, const ProcedureCall&) {
  const bool all = gathered.missing_members.items().empty();
  const std::string message =
      all ? "Data cleared." : "Data cleared, except on the members " + graph::to_text(gathered.missing_members) + ".";
  return {{Value::string("QUERIES"), Value::boolean(all), Value::string(message)}};
}

void add_gathering(cypher::ProcedureRegistry& registry, const SharedStatistics& statistics, cypher::ProcedureInfo info,
                   MemberPart part, StatisticsRows (*rows)(const Gathered&, const ProcedureCall&)) {
  info.effects = {cypher::Effect::kReadsGraph, cypher::Effect::kAsksMember};
  info.takes_long = true;
  cypher::ProcedureInfo on_member = info;
  info.call = [statistics, name = info.name, part, rows](const ProcedureCall& call) {
    return cypher::make_rows(rows(gather(statistics, name, part, call), call));
  };
  registry.add(std::move(info));
  on_member.inputs.clear();
  on_member.outputs = {{"part", "LIST<ANY>"}};
  on_member.call = [statistics, part](const ProcedureCall& call) {
    return cypher::make_rows({{Value::list(own_part(statistics, part, call))}});
  };
  const std::string alias = on_member.name + ".onMember";
  registry.add_alias(alias, std::move(on_member));
}

}  // namespace

void add_statement_procedures(cypher::ProcedureRegistry& registry, const SharedStatistics& statistics) {
  const cypher::ProcedureOutput missing{"missingMembers", "LIST<INTEGER>"};
  add_gathering(registry, statistics,
                {.name = "db.stats.statements",
                 .outputs = {{"query", "STRING"},
                             {"calls", "INTEGER"},
                             {"errors", "INTEGER"},
                             {"conflicts", "INTEGER"},
                             {"rows", "INTEGER"},
                             {"totalMs", "FLOAT"},
                             {"meanMs", "FLOAT"},
                             {"p99Ms", "FLOAT"},
                             {"maxMs", "FLOAT"},
                             {"maxMemory", "INTEGER"},
                             {"plan", "LIST<MAP>"},
                             missing,
                             {"waitMs", "FLOAT"},
                             {"blockedBy", "STRING"}},
                 .description = "What the database's statements have cost on all members, the costliest first."},
                statements_part, statement_rows);
  add_gathering(registry, statistics,
                {.name = "db.stats.indexAdvice",
                 .outputs = {{"createStatement", "STRING"},
                             {"queries", "LIST<STRING>"},
                             {"rowsScanned", "INTEGER"},
                             {"rowsKept", "INTEGER"},
                             missing},
                 .description = "The indexes that would have spared most reading, the most useful first."},
                advice_part, advice_rows);
  add_gathering(registry, statistics,
                {.name = "db.stats.clear",
                 .inputs = {{"section", "STRING", Value::string("QUERIES")}},
                 .outputs = {{"section", "STRING"}, {"success", "BOOLEAN"}, {"message", "STRING"}},
                 .admin = true,
                 .description = "Forgets the database's statements and advice on all members."},
                clearing_part, clearing_rows);
  if (statistics == nullptr) return;
  registry.amend("db.stats.retrieve", [&](cypher::ProcedureInfo& retrieve) {
    retrieve.call = [statistics, others = retrieve.call](const ProcedureCall& call) {
      if (!names_queries(call.arguments[0])) return others(call);
      return cypher::make_rows(neo4j_query_rows(gather(statistics, "db.stats.statements", statements_part, call)));
    };
  });
}

}  // namespace graft::server
