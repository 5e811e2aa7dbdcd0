#include "replication/members/fence_certificate.h"

#include <fmt/format.h>

#include "base/codec.h"
#include "env/signature.h"

namespace graft::replication {
namespace {

std::string fence_statement(raft::MemberId promoted, std::string_view cluster_id) {
  return fmt::format("graft fence {} {}", cluster_id, promoted);
}

}  // namespace

std::string make_fence_certificate(const env::KeyPair& key, raft::MemberId promoted, std::string_view cluster_id) {
  std::string certificate;
  ByteWriter(&certificate).u64(promoted);
  return certificate + env::sign(key, fence_statement(promoted, cluster_id));
}

std::optional<Member> signer_of_fence(std::string_view certificate, std::string_view cluster_id) {
  ByteReader in(certificate);
  Member signer;
  signer.id = in.u64();
  if (!in.ok()) return std::nullopt;
  std::optional<std::string> key = env::signer_of(fence_statement(signer.id, cluster_id), in.raw(in.remaining()));
  if (!key) return std::nullopt;
  signer.incarnation = std::move(*key);
  return signer;
}

}  // namespace graft::replication
