#include "server/statement/client_metrics.h"

#include "env/trace.h"
#include "replication/commit/write_route.h"

namespace graft::server {
namespace {

const prometheus::Histogram::BucketBoundaries kStatementBounds = {0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05,
                                                                  0.1,    0.5,    1,     5,     10,   60};

// In the order of cypher::QueryType.
constexpr std::array<const char*, 4> kKinds = {"read", "read_write", "write", "schema"};

}  // namespace

ClientMetrics::ClientMetrics()
    : failures_(prometheus::BuildCounter()
                    .Name("graft_failures_total")
                    .Help("Requests that ended with an error, by the code that the client was given.")
                    .Register(registry_)),
      by_database_(prometheus::BuildCounter()
                       .Name("graft_database_statements_total")
                       .Help("Statements that were answered, by the databaseID of SHOW DATABASES.")
                       .Register(registry_)),
      forwarded_(prometheus::BuildCounter()
                     .Name("graft_forwarded_requests_total")
                     .Help("Statements and transactions that this member carried on to the leader.")
                     .Register(registry_)
                     .Add({})) {
  databases_[0] = &by_database_.Add({{"database_id", "0"}});
  auto& statements = prometheus::BuildHistogram()
                         .Name("graft_statement_seconds")
                         .Help("How long statements took: reads until their first rows, writes until their commit.")
                         .Register(registry_);
  for (size_t i = 0; i < kKinds.size(); ++i) statements_[i] = &statements.Add({{"kind", kKinds[i]}}, kStatementBounds);
  // Create the series used by alerts and dashboards up front, so that their first increment is seen.
  for (ErrorCode code : {ErrorCode::kConflict, ErrorCode::kUnauthorized, ErrorCode::kAuthRateLimit})
    failures_.Add({{"code", std::string(neo4j_status(code))}});
}

void ClientMetrics::answered_in(graph::DatabaseNo database) {
  constexpr size_t kMaxSeries = 20'000;  // the series of dropped databases stay until there are this many
  MutexLock lock(mutex_);
  if (databases_.size() >= kMaxSeries && !databases_.contains(database)) {
    for (const auto& [number, counter] : std::exchange(databases_, {})) by_database_.Remove(counter);
  }
  prometheus::Counter*& counter = databases_[database];
  if (counter == nullptr) counter = &by_database_.Add({{"database_id", std::to_string(database)}});
  counter->Increment();
}

prometheus::ClientMetric::Histogram ClientMetrics::statement_times() const {
  prometheus::ClientMetric::Histogram all = statements_[0]->Collect().histogram;
  for (size_t kind = 1; kind < statements_.size(); ++kind) {
    const prometheus::ClientMetric::Histogram more = statements_[kind]->Collect().histogram;
    all.sample_count += more.sample_count;
    all.sample_sum += more.sample_sum;
    for (size_t i = 0; i < all.bucket.size(); ++i) all.bucket[i].cumulative_count += more.bucket[i].cumulative_count;
  }
  return all;
}

double ClientMetrics::failure_count() const {
  double count = 0;
  for (const prometheus::MetricFamily& family : failures_.Collect()) {
    for (const prometheus::ClientMetric& code : family.metric) count += code.counter.value;
  }
  return count;
}

void ClientMetrics::forwarded() {
  forwarded_.Increment();
  env::trace(env::TraceLevel::kDebug, replication::kRouteComponent, "forwarded");
}

void ClientMetrics::failed(ErrorCode code) { failures_.Add({{"code", std::string(neo4j_status(code))}}).Increment(); }

}  // namespace graft::server
