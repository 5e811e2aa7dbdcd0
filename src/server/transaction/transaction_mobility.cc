#include "server/transaction/transaction_mobility.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "graph/pages/layout.h"

namespace graft::server {
namespace {

using replication::Intents;
using replication::WorkKind;

// Other effects would happen twice, or depend on the member.
bool can_run_anywhere(cypher::Effects effects) {
  using enum cypher::Effect;
  return effects.empty() ||
         effects.only({kReadsGraph, kListsSchema, kWritesGraph, kReadsRecords, kFollowsChanges, kSearchesText});
}

graph::NextBlocks blocks_after(const graph::GivenIds& ids) {
  const auto after = [](const graph::IdRuns& given) {
    uint64_t next = 0;
    for (const graph::IdRuns::Run& run : given.runs()) next = std::max(next, graph::block_of(run.end - 1) + 1);
    return next;
  };
  return {after(ids.nodes), after(ids.relationships)};
}

// Whether it is certain that no leader has given these ids to another transaction.
bool may_give_again(const StatementDraws& draws, replication::ForkTransaction& writer) {
  if (draws.database != writer.database()) return false;
  if (!draws.period || writer.leadership()->id_period().includes(*draws.period)) return true;
  const auto record = replication::HandoverRecord::read(graph::GraphView(writer.base_point().version));
  return std::ranges::any_of(record.given, [&](const auto& given) { return given.period.includes(*draws.period); });
}

}  // namespace

TransactionMobility::TransactionMobility(RequestFlow& flow, const StatementServices& services,
                                         std::optional<Continuation> continuation)
    : services_(services),
      work_(flow, services),
      can_move_(continuation.has_value()),
      earlier_(std::move(continuation).value_or(Continuation())),
      told_{.can_move = can_move_} {}

void TransactionMobility::begin_on_leader() {
  if (!earlier_.holds_data || is_arriving_.exchange(true)) return;
  arrival_ = services_.replica.issue_ticket({WorkKind::kArrival});
}

void TransactionMobility::count_request(size_t bytes) {
  request_bytes_ += kBytesOfKeptRequest + bytes;
  can_move_ &= request_bytes_ <= kMaxMovableBytes;
}

void TransactionMobility::end() {
  work_.end();
  arrival_.reset();
}

// A transaction that has only read is never bound, since it can finish its reads on a former leader. One that is about
// to become bound counts as new work, since it can still move if a handover holds it back here.
bool TransactionMobility::try_declare(WorkKind kind_if_movable, bool writes) {
  const bool is_bound = !can_move_ && (writes || has_written_);
  return work_.try_begin({.kind = is_bound ? WorkKind::kBound : kind_if_movable,
                          .is_new = !has_written_ || told_.can_move,
                          .has_written = has_written_ && can_move_,
                          .is_arriving = is_arriving_,
                          .intents = intents_,
                          .database = database_});
}

void TransactionMobility::supply_sources(uint64_t statement, StatementSources& sources) const {
  if (const auto draws = earlier_.draws.find(statement); draws != earlier_.draws.end())
    sources.supply(draws->second.times, draws->second.numbers);
}

bool TransactionMobility::try_begin_statement(graph::DatabaseNo database, cypher::Effects effects, bool writes) {
  database_ = database;
  can_move_ &= can_run_anywhere(effects);
  // A transaction that has moved once gets the time to finish a statement, however often the leader changes.
  const bool is_awaited = writes || (has_written_ && (!is_short_ || earlier_.holds_data));
  return try_declare(is_awaited ? WorkKind::kRepeatable : WorkKind::kMovable, writes);
}

void TransactionMobility::before_run(uint64_t statement, replication::ForkTransaction& writer) {
  GRAFT_CHECK(!is_arriving_ || earlier_.holds_data);
  const graph::GraphTransaction::Progress before = writer.graph().progress();
  earlier_nodes_ = before.node_ids;
  earlier_relationships_ = before.relationship_ids;
  const auto draws = earlier_.draws.find(statement);
  if (draws != earlier_.draws.end() && draws->second.has_ids() && may_give_again(draws->second, writer))
    writer.graph().repeat_ids(std::make_shared<graph::GivenIds>(draws->second.ids));
}

// The ids of an answer that passes here are covered by the record of a later handover.
bool TransactionMobility::try_answer(uint64_t number, const Statement& statement, replication::ForkTransaction& writer,
                                     bool is_short) {
  const bool has_left_graph = statement.effects != nullptr && !statement.effects->empty();
  can_move_ &=
      !has_left_graph && (statement.sources == nullptr || statement.sources->complete()) && !writer.graph().is_huge();
  is_short_ = is_short;
  const bool has_written = writer.has_written();
  const WorkKind kind = !has_written ? WorkKind::kMovable
                        : !can_move_ ? WorkKind::kBound
                        : is_short   ? WorkKind::kMovable
                                     : WorkKind::kRepeatable;
  const bool holds_intents = !has_written && can_move_ && writer.holds_intents();
  const bool is_first = number == 0 && earlier_.statements == 0;
  intents_ = !holds_intents ? Intents::kNone : is_first ? Intents::kFirst : Intents::kHeld;
  return work_.try_begin({.kind = kind,
                          .is_new = false,
                          .has_written = has_written && can_move_,
                          .is_arriving = is_arriving_,
                          .intents = intents_,
                          .database = database_});
}

void TransactionMobility::answered(uint64_t statement, replication::ForkTransaction& writer) {
  has_written_ = writer.has_written();
  if (intents_ == Intents::kFirst) intents_ = Intents::kHeld;
  if (arrival_) arrival_->set_database(database_);
  if (statement + 1 >= earlier_.statements) {
    is_arriving_ = false;
    arrival_.reset();
  }
  const std::shared_ptr<const graph::GivenIds> given = writer.graph().given_ids();
  if (!can_move_ || given == nullptr) return;
  GRAFT_CHECK(given->nodes.size() >= earlier_nodes_ && given->relationships.size() >= earlier_relationships_);
  untold_ = {.ids = {given->nodes.after(earlier_nodes_), given->relationships.after(earlier_relationships_)}};
  earlier_nodes_ = given->nodes.size();
  earlier_relationships_ = given->relationships.size();
  if (!untold_.has_ids()) return;
  const storage::VersionRef applied = services_.replica.applied().version;
  const graph::Meta meta = applied ? graph::read_meta(applied.reader_of(writer.database())) : graph::Meta();
  if (!graph::NextBlocks{meta.next_node_block, meta.next_relationship_block}.covers(blocks_after(untold_.ids)))
    untold_.period = writer.leadership()->id_period();
}

bool TransactionMobility::try_commit(bool is_small) {
  GRAFT_CHECK(intents_ != Intents::kFirst);  // every statement has been answered
  if (!has_written_) return true;
  return work_.try_begin(
      {.kind = is_small && is_short_ ? WorkKind::kCommit : WorkKind::kBound, .is_new = false, .database = database_});
}

bool TransactionMobility::give_way_to_handover() {
  if (!work_.is_overdue()) return true;
  if (can_move_) try_declare(WorkKind::kMovable, false);  // fails only if the handover has stopped waiting
  return can_move_;
}

std::optional<TransactionNote> TransactionMobility::take_note(uint64_t statement, graph::DatabaseNo database,
                                                              StatementSources* sources, std::string bookmark) {
  if (!told_.can_move) return std::nullopt;
  can_move_ &= sources == nullptr || sources->complete();
  if (!can_move_) return told_ = TransactionNote();
  StatementDraws draws = std::exchange(untold_, {});
  if (sources != nullptr) sources->take_untold(&draws.times, &draws.numbers);
  if (draws.empty() && told_.holds_data == holds_data() && told_.bookmark == bookmark && told_database_ == database)
    return std::nullopt;
  GRAFT_CHECK(!told_database_ || told_database_ == database);  // the first statement has chosen the database
  told_database_ = draws.database = database;
  told_.holds_data = holds_data();
  told_.bookmark = bookmark;
  return TransactionNote{true, holds_data(), std::move(bookmark), statement, std::move(draws)};
}

std::optional<TransactionNote> TransactionMobility::set_lost_data(bool has_lost_data) {
  has_lost_data_ = has_lost_data;
  work_.set_lost_data(has_lost_data);
  if (!told_.can_move || !told_database_ || told_.holds_data == holds_data()) return std::nullopt;
  told_.holds_data = holds_data();
  return TransactionNote{.can_move = true, .holds_data = holds_data(), .draws = {.database = *told_database_}};
}

}  // namespace graft::server
