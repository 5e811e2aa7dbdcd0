#include "sim/workloads/bank.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

using graph::Direction;
using graph::GraphView;
using graph::NodeId;
using graph::Value;

constexpr int64_t kAccounts = 8;
constexpr int64_t kStart = 100;
constexpr int kBankClients = 6;

const std::string kBothAccounts = "MATCH (a:Account {number: $from}), (b:Account {number: $to}) ";
const std::string kMoveMoney = "SET a.balance = a.balance - $amount, b.balance = b.balance + $amount ";
const std::string kRecordTransfer =
    "CREATE (a)<-[:FROM {amount: $amount}]-(:Transfer {number: $number})-[:TO {amount: $amount}]->(b)";

// The client computes the new balances, so the transaction must not be repeated on the server with other old ones.
std::vector<Query> read_and_overwrite(const graph::Map& parameters, int64_t amount) {
  const auto balances = [amount](const std::vector<Rows>& earlier) {
    return graph::Map{{"a", integer(integer_at(earlier[0], 0, 0) - amount)},
                      {"b", integer(integer_at(earlier[0], 0, 1) + amount)}};
  };
  return {{kBothAccounts + "RETURN a.balance, b.balance", parameters},
          {kBothAccounts + "SET a.balance = $a, b.balance = $b " + kRecordTransfer, parameters, balances}};
}

// One row for each account of [low, high): its balance, and those of the transfers that exist.
Query read_balances(int64_t low, int64_t high, const std::vector<int64_t>& transfers) {
  graph::List numbers;
  for (const int64_t number : transfers) numbers.push_back(integer(number));
  return {
      "OPTIONAL MATCH (t:Transfer) WHERE t.number IN $numbers WITH collect(t.number) AS seen "
      "MATCH (a:Account) WHERE $low <= a.number < $high RETURN a.balance, seen",
      {{"low", integer(low)}, {"high", integer(high)}, {"numbers", Value::list(std::move(numbers))}}};
}

}  // namespace

BankWorkload::BankWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kBankClients) {}

std::vector<std::string> BankWorkload::set_up() const {
  return {fmt::format("UNWIND range(0, {}) AS n MERGE (a:Account {{number: n}}) ON CREATE SET a.balance = {}",
                      kAccounts - 1, kStart)};
}

void BankWorkload::operate(int client) { random().chance(0.7) ? transfer(client) : audit(client); }

void BankWorkload::transfer(int client) {
  const int64_t number = std::ssize(transfers_);
  const uint64_t from = random().below(kAccounts), to = (from + 1 + random().below(kAccounts - 1)) % kAccounts;
  const auto amount = static_cast<int64_t>(random().between(1, 20));
  const graph::Map parameters{
      {"number", integer(number)}, {"from", integer(from)}, {"to", integer(to)}, {"amount", integer(amount)}};
  transfers_.emplace_back();
  Transaction transaction;
  const uint64_t dice = random().below(10);
  transaction.is_explicit = dice >= 6;
  if (dice < 6) transaction.queries = {{kBothAccounts + kMoveMoney + kRecordTransfer, parameters}};
  else if (dice < 8) transaction.queries = read_and_overwrite(parameters, amount);
  else transaction.queries = {{kBothAccounts + kMoveMoney, parameters}, {kBothAccounts + kRecordTransfer, parameters}};
  write(client, "transfers", std::move(transaction), [this, client, number](const Completion& completion) {
    transfers_[static_cast<size_t>(number)] = {completion.outcome, completion.index};
    if (completion.outcome != Outcome::kCommitted) return;
    acknowledged_.push_back(number);
    last_of_client_[client] = number;
  });
}

void BankWorkload::audit(int client) {
  Transaction transaction;
  transaction.read_only = random().chance(0.5);
  transaction.sends_bookmark = random().chance(transaction.read_only ? 0.8 : 0.2);
  transaction.is_explicit = random().chance(0.4);
  std::vector<int64_t> expected;
  if (!transaction.read_only)
    expected.assign(acknowledged_.end() - std::min<ptrdiff_t>(std::ssize(acknowledged_), 5), acknowledged_.end());
  if (transaction.sends_bookmark && last_of_client_.contains(client)) expected.push_back(last_of_client_[client]);
  const int64_t first_part = transaction.is_explicit ? kAccounts / 2 : kAccounts;
  transaction.queries = {read_balances(0, first_part, expected)};
  if (transaction.is_explicit) transaction.queries.push_back(read_balances(first_part, kAccounts, {}));
  const char* kind = transaction.read_only ? "a read with a bookmark" : "a linearizable read";
  read(client, "reads", std::move(transaction), [this, kind, expected](const Completion& completion) {
    if (completion.outcome == Outcome::kCommitted) check_audit(completion, kind, expected);
  });
}

// expected: transfers that the read has to see.
void BankWorkload::check_audit(const Completion& completion, const char* kind, const std::vector<int64_t>& expected) {
  const std::string where = fmt::format("on {} at log index {}", completion.server, completion.index);
  int64_t accounts = 0, total = 0;
  for (const Rows& rows : completion.results) {
    for (size_t row = 0; row < rows.size(); row++, accounts++) total += integer_at(rows, row, 0);
  }
  if (accounts != 0 && (accounts != kAccounts || total != kAccounts * kStart))  // none: before the set-up
    report().violation(fmt::format("a read {} sees {} accounts that hold {}", where, accounts, total));
  const Rows& first = completion.results[0];
  const std::vector<int64_t> seen = first.empty() ? std::vector<int64_t>() : integers_of(first[0].at(1));
  for (const int64_t number : expected) {
    if (std::ranges::count(seen, number) > 0) continue;
    report().violation(fmt::format("{} {} does not see transfer {}, committed at log index {}", kind, where, number,
                                   transfers_[static_cast<size_t>(number)].committed_at));
  }
}

void BankWorkload::inspect(const GraphView& view, const std::string& where) {
  const std::vector<NodeId> accounts = nodes_of(view, "Account");
  if (accounts.empty()) return;  // before the set-up
  int64_t total = 0;
  for (NodeId node : accounts) total += integer_property(view, node, "balance");
  if (accounts.size() != kAccounts || total != kAccounts * kStart) {
    report().violation(
        fmt::format("{}: {} accounts hold {} instead of {}", where, accounts.size(), total, kAccounts * kStart));
  }
  if (++inspections_ % 64 == 0) check_balances(view, where);
}

void BankWorkload::check_balances(const GraphView& view, const std::string& where) {
  const auto from = view.catalog().type("FROM"), to = view.catalog().type("TO");
  const auto amount = view.catalog().property_key("amount");
  if (!from || !to || !amount) return;
  for (NodeId account : nodes_of(view, "Account")) {
    int64_t balance = kStart;
    graph::NeighbourCursor cursor;
    graph::NeighbourRun run;
    view.expand(account, Direction::kIncoming, {}, &cursor);
    while (cursor.next(&run)) {
      for (uint32_t i = 0; i < run.count; i++) {
        const Value v = view.relationship_property(run.relationship(i), *amount);
        const int64_t moved = v.type() == graph::ValueType::kInteger ? v.as_integer() : 1'000'000;
        balance += run.type == *to ? moved : -moved;
      }
    }
    const int64_t stored = integer_property(view, account, "balance");
    if (balance == stored) continue;
    report().violation(fmt::format("{}: account {} holds {}, its transfers say {}", where,
                                   integer_property(view, account, "number"), stored, balance));
  }
}

void BankWorkload::check_end(const GraphView& view) {
  check_balances(view, "at the end");
  std::map<int64_t, int> seen;
  for (NodeId node : nodes_of(view, "Transfer")) {
    seen[integer_property(view, node, "number")]++;
    if (view.degree(node, Direction::kOutgoing, {}) != 2)
      report().violation("at the end: a transfer without its two accounts");
  }
  for (int64_t number = 0; number < std::ssize(transfers_); number++) {
    const Transfer& t = transfers_[static_cast<size_t>(number)];
    const int times = seen[number];
    if (times > 1) report().violation(fmt::format("transfer {} happened {} times", number, times));
    if (t.outcome == Outcome::kCommitted && times == 0)
      report().violation(fmt::format("transfer {}, acknowledged at log index {}, is lost", number, t.committed_at));
    if (t.outcome == Outcome::kFailed && times > 0)
      report().violation(fmt::format("transfer {} failed and yet happened", number));
  }
}

}  // namespace graft::sim
