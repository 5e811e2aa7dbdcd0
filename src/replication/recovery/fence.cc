#include "replication/recovery/fence.h"

#include <fmt/format.h>

#include "env/trace.h"
#include "env/trace_limited.h"
#include "replication/members/fence_certificate.h"

namespace graft::replication {

Fence::Fence(const Identity& identity, const PeerDirectory& peers, StatusBoard& board, env::FileSystem& fs,
             const std::string& directory, env::RoleHandle background)
    : identity_(identity),
      peers_(peers),
      board_(board),
      fs_(fs),
      path_(directory + "/fenced"),
      background_(std::move(background)) {
  if (const auto offer = fs_.read_file(fmt::format("{}/{}", directory, kLateFenceFile)); offer.ok())
    late_offer_ = *offer;
  if (const Result<bool> exists = fs_.exists(path_); exists.ok() && !*exists) return;
  const Result<std::string> stored = fs_.read_file(path_);
  const std::optional<Member> signer = stored.ok() ? signer_of_fence(*stored, identity_.cluster_id) : std::nullopt;
  if (signer) raise(signer->id, *stored);
  else env::trace(env::TraceLevel::kWarning, "fence", "{} is unreadable or for another cluster, and is ignored", path_);
}

void Fence::on_certificate(std::string_view certificate) {
  if (promoted_ != 0) return;
  const std::optional<Member> signer = signer_of_fence(certificate, identity_.cluster_id);
  if (!signer || !peers_.is_member(*signer)) return;
  raise(signer->id, certificate);
  background_.post([this] { store(); });
}

void Fence::raise(raft::MemberId promoted, std::string_view certificate) {
  GRAFT_CHECK(promoted_ == 0);
  promoted_ = promoted;
  set_certificate(certificate);
  board_.problems().raise(ProblemKind::kFenced,
                          fmt::format("this cluster is fenced and serves only direct reads in the mode READ, because "
                                      "node {} was promoted to replace it",
                                      promoted),
                          {}, std::to_string(promoted));
  board_.on_connection_failed(promoted, Direction::kOutgoing, explain_absence(promoted, {}));
  env::trace(env::TraceLevel::kError, "fence", "{}", board_.check_not_fenced().error().message);
}

std::string Fence::certificate() const {
  MutexLock lock(mutex_);
  return certificate_;
}

void Fence::set_certificate(std::string_view certificate) {
  MutexLock lock(mutex_);
  certificate_ = certificate;
}

std::string Fence::explain_absence(raft::MemberId id, const std::string& reason) const {
  return id == promoted_ ? "it was promoted, and belongs to the new cluster" : reason;
}

void Fence::on_members_changed() {
  // The problem outlives a core, and so may have been raised by this object's predecessor.
  for (const raft::MemberId id : board_.cluster().removed)
    board_.problems().clear(ProblemKind::kFenced, std::to_string(id));
  if (promoted_ == 0 || !board_.is_removed(promoted_)) return;
  env::trace(env::TraceLevel::kWarning, "fence", "the fence is lifted, because node {} was removed", promoted_);
  promoted_ = 0;
  set_certificate({});
  background_.post([this] { store(); });
}

void Fence::store() {
  GRAFT_CHECK(background_.is_current());
  if (board_.halted()) return;  // the directory may belong to another core by now
  const std::string certificate = this->certificate();
  const Status stored = certificate.empty() ? fs_.remove_tree(path_) : env::replace_file(fs_, path_, certificate);
  if (stored.ok()) return;
  env::trace_limited(env::TraceLevel::kWarning, "fence", "the fence's state is not stored yet: {}",
                     stored.error().message);
  background_.post_after(std::chrono::seconds(1), [this] { store(); });
}

}  // namespace graft::replication
