#include "sim/workloads/keys.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "env/trace.h"
#include "graph/access/database_records.h"
#include "graph/pages/receipt_table.h"
#include "sim/checkers/progress.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kKeyClients = 6;
constexpr const char* kKeyDatabases[] = {"default", "brief"};
constexpr size_t kLasting = 0, kBrief = 1;
constexpr int64_t kBriefWindowMs = 2500;  // outlasts an election
constexpr int64_t kWindowMarginMs = 500;  // no attempt begins this close to the end of the window
constexpr Duration kSettleRetryTime = std::chrono::milliseconds(50);

std::optional<graph::GraphView> key_database(const graph::GraphView& view, size_t database) {
  const std::optional<graph::DatabaseRecord> record = graph::find_database(view, kKeyDatabases[database]);
  if (!record) return std::nullopt;
  return graph::GraphView(view.version().in(record->number));
}

size_t count_receipts(const graph::GraphView& view) {
  const graph::ReceiptReader receipts(view.reader(), view.meta());
  size_t count = 0;
  for (std::optional<graph::Receipt> at = receipts.next(); at; at = receipts.next(&*at)) count++;
  return count;
}

}  // namespace

std::string KeysWorkload::Key::name() const { return fmt::format("key {} of {}", number, kKeyDatabases[database]); }

KeysWorkload::KeysWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kKeyClients), clocks_(cluster), held_(kKeyClients) {}

std::vector<std::string> KeysWorkload::set_up() const {
  return {fmt::format("CREATE DATABASE brief IF NOT EXISTS OPTIONS {{idempotencyWindow: '{}ms'}}", kBriefWindowMs),
          "MERGE (c:Counter) ON CREATE SET c.value = 0", "USE brief MERGE (c:Counter) ON CREATE SET c.value = 0"};
}

// ---- clients

void KeysWorkload::operate(int client) {
  Key*& held = held_[static_cast<size_t>(client)];
  if (held == nullptr || !is_within_window(*held, kWindowMarginMs)) held = &choose_key();
  Key& key = *held;
  if (key.answered && key.database == kLasting && random().chance(0.1)) return misuse(client, key);
  write(client, key.answered ? "repetitions" : "increments", increment(key),
        [this, &key, &held](const Completion& completion) {
          note_outcome(key, completion);
          if (completion.outcome == Outcome::kCommitted && random().chance(0.8)) held = nullptr;
        });
}

KeysWorkload::Key& KeysWorkload::choose_key() {
  const size_t database = random().below(keys_.size());
  std::deque<Key>& keys = keys_[database];
  if (!keys.empty() && random().chance(0.35)) {
    // Prefer the newest key, whose transaction is usually still running.
    Key& used = random().chance(0.5) ? keys.back() : keys[random().below(keys.size())];
    if (is_within_window(used, kWindowMarginMs)) return used;
  }
  return keys.emplace_back(Key{.database = database,
                               .number = keys.size(),
                               .two_statements = random().chance(0.25),
                               .rows = random().between(1, 4),
                               .first_sent = cluster().scheduler().now()});
}

// A receipt is stamped by one member's clock, but is dropped according to the clocks of the majority.
bool KeysWorkload::is_within_window(const Key& key, int64_t margin_ms) {
  return key.database == kLasting ||
         clocks_.reached_ms() + margin_ms < clocks_.earliest_since_ms(key.first_sent) + kBriefWindowMs;
}

Transaction KeysWorkload::increment(const Key& key) {
  const std::string add = "MATCH (c:Counter) SET c.value = c.value + 1 WITH c.value AS value ";
  const std::string mark = "CREATE (:Effect {key: $key, value: value}) WITH value ";
  const std::string answer = "UNWIND range(1, $rows) AS row RETURN value";
  const graph::Map parameters{{"key", integer(key.number)}, {"rows", integer(key.rows)}};
  Transaction transaction{.queries = {{add + mark + answer, parameters}},
                          .is_explicit = key.two_statements || random().chance(0.4),
                          .database = kKeyDatabases[key.database],
                          .metadata = {{"graft.idempotencyKey", name_value(key.number)}}};
  if (key.two_statements) {
    // On a retry, the second statement has the same parameters only if the first statement got the same answer.
    const auto value = [](const std::vector<Rows>& earlier) {
      return graph::Map{{"value", integer(integer_at(earlier[0], 0, 0))}};
    };
    transaction.queries = {{add + answer, parameters}, {"WITH $value AS value " + mark + answer, parameters, value}};
  }
  if (key.number % 16 == 0) transaction.queries[0].text = lengthened(transaction.queries[0].text);
  return transaction;
}

// With a key, an unknown outcome is reported as a transient error. So a failure says nothing about the effect.
void KeysWorkload::note_outcome(Key& key, const Completion& completion) {
  const bool committed = completion.outcome == Outcome::kCommitted, in_time = is_within_window(key, 0);
  const int64_t value = committed ? integer_at(completion.results[0], 0, 0) : -1;
  env::trace(env::TraceLevel::kDebug, "workload", "{}: outcome {} on {} at log index {}, value {} {}", key.name(),
             static_cast<int>(completion.outcome), completion.server, completion.index, value, completion.status);
  key.answered = key.answered || committed;
  // A try that its client has given up may still be on its way.
  if (key.database == kBrief && (!in_time || completion.outcome == Outcome::kUnknown)) key.may_lapse = true;
  if (!in_time) return;
  if (completion.status == neo4j_status(ErrorCode::kAlreadyCommitted))
    report().violation(fmt::format("{} refused a faithful repetition of {}", completion.server, key.name()));
  if (!committed) return;
  if (!key.value) key.value = value;
  for (const Rows& rows : completion.results) {
    std::vector<int64_t> values;
    for (size_t row = 0; row < rows.size(); row++) values.push_back(integer_at(rows, row, 0));
    if (values == std::vector(key.rows, *key.value)) continue;
    report().violation(fmt::format("{} has {} rows of the value {}, and {} answered {}", key.name(), key.rows,
                                   *key.value, completion.server, values));
  }
}

void KeysWorkload::misuse(int client, const Key& key) {
  Key other = key;
  other.rows++;
  write(client, "keys with other parameters", increment(other), [this, &key](const Completion& completion) {
    if (completion.outcome == Outcome::kCommitted)
      report().violation(fmt::format("{} accepted {} with other parameters", completion.server, key.name()));
  });
}

void KeysWorkload::start_audit() {
  for (int client = 0; client < kKeyClients; client++) {
    open_audit_step();
    settle(client);
  }
}

void KeysWorkload::settle(int client) {
  Key* const key = held_[static_cast<size_t>(client)];
  if (key == nullptr || !is_within_window(*key, kWindowMarginMs)) return close_audit_step();
  driver(client).execute(increment(*key), [this, client, key](const Completion& completion) {
    note_outcome(*key, completion);
    if (completion.outcome == Outcome::kCommitted) return close_audit_step();
    cluster().scheduler().after(kSettleRetryTime, [this, client] { settle(client); });
  });
}

// ---- checks

void KeysWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  clocks_.reached_ms();  // the members may have changed
  for (size_t database = 0; database < keys_.size(); database++) {
    const std::optional<graph::GraphView> own = key_database(view, database);
    if (!own) continue;
    const size_t effects = nodes_of(*own, "Effect").size();
    for (const graph::NodeId counter : nodes_of(*own, "Counter")) {
      const int64_t value = integer_property(*own, counter, "value");
      if (std::cmp_equal(value, effects)) continue;
      report().violation(
          fmt::format("{}: the counter of {} is {} after {} effects", where, kKeyDatabases[database], value, effects));
    }
  }
}

void KeysWorkload::check_end(const graph::GraphView& view) {
  for (size_t database = 0; database < keys_.size(); database++) {
    const std::optional<graph::GraphView> own = key_database(view, database);
    own ? check_database(*own, database) : report().violation(fmt::format("{} is lost", kKeyDatabases[database]));
  }
}

void KeysWorkload::check_database(const graph::GraphView& view, size_t database) {
  std::map<int64_t, std::set<int64_t>> effects;  // the values that were written under each key
  std::set<int64_t> values;
  for (const graph::NodeId node : nodes_of(view, "Effect")) {
    const int64_t value = integer_property(view, node, "value");
    effects[integer_property(view, node, "key")].insert(value);
    if (!values.insert(value).second)
      report().violation(fmt::format("the value {} of {} was given out twice", value, kKeyDatabases[database]));
  }
  const size_t receipts = count_receipts(view);
  if (receipts > effects.size() || (database == kLasting && receipts < effects.size())) {
    report().violation(
        fmt::format("{} has {} receipts for {} keys", kKeyDatabases[database], receipts, effects.size()));
  } else {
    report().count(kDropped, effects.size() - receipts);
  }
  for (const Key& key : keys_[database]) {
    const std::set<int64_t>& own = effects[static_cast<int64_t>(key.number)];
    if (own.size() > 1 && !key.may_lapse) report().violation(fmt::format("{} has the effects {}", key.name(), own));
    if (own.empty() && key.answered) report().violation(key.name() + " was acknowledged, and has had no effect");
    if (!own.empty() && key.value && *key.value != *own.begin())
      report().violation(fmt::format("{} got the value {}, and has the effects {}", key.name(), *key.value, own));
  }
}

}  // namespace graft::sim
