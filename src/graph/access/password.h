#pragma once

#include <string>
#include <string_view>

#include "env/random.h"

namespace graft::graph {

// argon2id: about 20 ms of CPU time and 19 MiB each.
std::string hash_password(std::string_view password, env::Random& random);
bool verify_password(std::string_view hash, std::string_view password);

}  // namespace graft::graph
