#pragma once

namespace graft::env {

// Gives OpenSSL its own heap arena, excluded from core files and wiped on free. It holds private keys, session keys and
// client data received over TLS. Call before any use of OpenSSL and before other threads start. Returns false if this
// program does not support it.
bool protect_key_memory();

}  // namespace graft::env
