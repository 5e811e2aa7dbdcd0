#include "sim/workloads/sessions.h"

#include <map>
#include <set>

#include <fmt/format.h>

#include "sim/checkers/progress.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kSessionClients = 9;
constexpr int64_t kOpeningFunds = 10;

Query load_funds(uint64_t account) {
  return {"MATCH (a:Account {id: $id}) RETURN a.funds", {{"id", integer(account)}}};
}

}  // namespace

SessionsWorkload::SessionsWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kSessionClients),
      accounts_(uint64_t{4} << seed % 3),
      reads_tenant_first_(seed % 2 == 0) {}

std::vector<std::string> SessionsWorkload::set_up() const {
  return {"CREATE CONSTRAINT accounts IF NOT EXISTS FOR (a:Account) REQUIRE a.id IS UNIQUE",
          "CREATE INDEX nights IF NOT EXISTS FOR (s:Stay) ON (s.night)",
          "MERGE (t:Tenant) ON CREATE SET t.funds = 0, t.views = 0",
          fmt::format("UNWIND range(0, {}) AS id MERGE (a:Account {{id: id}}) ON CREATE SET a.funds = {}", accounts_,
                      kOpeningFunds)};  // the last account is only read
}

void SessionsWorkload::operate(int client) {
  if (random().chance(0.08)) return draw_accounts(client);
  const uint64_t dice = random().below(10);
  dice < 5 ? transfer(client) : dice < 7 ? book(client) : dice < 9 ? count_view(client) : audit(client);
}

Transaction SessionsWorkload::begin_session() {
  Transaction transaction;
  transaction.is_explicit = true;
  transaction.longest_pause = std::chrono::milliseconds(random().chance(0.3) ? 20 : 2);
  if (reads_tenant_first_) transaction.queries = {{"MATCH (t:Tenant) RETURN t.funds"}};
  return transaction;
}

void SessionsWorkload::contend(int client, const std::string& what, Transaction transaction, Done done) {
  if (transaction.is_explicit && random().chance(0.01)) transaction.dies_after = 3 * kReservationTimeout;
  if (transaction.is_explicit && random().chance(0.04))
    transaction.queries[0].text = lengthened(transaction.queries[0].text);
  auto judge = [this, what, statements = transaction.queries.size(), done = std::move(done)](const Completion& ended) {
    const std::optional<std::string> starved = check_progress(statements, ended, kReservationTimeout);
    if (starved && !cluster().ignores_reservations()) report().violation(what + ": " + *starved);
    if (statements > 1) report().count(fmt::format("transactions with {} conflicts", ended.conflicts.size()));
    if (done != nullptr) done(ended);
  };
  write(client, what, std::move(transaction), std::move(judge));
}

// An account may be overdrawn as far as its partner covers that. The partner is only read, which invites a write skew.
void SessionsWorkload::transfer(int client) {
  const uint64_t from = random().below(accounts_), to = (from + random().between(1, accounts_ - 1)) % accounts_;
  Transaction transaction = begin_session();
  const size_t first = transaction.queries.size();
  const auto save = [first](uint64_t account, size_t loaded, int64_t sign) {
    const auto funds = [=](const std::vector<Rows>& earlier) {
      const int64_t cover = integer_at(earlier[first], 0, 0) + integer_at(earlier[first + 2], 0, 0);
      return graph::Map{{"funds", integer(integer_at(earlier[loaded], 0, 0) + sign * (cover * 2 / 3))}};
    };
    return Query{"MATCH (a:Account {id: $id}) SET a.funds = $funds", {{"id", integer(account)}}, funds};
  };
  transaction.queries.insert(transaction.queries.end(), {load_funds(from), load_funds(to), load_funds(from ^ 1),
                                                         save(from, first, -1), save(to, first + 1, 1)});
  contend(client, "transfers", std::move(transaction));
}

// Several clients in a row want the same night, which has no node yet.
void SessionsWorkload::book(int client) {
  const graph::Map night = {{"night", integer(bookings_++ / 3)}};
  Transaction transaction = begin_session();
  if (random().chance(0.7)) transaction.queries.push_back(load_funds(accounts_));  // looks like the start of a transfer
  transaction.queries.push_back({random().chance(0.5)
                                     ? "MATCH (s:Stay {night: $night}) RETURN count(s)"
                                     : "MATCH (s:Stay) WHERE $night <= s.night < $night + 1 RETURN count(s)",
                                 night});
  const auto stays = [](const std::vector<Rows>& earlier) {
    return graph::Map{{"stays", integer(integer_at(earlier.back(), 0, 0))}};
  };
  transaction.queries.push_back({"WITH $stays AS stays WHERE stays = 0 CREATE (:Stay {night: $night})", night, stays});
  contend(client, "bookings", std::move(transaction));
}

// A large statement that reads other accounts after each change, so that it may have to widen its request.
void SessionsWorkload::draw_accounts(int client) {
  Transaction transaction;
  transaction.is_explicit = random().chance(0.7);
  transaction.queries = {
      {"MATCH (t:Tenant), (first:Account {id: 0}) WITH abs(first.funds) + t.views AS lot "
       "UNWIND [i IN range(0, $accounts - 1, 3) | (lot + i) % $accounts] + range(100, 1100) AS id "
       "MATCH (a:Account {id: id}) SET a.drawn = a.funds",
       {{"accounts", integer(accounts_)}}}};
  contend(client, "draws", std::move(transaction));
}

void SessionsWorkload::count_view(int client) {
  Transaction transaction;
  transaction.is_explicit = random().chance(0.8);
  transaction.queries = {{"MATCH (t:Tenant) SET t.views = t.views + 1 CREATE (:View)"}};
  if (transaction.is_explicit && random().chance(0.2))
    transaction.queries.push_back({"MATCH (t:Tenant) RETURN t.views - COUNT { (:View) }"});
  contend(client, "views", std::move(transaction), [this](const Completion& completion) {
    views_unknown_ += completion.outcome == Outcome::kUnknown ? 1 : 0;
    if (completion.outcome != Outcome::kCommitted) return;
    ++views_committed_;
    if (completion.results.size() == 2 && integer_at(completion.results[1], 0, 0) != 0)
      report().violation("a transaction read a counter that differs from the number of views");
  });
}

// Runs in the access mode WRITE, so the server may move it to newer versions between its statements.
void SessionsWorkload::audit(int client) {
  Transaction transaction = begin_session();
  for (uint64_t account = 0; account < accounts_; ++account) transaction.queries.push_back(load_funds(account));
  execute(client, "audits", std::move(transaction), [this](const Completion& completion) {
    if (!completion.conflicts.empty()) report().violation("a transaction that only reads got a conflict");
    if (completion.outcome != Outcome::kCommitted) return;
    int64_t sum = 0;
    for (const Rows& rows : completion.results) sum += integer_at(rows, 0, 0);
    if (sum != static_cast<int64_t>(accounts_) * kOpeningFunds)
      report().violation(fmt::format("an audit found {} in {} accounts", sum, accounts_));
  });
}

void SessionsWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  std::map<int64_t, int64_t> couples;
  int64_t surplus = 0;
  for (const graph::NodeId account : nodes_of(view, "Account")) {
    couples[integer_property(view, account, "id") / 2] += integer_property(view, account, "funds");
    surplus += integer_property(view, account, "funds") - kOpeningFunds;
  }
  if (surplus != 0) report().violation(fmt::format("{}: the accounts have a surplus of {}", where, surplus));
  for (const auto& [couple, funds] : couples)
    if (funds < 0) report().violation(fmt::format("{}: couple {} has {}", where, couple, funds));
  std::set<int64_t> nights;
  for (const graph::NodeId stay : nodes_of(view, "Stay"))
    if (!nights.insert(integer_property(view, stay, "night")).second) report().violation(where + ": a double booking");
  for (const graph::NodeId tenant : nodes_of(view, "Tenant")) {
    if (integer_property(view, tenant, "views") != std::ssize(nodes_of(view, "View")))
      report().violation(where + ": the counter differs from the number of views");
  }
}

void SessionsWorkload::check_end(const graph::GraphView& view) {
  const int64_t views = std::ssize(nodes_of(view, "View"));
  if (views < views_committed_ || views > views_committed_ + views_unknown_) {
    report().violation(fmt::format("{} views are stored; {} were acknowledged, and {} more may have happened", views,
                                   views_committed_, views_unknown_));
  }
}

}  // namespace graft::sim
