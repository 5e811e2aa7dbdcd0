#pragma once

#include <string>
#include <string_view>

#include "env/random.h"

namespace graft::graph {

// argon2id: about 20 ms of CPU time and 19 MiB each.
std::string hash_password(std::string_view password, env::Random& random);
bool verify_password(std::string_view hash, std::string_view password);
// Whether hash_password() could have made this text. A hash with higher costs would let each login exhaust the server.
bool is_password_hash(std::string_view text);

}  // namespace graft::graph
