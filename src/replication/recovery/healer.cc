#include "replication/recovery/healer.h"

#include <utility>

namespace graft::replication {
namespace {

constexpr env::Duration kAgainWithoutRoom = std::chrono::seconds(1);

}  // namespace

void Healer::install_snapshot(std::shared_ptr<storage::Store> store, std::function<void(Status)> done) {
  log_role_.post([this, store = std::move(store), done = std::move(done)]() mutable {
    Result<std::unique_ptr<raft::LogFile>> log = files_.begin_log_after(store->durable_meta());
    if (!log.ok() && log.error().code == env::kNoRoom) {
      room_.ran_out();
      log_role_.post_after(kAgainWithoutRoom, [this, store = std::move(store), done = std::move(done)]() mutable {
        install_snapshot(std::move(store), std::move(done));
      });
      return;
    }
    role_.post([this, log = std::move(log), store = std::move(store), done = std::move(done)]() mutable {
      if (!log.ok()) return done(log.error());
      files_.end_healing(std::move(*log), std::move(store));
      done(Status());
      host_.on_healed();
    });
  });
}

void Healer::on_snapshot_failed(Error error) { host_.on_heal_failed(error.message); }

}  // namespace graft::replication
