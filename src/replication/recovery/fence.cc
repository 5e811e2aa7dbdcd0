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
  std::string reason = fmt::format(
      "this cluster is fenced and refuses writes, because node {0} was promoted to replace it. Use the new cluster, or "
      "keep this one with CALL db.bolt.removeRaftNode({0})",
      promoted);
  env::trace(env::TraceLevel::kError, "fence", "{}", reason);
  board_.set_fence(std::string(certificate), std::move(reason));
}

void Fence::on_members_changed() {
  if (promoted_ == 0 || !board_.is_removed(promoted_)) return;
  env::trace(env::TraceLevel::kWarning, "fence", "the fence is lifted, because node {} was removed", promoted_);
  promoted_ = 0;
  board_.set_fence({}, {});
  background_.post([this] { store(); });
}

void Fence::store() {
  GRAFT_CHECK(background_.is_current());
  if (board_.halted()) return;  // the directory may belong to another core by now
  const std::string certificate = board_.fence_certificate();
  const Status stored = certificate.empty() ? fs_.remove_tree(path_) : env::replace_file(fs_, path_, certificate);
  if (stored.ok()) return;
  env::trace_limited(env::TraceLevel::kWarning, "fence", "the fence's state is not stored yet: {}",
                     stored.error().message);
  background_.post_after(std::chrono::seconds(1), [this] { store(); });
}

}  // namespace graft::replication
