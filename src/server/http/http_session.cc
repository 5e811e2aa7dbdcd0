#include "server/http/http_session.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

#include <algorithm>

#include "base/check.h"
#include "server/bolt/local_client.h"
#include "server/bolt/messages.h"

namespace graft::server {

std::string http_hello(std::string_view user_agent, std::string_view product) {
  using graph::Value;
  return LocalBoltClient::request("HELLO",
                                  {Value::map({{"user_agent", Value::string(user_agent)},
                                               {"bolt_agent", Value::map({{"product", Value::string(product)}})},
                                               {"patch_bolt", Value::list({Value::string(kVectorPatch)})}})});
}

size_t reserve_json_values(std::string_view body, cypher::MemoryShare* memory) {
  constexpr size_t kUnchargedValues = 4 << 20, kBytesPerValue = 64;
  const size_t most_values = 1 + std::ranges::count_if(body, [](char c) { return c == ',' || c == '[' || c == '{'; });
  const bool has_room = most_values > kUnchargedValues && memory->resize(most_values * kBytesPerValue);
  return has_room ? most_values : kUnchargedValues;
}

std::string sha256_digest(std::string_view text) {
  // Fetched once, since the look-up is slower than the hash.
  static const EVP_MD* const kSha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::string sum(SHA256_DIGEST_LENGTH, '\0');
  GRAFT_CHECK(EVP_Digest(text.data(), text.size(), reinterpret_cast<unsigned char*>(sum.data()), nullptr, kSha256,
                         nullptr) == 1);
  return sum;
}

}  // namespace graft::server
