#pragma once

// When a server's certificates are valid. Times are those of Clock::wall().

#include <optional>
#include <string>

#include "env/clock.h"

namespace graft::env {

struct Validity {
  Duration begin{0}, end{0};
  bool covers(Duration time) const { return begin <= time && time <= end; }
  bool operator==(const Validity&) const = default;
};

// Of the files of a listener.
struct TlsValidity {
  Validity certificate;               // while all certificates of its chain are valid
  std::optional<Validity> client_ca;  // of the valid authority that expires first; if none is valid, of the last
  bool operator==(const TlsValidity&) const = default;
};

// Reads PEM files; client_ca may be empty. Nothing if one has no certificate. Blocks on disk I/O; any thread.
std::optional<TlsValidity> read_validity(const std::string& certificate, const std::string& client_ca, Duration now);

std::string utc_time_text(Duration time);  // "2026-01-31T12:00:00Z"

}  // namespace graft::env
