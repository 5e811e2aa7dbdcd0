#include "env/posix/server_tls.h"

#include <sys/stat.h>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::env {

Result<std::shared_ptr<ServerTls>> ServerTls::open(const TlsFiles& files) {
  std::shared_ptr<ServerTls> tls(new ServerTls(files));
  tls->taken_ = tls->seen_ = tls->state_of_files();
  GRAFT_TRY_ASSIGN(std::shared_ptr<TlsContext> context, TlsContext::create(files));
  MutexLock lock(tls->mutex_);
  tls->context_ = std::move(context);
  return tls;
}

std::shared_ptr<TlsContext> ServerTls::context() const {
  MutexLock lock(mutex_);
  return context_;
}

void ServerTls::renew() {
  std::string state = state_of_files();
  // Certificate and key are seldom replaced at the same moment: wait until nothing has changed between two checks.
  const bool settled = state == seen_;
  seen_ = std::move(state);
  if (!settled || seen_ == taken_) return;
  taken_ = seen_;
  Result<std::shared_ptr<TlsContext>> context = TlsContext::create(files_);
  if (!context.ok()) {
    trace(TraceLevel::kError, "tls", "the changed files cannot be used, the previous certificate stays in use: {}",
          context.error().message);
    return;
  }
  trace(TraceLevel::kInfo, "tls", "new connections get the changed certificate {}", files_.certificate);
  MutexLock lock(mutex_);
  context_ = std::move(context).value();
}

std::string ServerTls::state_of_files() const {
  std::string state;
  for (const std::string& path : {files_.certificate, files_.key, files_.client_ca}) {
    struct stat info{};
    const bool found = !path.empty() && ::stat(path.c_str(), &info) == 0;
    state += found ? fmt::format("{}:{}:{}:{}.{};", info.st_dev, info.st_ino, info.st_size, info.st_mtim.tv_sec,
                                 info.st_mtim.tv_nsec)
                   : "-;";
  }
  return state;
}

}  // namespace graft::env
