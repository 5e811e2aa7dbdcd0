#pragma once

#include <openssl/types.h>

#include <string>

#include "base/result.h"

namespace graft::env {

// Adds the authorities and revocation lists of the file `client_ca` to the context. Blocks on disk I/O.
//
// OpenSSL's own reader skips whatever it does not recognise, and a list that is skipped would admit its clients. This
// function therefore judges the file by lines. Comments (#) and other text between the blocks are allowed, but any
// other line with a PEM marker has to belong to a usable block. The error, kInvalidArgument, names the line.
Status trust_client_authorities(SSL_CTX* context, const std::string& path);

}  // namespace graft::env
