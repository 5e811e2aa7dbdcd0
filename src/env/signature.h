#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "env/key_pair.h"

namespace graft::env {

// The public key (32 bytes), followed by the Ed25519 signature of the message (64 bytes).
std::string sign(const KeyPair& key, std::string_view message);
// The fingerprint of the key that has signed the message, or nullopt if the signature is invalid. Safe on any bytes.
std::optional<std::string> signer_of(std::string_view message, std::string_view signature);

}  // namespace graft::env
