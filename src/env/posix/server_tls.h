#pragma once

// Internal to env/posix: the TLS of a listener for clients.

#include <memory>
#include <string>

#include "base/mutex.h"
#include "env/posix/tls.h"

namespace graft::env {

// The context for new connections. Any thread.
class ServerTls {
 public:
  static Result<std::shared_ptr<ServerTls>> open(const TlsFiles& files);

  std::shared_ptr<TlsContext> context() const;

  // Reloads changed files. Unusable files are reported in the trace, and the current context stays in use. Blocks on
  // disk I/O; one call at a time.
  void renew();

 private:
  explicit ServerTls(const TlsFiles& files) : files_(files) {}
  std::string state_of_files() const;

  const TlsFiles files_;
  std::string taken_, seen_;  // file states: last loaded or rejected, and at the last check
  mutable Mutex mutex_;
  std::shared_ptr<TlsContext> context_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::env
