#pragma once

// Internal to env/posix: the TLS of a listener for clients.

#include <memory>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "env/posix/certificate.h"
#include "env/posix/tls.h"

namespace graft::env {

// The context for new connections. Any thread.
class ServerTls {
 public:
  static Result<std::shared_ptr<ServerTls>> open(const TlsFiles& files);

  std::shared_ptr<TlsContext> context() const;

  // Reloads changed files. Unusable files are reported in the trace, and the current context stays in use; so it does
  // while it is valid and the new one is not. Returns the validity of the one in use. Blocks on disk I/O; one call at a
  // time.
  TlsValidity renew();

 private:
  explicit ServerTls(const TlsFiles& files) : files_(files) {}
  struct Loaded {
    std::shared_ptr<TlsContext> context;
    TlsValidity validity;
  };
  Result<Loaded> load() const;
  bool load_changed();
  std::string why_worse(const TlsValidity& next) const;
  void use(Loaded loaded);
  std::string state_of_files() const;

  const TlsFiles files_;
  std::string taken_, seen_;       // file states: last loaded or rejected, and at the last check
  TlsValidity validity_;           // of context_
  std::optional<Loaded> waiting_;  // loaded, and not in use yet
  mutable Mutex mutex_;
  std::shared_ptr<TlsContext> context_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::env
