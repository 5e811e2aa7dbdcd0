#include "tools/follow/position.h"

#include "env/posix/terminal.h"
#include "tables/answer_parts.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {

using graph::Value;

Status PositionStore::claim() {
  // As a write, this statement is ordered after a commit of an earlier run that is still under way, or defeats that
  // commit.
  GRAFT_TRY_ASSIGN(const auto rows, graph_.rows("MATCH (p:_GraftFollow) SET p.token = $token RETURN properties(p)",
                                                {{"token", Value::string(token_)}}));
  if (rows.empty()) return {};
  if (rows.size() > 1)
    return bad_input(
        "the graph has several positions. Run the command with --unfollow, and then with --follow --resync");
  const auto text = [&](const char* name) { return std::string(text_of(part_of(rows[0][0], name))); };
  const Value mapping = part_of(rows[0][0], "mapping"), time = part_of(rows[0][0], "commit_time");
  position_ = {text("source"),
               text("options"),
               text("slot"),
               text("skipped"),
               {text("snapshot"), parse_lsn(text("snapshot_lsn"))}};
  if (const Value retired = part_of(rows[0][0], "retired"); retired.type() == graph::ValueType::kBytes) {
    GRAFT_TRY_ASSIGN(position_.retired, decode_footprint(retired.as_bytes()));
  }
  GRAFT_TRY_ASSIGN(position_.footprint,
                   decode_footprint(mapping.type() == graph::ValueType::kBytes ? mapping.as_bytes() : ""));
  position_.checkpoint = {parse_lsn(text("lsn")), {parse_lsn(text("commit_lsn"))}};
  if (time.type() == graph::ValueType::kDateTime)
    position_.checkpoint.last_commit.time_us =
        time.as_date_time().seconds * 1'000'000 + time.as_date_time().nanos / 1000;
  return {};
}

Status PositionStore::replace(Position next, const Work& work) {
  GRAFT_CHECK(!next.source.empty());
  const graph::Map properties{{"source", Value::string(next.source)},
                              {"options", Value::string(next.options)},
                              {"slot", Value::string(next.slot)},
                              {"snapshot", Value::string(next.snapshot.xids)},
                              {"snapshot_lsn", Value::string(lsn_text(next.snapshot.end))},
                              {"retired", Value::bytes(encode_footprint(next.retired))},
                              {"skipped", Value::string(next.skipped)},
                              {"mapping", Value::bytes(encode_footprint(next.footprint))}};
  GRAFT_TRY(commit(properties, next.checkpoint, work));
  position_ = std::move(next);
  return {};
}

Status PositionStore::advance(const Checkpoint& next, const Work& work) {
  GRAFT_CHECK(exists() && next.lsn >= position_.checkpoint.lsn);
  GRAFT_TRY(commit({}, next, work));
  position_.checkpoint = next;
  return {};
}

Status PositionStore::commit(graph::Map properties, const Checkpoint& next, const Work& work) {
  const int64_t time_us = next.last_commit.time_us;
  properties.emplace_back("lsn", Value::string(lsn_text(next.lsn)));
  properties.emplace_back("commit_lsn", Value::string(lsn_text(next.last_commit.lsn)));
  properties.emplace_back(
      "commit_time",
      time_us <= 0 ? Value()
                   : Value::date_time({time_us / 1'000'000, static_cast<int32_t>(time_us % 1'000'000 * 1000), 0, ""}));
  const graph::Map parameters{{"token", Value::string(token_)},
                              {"lsn", Value::string(lsn_text(position_.checkpoint.lsn))},
                              {"next", Value::map(std::move(properties))}};
  const std::string find =
      exists() ? "MATCH (p:_GraftFollow {token: $token, lsn: $lsn})"
               : "OPTIONAL MATCH (o:_GraftFollow) WITH o WHERE o IS NULL CREATE (p:_GraftFollow {token: $token})";
  const auto attempt = [&]() -> Status {
    GRAFT_TRY_ASSIGN(const auto found, graph_.rows(find + " SET p += $next RETURN 1", parameters));
    if (found.size() != 1) return try_again("another program or a restore has changed the position in the graph");
    return work ? work({std::bind_front(&Client::run, &graph_), &graph_}) : Status();
  };
  constexpr uint64_t kUsualAttempts = 4;  // a retry holds its reads from its first statement, so it rarely fails
  for (uint64_t attempts = 1;; ++attempts) {
    Status done = graph_.transaction(attempt);
    if (done.ok() || done.error().code != ErrorCode::kConflict) return done;
    if (attempts == kUsualAttempts)
      warn(
          "a transaction keeps conflicting with other writers of the graph, and is tried again. If the lag grows, "
          "pause those writers, or raise the servers' reservation_timeout_ms.");
    env::pause_for(std::chrono::milliseconds(5));
  }
}

Result<std::optional<std::string>> stored_slot(Client& graph) {
  GRAFT_TRY_ASSIGN(const auto rows, graph.rows("MATCH (p:_GraftFollow) RETURN p.slot"));
  return rows.empty() ? std::nullopt : std::optional(std::string(text_of(rows[0][0])));
}

Status remove_position(Client& graph) { return graph.run("MATCH (p:_GraftFollow) DETACH DELETE p"); }

}  // namespace graft::tools::follow
