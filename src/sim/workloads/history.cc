#include "sim/workloads/history.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "graph/access/database_records.h"
#include "graph/history/history_table.h"
#include "sim/checkers/graph_facts.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kConsumer = 0, kPastReader = 1, kHistoryClients = 5;
constexpr uint64_t kThings = 12;  // about
constexpr int64_t kAllChanges = 1'000'000;
constexpr Duration kAuditRetryTime = std::chrono::milliseconds(50);

}  // namespace

HistoryWorkload::HistoryWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kHistoryClients),
      database_(random().chance(0.5) ? "default" : "shop"),
      enrichment_(random().chance(0.5) ? "FULL" : "DIFF"),
      audits_all_members_(seed % 4 == 0) {}

std::vector<std::string> HistoryWorkload::set_up() const {
  return {fmt::format("CREATE DATABASE `{}` IF NOT EXISTS", database_),
          fmt::format("ALTER DATABASE `{}` SET OPTION txLogEnrichment '{}'", database_, enrichment_),
          fmt::format("USE `{}` CREATE INDEX IF NOT EXISTS FOR (t:Thing) ON (t.stamp)", database_)};
}

void HistoryWorkload::operate(int client) {
  if (client == kConsumer) return follow_stream(client);
  client == kPastReader ? visit_past(client) : change(client);
}

void HistoryWorkload::expect(const Status& status, const std::string& where) {
  if (!status.ok()) report().violation(fmt::format("{}: {}", where, status.error().message));
}

// ---- writers

// Returns a positive number only if it has made a change.
Query HistoryWorkload::any_change(size_t number) {
  const std::string thing = "MATCH (a:Thing) WITH a SKIP $skip LIMIT 1 ";
  const std::string link = "MATCH ()-[r:LINK]->() WITH r SKIP $other / 2 LIMIT 1 ";
  const std::string texts[] = {
      "CREATE (:Thing {stamp: $stamp, name: $name})",
      "CREATE (:Thing {stamp: $stamp})-[:LINK {name: $name}]->(:Thing:Marked {list: [$skip, $other]})",
      thing + "MATCH (b:Thing) WITH a, b SKIP $other LIMIT 1 CREATE (a)-[:LINK {stamp: $stamp}]->(b)",
      thing + "SET a.stamp = $stamp, a.name = $name",
      thing + "SET a = {stamp: $stamp, size: $other}",
      thing + "WITH a WHERE NOT a:Marked SET a:Marked",
      "MATCH (a:Marked) WITH a LIMIT 2 REMOVE a:Marked, a.size",
      "MATCH (a:Thing) SET a.swept = $stamp",
      link + "SET r.stamp = $stamp, r.name = $name",
      link + "DELETE r",
      thing + "DETACH DELETE a",
      fmt::format("MATCH (a:Thing) WITH a SKIP {} DETACH DELETE a", kThings),
      "CREATE (a:Thing {name: $name})-[:LINK]->(a) DETACH DELETE a WITH 1 AS one LIMIT 0"};
  return {texts[random().below(std::size(texts))] + " RETURN count(*)",
          {{"stamp", integer(number)},
           {"skip", integer(random().below(kThings))},
           {"other", integer(random().below(kThings))},
           {"name", random().chance(0.2) ? graph::Value() : name_value(random().below(8))}}};
}

void HistoryWorkload::change(int client) {
  const size_t number = writes_.size();
  Transaction transaction{.queries = {any_change(number)},
                          .is_explicit = random().chance(0.3),
                          .database = database_,
                          .metadata = {{"write", integer(number)}}};
  const uint64_t dice = random().below(100);
  const bool undoes = dice < 15;
  if (undoes) {
    transaction.queries[0].text =
        "CALL db.history() YIELD txId WITH txId SKIP $skip / 3 LIMIT 1 CALL db.undo(txId) YIELD nodesRestored, "
        "nodesReverted, nodesDeleted, relationshipsRestored, relationshipsReverted, relationshipsDeleted "
        "RETURN nodesRestored + nodesReverted + nodesDeleted + relationshipsRestored + relationshipsReverted + "
        "relationshipsDeleted, txId";
  } else if (transaction.is_explicit) {
    while (random().chance(0.5)) transaction.queries.push_back(any_change(number));
  } else if (dice < 25) {
    transaction.in_batches = true;
    transaction.queries[0].text =
        "UNWIND [1, 2, 3] AS i CALL (i) { MATCH (a:Thing) WITH a SKIP $skip LIMIT 1 SET a.stamp = [$stamp, i] "
        "CREATE (a)-[:LINK]->(:Thing {size: i}) } IN TRANSACTIONS OF 2 ROWS RETURN 0";
  }
  writes_.push_back({.most_commits = transaction.in_batches ? 2u : 1u});
  write(client, undoes ? "undos" : "changes", std::move(transaction), [this, number](const Completion& completion) {
    Write& write = writes_[number];
    write.outcome = completion.outcome;
    // Several statements may cancel each other's changes.
    if (completion.outcome != Outcome::kCommitted || completion.results.size() > 1) return;
    write.has_changed = integer_at(completion.results[0], 0, 0) > 0;
    write.undone = integer_at(completion.results[0], 0, 1);
  });
}

// ---- the consumer

Transaction HistoryWorkload::poll(bool waits, int64_t limit) const {
  const std::string from = cursor_.empty() ? "CALL db.cdc.earliest() YIELD id AS cursor" : "WITH $cursor AS cursor";
  return {.queries = {{fmt::format("{} CALL db.cdc.{} YIELD id, txId, seq, event, metadata "
                                   "RETURN id, txId, seq, event, metadata.txMetadata.write LIMIT $limit",
                                   from, waits ? "wait(cursor, [], 0.3)" : "query(cursor)"),
                       {{"cursor", graph::Value::string(cursor_)}, {"limit", integer(limit)}}}},
          .read_only = true,
          .sends_bookmark = false,
          .database = database_};
}

void HistoryWorkload::consume(const Completion& completion, int64_t limit) {
  for (const ErrorCode code : {ErrorCode::kInvalidChangeIdentifier, ErrorCode::kChangeCaptureDisabled}) {
    if (completion.status == neo4j_status(code))
      report().violation(fmt::format("{} answered a poll with {}", completion.server, completion.status));
  }
  if (completion.outcome != Outcome::kCommitted) return;
  const Rows& rows = completion.results.back();
  const std::string where = fmt::format("the stream on {} at log index {}", completion.server, completion.index);
  for (size_t i = 0; i < rows.size(); i++) {
    const int64_t tx = integer_at(rows, i, 1), number = integer_at(rows, i, 4);
    expect(mirror_.apply(streamed_change(tx, integer_at(rows, i, 2), rows[i].at(3))), where);
    if (number >= 0) writes_.at(static_cast<size_t>(number)).commits.insert(tx);
    cursor_ = rows[i][0].as_string();
  }
  if (std::ssize(rows) < limit) mirror_.note_end();
  report().count("changes streamed", rows.size());
}

void HistoryWorkload::follow_stream(int client) {
  const bool waits = random().chance(0.4);
  const int64_t limit = random().chance(0.3) ? static_cast<int64_t>(random().between(1, 8)) : kAllChanges;
  Transaction transaction = poll(waits, limit);
  transaction.is_explicit = random().chance(0.3);
  read(client, waits ? "waits" : "polls", std::move(transaction),
       [this, limit](const Completion& completion) { consume(completion, limit); });
}

// ---- the past

Transaction HistoryWorkload::read_at(int64_t tx) {
  if (random().chance(0.5)) {
    return {.queries = {{std::string(kGraphFactsQuery)}},
            .read_only = true,
            .sends_bookmark = false,
            .database = fmt::format("{}@{}", database_, tx)};
  }
  return {.queries = {{fmt::format("USE `{}` AT $tx {}", database_, kGraphFactsQuery), {{"tx", integer(tx)}}}},
          .read_only = true,
          .sends_bookmark = false};
}

void HistoryWorkload::compare_read(int64_t tx, const Completion& completion) {
  if (completion.status == neo4j_status(ErrorCode::kArgument))
    report().violation(fmt::format("{} does not know commit {}", completion.server, tx));
  if (completion.outcome != Outcome::kCommitted) return;
  expect(mirror_.compare(tx, facts_of_row(completion.results[0].at(0))),
         fmt::format("the past or its copy on {} at log index {}", completion.server, completion.index));
}

void HistoryWorkload::visit_past(int client) {
  const auto last = static_cast<uint64_t>(mirror_.last_whole_tx());
  const uint64_t back = random().below(random().chance(0.8) ? std::min<uint64_t>(last + 1, 10) : last + 1);
  const int64_t tx = unread_copy_.value_or(static_cast<int64_t>(last - back));
  const auto compare = [this, tx](const Completion& completion) { compare_read(tx, completion); };
  if (std::exchange(unread_copy_, std::nullopt)) {
    Transaction of_copy{
        .queries = {{std::string(kGraphFactsQuery)}}, .read_only = true, .database = fmt::format("copy{}", copies_)};
    return read(client, "reads of copies", std::move(of_copy), compare);
  }
  if (random().chance(0.04)) {
    const std::string text = fmt::format("CREATE DATABASE copy{} AS COPY OF `{}` AT {}", ++copies_, database_, tx);
    return write(client, "copies", {.queries = {{text}}}, [this, tx](const Completion& completion) {
      if (completion.outcome == Outcome::kCommitted) unread_copy_ = tx;
    });
  }
  Transaction transaction = read_at(tx);
  transaction.is_explicit = random().chance(0.3);
  read(client, "reads of the past", std::move(transaction), compare);
}

// ---- the audit

void HistoryWorkload::start_audit() {
  open_audit_step();
  drain_stream();
}

// Consumes the rest of the stream, and then reads the state after each commit.
void HistoryWorkload::drain_stream() {
  Transaction transaction = poll(false, kAllChanges);
  transaction.queries.insert(transaction.queries.begin(), {"CALL db.history.window() YIELD lastTxId RETURN lastTxId"});
  transaction.is_explicit = true;
  transaction.read_only = false;  // linearizable
  driver(kConsumer).execute(std::move(transaction), [this](const Completion& completion) {
    consume(completion, kAllChanges);
    if (completion.outcome != Outcome::kCommitted)
      return cluster().scheduler().after(kAuditRetryTime, [this] { drain_stream(); });
    mirror_.note_end(integer_at(completion.results[0], 0, 0));
    // Reading a state undoes all later commits, so most runs give each commit to one member only.
    const size_t members = audits_all_members_ ? member_hosts().size() : 1;
    for (int64_t tx = 0; tx <= mirror_.last_whole_tx(); tx++) {
      for (size_t i = 0; i < std::max<size_t>(members, 1); i++) unaudited_.push_back({tx, static_cast<size_t>(tx) + i});
    }
    for (int client = 0; client < kHistoryClients; client++) {
      open_audit_step();
      audit_past(driver(client));
    }
    close_audit_step();
  });
}

void HistoryWorkload::audit_past(Driver& driver) {
  const auto retry = [this, &driver] {
    cluster().scheduler().after(kAuditRetryTime, [this, &driver] { audit_past(driver); });
  };
  if (unaudited_.empty()) return close_audit_step();
  const std::vector<std::string> hosts = member_hosts();
  if (hosts.empty()) return retry();
  const PastRead past = unaudited_.back();
  unaudited_.pop_back();
  Transaction transaction = read_at(past.tx);
  transaction.host = hosts[past.member % hosts.size()];
  driver.execute(std::move(transaction), [this, &driver, past, retry](const Completion& completion) {
    compare_read(past.tx, completion);
    if (completion.outcome != Outcome::kCommitted) {
      unaudited_.push_back(past);
      return retry();
    }
    report().count("states audited");
    audit_past(driver);
  });
}

// ---- checks

// Samples the graph itself as an independent check: the stream and past states both come from the history table.
void HistoryWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  const std::optional<graph::DatabaseRecord> record = graph::find_database(view, database_);
  if (!record) return;
  const graph::GraphView own(view.version().in(record->number));
  const auto tx = static_cast<int64_t>(graph::read_history_state(own.reader()).last_tx);
  if (sampled_.contains(tx)) return;
  GraphFacts facts = facts_of_view(own);
  if (!own.pin_cancelled()) sampled_[tx] = {where, std::move(facts)};
}

void HistoryWorkload::check_write(size_t number) {
  const Write& write = writes_[number];
  const size_t most = write.outcome == Outcome::kFailed ? 0 : write.most_commits;
  if (write.commits.size() > most || (write.has_changed && write.commits.empty())) {
    report().violation(fmt::format("write {}, which has {}, is in the stream as the commits {}", number,
                                   most == 0 ? "failed" : "not failed", write.commits));
  } else if (write.has_changed && write.undone >= 0) {
    expect(mirror_.check_undo(write.undone, *write.commits.begin()), "an undo");
    report().count("undos checked");
  }
}

void HistoryWorkload::check_end(const graph::GraphView& view) {
  inspect(view, "at the end");
  for (const auto& [tx, sample] : sampled_) {
    // A write that its client gave up may even commit after the audit.
    if (tx > mirror_.last_whole_tx()) report().count("commits after the audit");
    else expect(mirror_.compare(tx, sample.second), sample.first);
  }
  for (size_t number = 0; number < writes_.size(); number++) check_write(number);
}

}  // namespace graft::sim
