#include "tools/backup/seed_builder.h"

#include <utility>

#include <fmt/format.h>

#include "backup/log_entry.h"
#include "base/newer_format.h"
#include "graph/access/database_records.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/databases/kept_changes.h"
#include "graph/write/lost_ids.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/stored_progress.h"
#include "replication/members/fence_certificate.h"
#include "replication/members/member_records.h"

namespace graft::tools {
namespace {

constexpr uint64_t kSeedPageBatchBytes = 64 << 20;
constexpr uint64_t kSeedChangeBatchBytes = 1 << 20;

}  // namespace

Status SeedBuilder::add_page(const backup::PageKey& key, const backup::PageOrLink& content) {
  if (!pages_) pages_ = seed_->fork();
  pages_->select(key.root);
  if (const auto* link = std::get_if<storage::Link>(&content))
    pages_->link(link->source, {key.table, key.number, link->level});
  else pages_->put(key.table, key.number, std::get<storage::PageView>(content));
  return pages_->bytes_made() < kSeedPageBatchBytes ? Status() : commit();
}

Status SeedBuilder::end_pages(const backup::Manifest& manifest) {
  if (manifest.format > replication::kNewestFormat)
    return newer_format("the backup", manifest.format, replication::kNewestFormat);
  moment_ = manifest.moment;
  mark_ = manifest.mark;
  GRAFT_TRY(compare_sums(manifest.sums));
  if (manifest.one_database == 0) return {};
  changes_ = std::make_unique<replication::ForkWriter>(seed_->fork());
  replication::set_cluster_format(changes_->in(0), static_cast<replication::FormatVersion>(manifest.format));
  const std::optional<graph::DatabaseRecord> database =
      manifest.database_record.empty() ? graph::DatabaseRecord() : graph::decode_database(manifest.database_record);
  const std::optional<graph::Denials> denials = graph::decode_denials(manifest.denials);
  if (!database || !denials)
    return Error{ErrorCode::kCorruption, "the backup's description of its database is damaged"};
  // The schema and the triggers have come with the pages.
  GRAFT_TRY(graph::open_database(changes_->in(0), *database, {database->options, nullptr, *denials, ""}));
  return commit();
}

Status SeedBuilder::apply(const raft::LogEntry& entry) {
  GRAFT_CHECK(entry.index == moment_.position.index + 1);
  moment_.position.index = entry.index;
  if (backup::envelope_bytes(entry).empty()) return {};
  const Status applied = apply_envelope(entry.term, backup::envelope_bytes(entry));
  if (applied.ok()) return {};
  return Error{applied.error().code,
               fmt::format("log entry {} cannot be applied: {}", entry.index, applied.error().message)};
}

Status SeedBuilder::apply_envelope(raft::Term term, std::string_view bytes) {
  GRAFT_TRY_ASSIGN(const replication::Envelope envelope, replication::decode_envelope(bytes));
  if (envelope.time_us != 0) moment_.time = std::chrono::microseconds(envelope.time_us);
  if (!replication::fits(mark_, term, envelope)) return {};
  if (envelope.kind == replication::PayloadKind::kSums) return compare_sums(envelope.sums);
  mark_ = envelope.mark;
  has_time_ = envelope.time_us != 0;
  if (!changes_) changes_ = std::make_unique<replication::ForkWriter>(seed_->fork());
  GRAFT_TRY(changes_->replay(envelope));
  change_bytes_ += bytes.size();
  return change_bytes_ < kSeedChangeBatchBytes && changes_->fork().bytes_made() < kSeedPageBatchBytes ? Status()
                                                                                                      : commit();
}

Status SeedBuilder::commit() {
  std::unique_ptr<storage::Fork> fork = changes_ ? changes_->release_fork() : std::move(pages_);
  changes_ = nullptr;
  change_bytes_ = 0;
  return fork ? seed_->commit(std::move(fork)) : Status();
}

Status SeedBuilder::compare_sums(const std::string& expected) {
  GRAFT_TRY(commit());
  const std::string sums = graph::state_sums(graph::GraphView(seed_->store().applied())).to_string();
  if (sums == expected) return {};
  return Error{ErrorCode::kCorruption, fmt::format("the state sums are {}, but the cluster had {}", sums, expected)};
}

Result<SeedContent> SeedBuilder::settle() {
  GRAFT_TRY(commit());
  const graph::EntityCounts counts = graph::count_all_databases(seed_->store().applied());
  return SeedContent{moment_, counts.nodes, counts.relationships, has_time_};
}

Result<std::vector<std::string>> SeedBuilder::pause_background_statements() {
  GRAFT_TRY(commit());
  std::vector<std::string> paused;
  const storage::VersionRef version = seed_->store().applied();
  for (const graph::DatabaseRecord& database : graph::all_databases(graph::GraphView(version))) {
    if (!graph::has_background_statements(graph::GraphView(version.in(database.number)).catalog_data())) continue;
    if (!changes_) changes_ = std::make_unique<replication::ForkWriter>(seed_->fork());
    GRAFT_TRY(graph::pause_background_statements(changes_->in(database.number)));
    paused.push_back(database.name);
  }
  return paused;
}

Result<std::vector<std::string>> SeedBuilder::pause_expiry() {
  GRAFT_TRY(commit());
  std::vector<std::string> paused;
  const storage::VersionRef version = seed_->store().applied();
  for (graph::DatabaseRecord& database : graph::all_databases(graph::GraphView(version))) {
    if (!graph::pause_expiry(graph::GraphView(version.in(database.number)), &database.options)) continue;
    if (!changes_) changes_ = std::make_unique<replication::ForkWriter>(seed_->fork());
    graph::put_database(changes_->in(0), database);
    paused.push_back(database.name);
  }
  // The restore may be for the sake of a dropped database or a snapshot whose time has run out since.
  for (const auto kind : {graph::KeptGraph::Kind::kDropped, graph::KeptGraph::Kind::kSnapshot}) {
    for (graph::KeptGraph& kept : graph::all_kept(graph::GraphView(version), kind)) {
      if (std::exchange(kept.expires_ms, 0) == 0) continue;
      if (!changes_) changes_ = std::make_unique<replication::ForkWriter>(seed_->fork());
      graph::KeptChanges(changes_->in(0)).put(kept);
    }
  }
  return paused;
}

Result<SeedContent> SeedBuilder::finish(bool alone, std::string_view fence) {
  GRAFT_TRY_ASSIGN(const SeedContent content, settle());
  pages_ = seed_->fork();
  graph::skip_lost_entity_ids(*pages_);
  GRAFT_TRY(commit());
  changes_ = std::make_unique<replication::ForkWriter>(seed_->fork());
  graph::skip_lost_database_numbers(changes_->in(0));
  changes_->in(0).set_system_record(replication::kFenceCertificateKey, fence);
  GRAFT_TRY(commit());
  GRAFT_TRY(seed_->finish(alone));
  return content;
}

}  // namespace graft::tools
