#pragma once

// Periodically reads the whole graph and compares it with the version's state sums, so that damage in pages that nobody
// reads is found while other members still have them intact. Background role, in slices with long pauses.

#include <functional>
#include <memory>
#include <optional>

#include "base/result.h"
#include "env/clock.h"
#include "env/role_handle.h"
#include "graph/write/recount.h"

namespace graft::replication {

class Scrubber {
 public:
  static constexpr size_t kSliceItems = 2000;
  static constexpr int kPauseFactor = 9;  // a tenth of the time at most

  // newest: the version to read; empty: none yet. differs: called when the pages do not match the state sums.
  Scrubber(env::Duration interval, env::RoleHandle role, const env::Clock& clock,
           std::function<storage::VersionRef()> newest, std::function<void(Error)> differs);

  void poll();  // any role; call periodically
  void stop();  // any role; ends a scrub in progress

 private:
  void check();
  void step();
  void finish();

  const env::Duration interval_;
  env::RoleHandle role_;
  const env::Clock& clock_;
  const std::function<storage::VersionRef()> newest_;
  const std::function<void(Error)> differs_;
  env::Duration last_at_;
  std::unique_ptr<graph::StateSumsRecount> recount_;  // in progress
  bool stopped_ = false;
};

}  // namespace graft::replication
