#pragma once

// A member's signed statement that it has been promoted to replace its cluster (ADR 0015). Only `recover --fence` makes
// one. The certificate is no secret and does not reveal the cluster's id, so anybody may fetch it and pass it on.

#include <optional>
#include <string>
#include <string_view>

#include "env/key_pair.h"
#include "replication/members/member.h"

namespace graft::replication {

// The system record in which the new cluster keeps the certificate.
inline constexpr std::string_view kFenceCertificateKey = "cluster/fence";
// The file in the promoted member's directory that has the certificate instead, if the fence was added later.
inline constexpr std::string_view kLateFenceFile = "late-fence";

std::string make_fence_certificate(const env::KeyPair& key, raft::MemberId promoted, std::string_view cluster_id);
// The id and incarnation of the signer, or nullopt if the certificate is invalid or for another cluster. The caller
// must check that the signer is a member.
std::optional<Member> signer_of_fence(std::string_view certificate, std::string_view cluster_id);

}  // namespace graft::replication
