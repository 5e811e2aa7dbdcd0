#pragma once

#include <string_view>

namespace graft::server {

// Begins the idempotency keys that the server makes up to recognise a resent request. With such a key, an auto-commit
// statement that changes nothing stores no receipt, since it may as well run again. The receipt would turn it into a
// write that conflicts with every change of what it has read, and that then runs again while other writers wait.
inline constexpr std::string_view kResendKeyPrefix = "graft.resend-";

}  // namespace graft::server
