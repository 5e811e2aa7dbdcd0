#include "replication/members/fence_certificate.h"

#include <gtest/gtest.h>

#include "env/posix/random.h"

namespace graft::replication {
namespace {

TEST(FenceCertificate, HoldsOnlyUnchangedAndForItsCluster) {
  env::KernelRandom random;
  const env::KeyPair key = env::KeyPair::generate(random);
  const std::string certificate = make_fence_certificate(key, 4, "cluster");
  const Member signer = signer_of_fence(certificate, "cluster").value_or(Member());
  EXPECT_EQ(signer.id, 4U);
  EXPECT_EQ(signer.incarnation, key.fingerprint());
  EXPECT_FALSE(signer_of_fence(certificate, "another"));
  for (size_t at = 0; at < certificate.size(); ++at) {
    std::string changed = certificate;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(signer_of_fence(changed, "cluster")) << at;
    EXPECT_FALSE(signer_of_fence(certificate.substr(0, at), "cluster")) << at;
  }
}

}  // namespace
}  // namespace graft::replication
