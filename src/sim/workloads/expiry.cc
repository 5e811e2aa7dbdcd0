#include "sim/workloads/expiry.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kExpiryClients = 5;
constexpr int64_t kSessionLifeMs = 1500, kLeaseLifeMs = 0;
constexpr int64_t kNeverMs = std::numeric_limits<int64_t>::max();
constexpr int kHubLinks = 1100;            // more than one commit of the expiry deletes
constexpr uint64_t kRefreshedOwners = 16;  // the newest ones
constexpr Duration kExpiryTime = std::chrono::seconds(15), kExpiryPollTime = std::chrono::milliseconds(200);

// Returns the time `ms` as an integer, a float or a zoned datetime, depending on `dice`.
graph::Value expiring_value(int64_t ms, uint64_t dice) {
  if (dice < 4) return integer(ms);
  if (dice < 5) return graph::Value::floating(static_cast<double>(ms) + 0.5);
  const int32_t offset_seconds = (static_cast<int32_t>(dice) - 7) * 5 * 3600;
  return graph::Value::date_time({ms / 1000, static_cast<int32_t>(ms % 1000) * 1'000'000, offset_seconds, {}});
}

// Values that must never expire, although each would be long overdue if it were read as a time.
std::vector<graph::Value> lasting_values() {
  return {graph::Value(),
          graph::Value::string("1970-01-02T00:00:00Z"),
          graph::Value::boolean(false),
          graph::Value::floating(std::numeric_limits<double>::quiet_NaN()),
          graph::Value::date({1}),
          graph::Value::local_date_time({1, 0}),
          graph::Value::list({integer(1)})};
}

uint64_t links_of(const graph::GraphView& view, graph::NodeId owner) {
  return view.degree(owner, graph::Direction::kBoth, {});
}

}  // namespace

ExpiryWorkload::ExpiryWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kExpiryClients),
      clocks_(cluster),
      hub_due_ms_(clocks_.earliest_since_ms(Duration::zero()) + static_cast<int64_t>(random().between(5000, 11000))),
      owners_{{.due_ms = hub_due_ms_}} {}

std::vector<std::string> ExpiryWorkload::set_up() const {
  return {"CREATE INDEX IF NOT EXISTS FOR (o:Owner) ON (o.number)",
          fmt::format("CREATE INDEX IF NOT EXISTS FOR (s:Session) ON (s.seen) OPTIONS {{expireAfter: '{}ms'}}",
                      kSessionLifeMs),
          fmt::format("CREATE INDEX IF NOT EXISTS FOR ()-[l:LEASE]-() ON (l.seen) OPTIONS {{expireAfter: '{}ms'}}",
                      kLeaseLifeMs),
          fmt::format("MERGE (o:Owner {{number: 0}}) WITH o WHERE o.due IS NULL SET o.due = {}, o.links = {} "
                      "CREATE (s:Session {{number: 0, seen: {}}})-[:HAS]->(s) "
                      "FOREACH (i IN range(1, {}) | CREATE (o)-[:HAS]->(s)-[:HAS]->(o))",
                      hub_due_ms_, kHubLinks, hub_due_ms_ - kSessionLifeMs, kHubLinks / 2)};
}

// ---- clients

// Returns the parameters $due, the time of expiry, and $seen, the property value that leads to that time.
graph::Map ExpiryWorkload::choose_time(bool for_lease, bool may_last) {
  if (may_last && random().chance(0.06)) {
    const std::vector<graph::Value> values = lasting_values();
    return {{"due", integer(kNeverMs)}, {"seen", values[random().below(values.size())]}};
  }
  // Most are short, so that refreshes race with the deletion. The long ones are within reach of a clock's jump.
  const uint64_t left_ms = random().below(may_last && random().chance(0.2) ? 12'000 : 500);
  const int64_t due_ms = clocks_.reached_ms() + static_cast<int64_t>(left_ms);
  return {{"due", integer(due_ms)},
          {"seen", expiring_value(due_ms - (for_lease ? kLeaseLifeMs : kSessionLifeMs), random().below(10))}};
}

void ExpiryWorkload::operate(int client) {
  constexpr const char* kCreations[] = {
      "CREATE (o:Owner {number: $number, due: $due, links: 1})-[:HAS]->(:Session {number: $number, seen: $seen})",
      "CREATE (o:Owner {number: $number, due: $due, links: 1})-[:LEASE {seen: $seen}]->(:Place)"};
  // A hub that was due may have lost relationships by the time it is refreshed.
  constexpr const char* kRefreshes[] = {
      "MATCH (o:Owner {number: $number}), (s:Session {number: $number}) WHERE o.due < $due "
      "SET s.seen = $seen, o.due = $due, o.links = COUNT { (o)--() }",
      "MATCH (o:Owner {number: $number})-[l:LEASE]->() WHERE o.due < $due SET l.seen = $seen, o.due = $due"};
  const bool creates = random().chance(0.25);
  if (creates) owners_.push_back({.has_lease = random().chance(0.5)});
  const size_t age = creates ? 0 : random().below(std::min<uint64_t>(owners_.size(), kRefreshedOwners));
  const size_t number = !creates && random().chance(0.01) ? 0 : owners_.size() - 1 - age;
  const bool has_lease = owners_[number].has_lease;
  graph::Map parameters = choose_time(has_lease, number != 0 && (creates || random().chance(0.2)));
  parameters.emplace_back("number", integer(number));
  Transaction transaction{
      .queries = {{fmt::format("{} RETURN o.due", (creates ? kCreations : kRefreshes)[has_lease ? 1 : 0]), parameters}},
      .is_explicit = random().chance(0.4)};
  write(client, creates ? "creations" : "refreshes", std::move(transaction), [this, number](const Completion& ended) {
    if (ended.outcome != Outcome::kCommitted || ended.results[0].empty()) return;
    std::optional<int64_t>& due_ms = owners_[number].due_ms;
    due_ms = std::max(due_ms.value_or(0), integer_at(ended.results[0], 0, 0));
  });
}

// ---- checks

void ExpiryWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  const int64_t reached_ms = clocks_.reached_ms();
  std::set<int64_t> sessions;
  for (const graph::NodeId node : nodes_of(view, "Session")) sessions.insert(integer_property(view, node, "number"));
  size_t leases = 0;
  for (const graph::NodeId owner : nodes_of(view, "Owner")) {
    const int64_t number = integer_property(view, owner, "number"), due_ms = integer_property(view, owner, "due");
    if (number < 0 || number >= std::ssize(owners_)) return report().violation(where + ": an unknown owner");
    const bool has_lease = owners_[static_cast<size_t>(number)].has_lease;
    leases += has_lease ? 1 : 0;
    if (due_ms < reached_ms) continue;
    if (std::cmp_equal(links_of(view, owner), integer_property(view, owner, "links")) &&
        (has_lease || sessions.contains(number)))
      continue;
    report().violation(fmt::format("{}: {} {} is due at {}, and was deleted when the majority had reached {}", where,
                                   has_lease ? "lease" : "session", number, due_ms, reached_ms));
  }
  if (const size_t places = nodes_of(view, "Place").size(); places != leases)
    report().violation(fmt::format("{}: {} leases were made, and {} of their places are there", where, leases, places));
}

void ExpiryWorkload::start_audit() {
  open_audit_step();
  await_expiry(clocks_.majority_ms(), cluster().scheduler().now() + kExpiryTime);
}

// Waits until no entity is overdue. The query avoids the indexes that expiry itself relies on.
void ExpiryWorkload::await_expiry(int64_t now_ms, Duration deadline) {
  const Query overdue{
      "MATCH (s:Session) WITH collect(s.number) AS sessions MATCH (o:Owner) "
      "WHERE o.due < $now AND (o.number IN sessions OR EXISTS { (o)--() }) RETURN collect(o.number)",
      {{"now", integer(now_ms)}}};
  driver(0).execute({.queries = {overdue}}, [this, now_ms, deadline](const Completion& completion) {
    if (completion.outcome == Outcome::kCommitted) {
      const std::vector<int64_t> left = integers_of(completion.results[0].at(0).at(0));
      if (left.empty()) return close_audit_step();
      if (cluster().scheduler().now() > deadline)
        return report().violation(fmt::format("the sessions and leases {} were due before {}, and stay", left, now_ms));
    }
    cluster().scheduler().after(kExpiryPollTime, [this, now_ms, deadline] { await_expiry(now_ms, deadline); });
  });
}

void ExpiryWorkload::check_end(const graph::GraphView& view) {
  inspect(view, "at the end");
  std::map<int64_t, int64_t> stored;  // when each is due
  for (const graph::NodeId owner : nodes_of(view, "Owner")) {
    const int64_t number = integer_property(view, owner, "number");
    stored[number] = integer_property(view, owner, "due");
    if (links_of(view, owner) == 0) report().count(number == 0 ? kHubExpired : kExpired);
  }
  for (int64_t number = 0; number < std::ssize(owners_); number++) {
    const int64_t acknowledged = owners_[static_cast<size_t>(number)].due_ms.value_or(0);
    if (stored[number] < acknowledged)
      report().violation(
          fmt::format("owner {} was told {}, and has the time {}", number, acknowledged, stored[number]));
  }
}

}  // namespace graft::sim
