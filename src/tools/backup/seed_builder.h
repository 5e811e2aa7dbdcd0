#pragma once

#include <memory>
#include <string>

#include "backup/manifest.h"
#include "replication/commit/fork_writer.h"
#include "replication/recovery/seed.h"

namespace graft::tools {

// Describes the source of a seed.
struct SeedContent {
  backup::Moment moment;
  uint64_t nodes = 0, relationships = 0;
  bool has_time = true;  // false: the last commit has no time, and moment.time is an earlier one
};

// Rebuilds a state in a seed: add_page for all pages of a version, end_pages, apply for the log after it, finish.
class SeedBuilder {
 public:
  explicit SeedBuilder(std::unique_ptr<replication::SeedWriter> seed) : seed_(std::move(seed)) {}

  Status add_page(const backup::PageKey& key, const backup::PageOrLink& content);
  // Checks the pages against the manifest, whose slices are not used.
  Status end_pages(const backup::Manifest& manifest);
  // Applies the next entry as a member would. Verifies the state sums that entries carry.
  Status apply(const raft::LogEntry& entry);
  const backup::Moment& moment() const { return moment_; }
  // Makes all that was added the seed's applied version.
  Result<SeedContent> settle();
  replication::SeedWriter& seed() { return *seed_; }
  // See graph::pause_expiry. Returns the names of those databases.
  Result<std::vector<std::string>> pause_expiry();
  Result<std::vector<std::string>> pause_background_statements();  // likewise
  // Skips the ids of commits that the state may lack. `fence` is the certificate that the new cluster shows to the
  // former members (replication/members/fence_certificate.h); an earlier certificate is always removed.
  Result<SeedContent> finish(bool alone, std::string_view fence = {});

 private:
  Status apply_envelope(raft::Term term, std::string_view bytes);
  Status commit();
  Status compare_sums(const std::string& expected);

  const std::unique_ptr<replication::SeedWriter> seed_;
  std::unique_ptr<storage::Fork> pages_;              // not committed yet
  std::unique_ptr<replication::ForkWriter> changes_;  // not committed yet
  uint64_t change_bytes_ = 0;
  backup::Moment moment_;
  replication::ChainMark mark_;
  bool has_time_ = true;
};

}  // namespace graft::tools
