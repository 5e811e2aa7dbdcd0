#pragma once

// The default user of a new cluster.

#include <string>
#include <string_view>

#include "env/random.h"

namespace graft::server {

inline constexpr std::string_view kDefaultUser = "admin";
inline constexpr std::string_view kDefaultPassword = "73@TuGraph";

// Changes with the password. 0: there is no such user.
uint64_t password_stamp(std::string_view record);

// The default user's system record, written at genesis.
std::string default_user_record(env::Random& random, std::string_view password = kDefaultPassword);

}  // namespace graft::server
