#include "env/posix/server_tls.h"

#include <sys/stat.h>

#include <fmt/format.h>

#include "env/posix/clock.h"
#include "env/trace.h"

namespace graft::env {

Result<std::shared_ptr<ServerTls>> ServerTls::open(const TlsFiles& files) {
  std::shared_ptr<ServerTls> tls(new ServerTls(files));
  tls->taken_ = tls->seen_ = tls->state_of_files();
  GRAFT_TRY_ASSIGN(Loaded loaded, tls->load());
  tls->use(std::move(loaded));
  return tls;
}

std::shared_ptr<TlsContext> ServerTls::context() const {
  MutexLock lock(mutex_);
  return context_;
}

Result<ServerTls::Loaded> ServerTls::load() const {
  GRAFT_TRY_ASSIGN(std::shared_ptr<TlsContext> context, TlsContext::create(files_));
  const std::optional<TlsValidity> validity = read_validity(files_.certificate, files_.client_ca, PosixClock().wall());
  if (!validity) return Error{ErrorCode::kInvalidArgument, "the certificates changed while they were being read"};
  return Loaded{std::move(context), *validity};
}

void ServerTls::use(Loaded loaded) {
  validity_ = loaded.validity;
  MutexLock lock(mutex_);
  context_ = std::move(loaded.context);
}

TlsValidity ServerTls::renew() {
  const bool changed = load_changed();
  if (!waiting_) return validity_;
  if (const std::string why = why_worse(waiting_->validity); why.empty()) {
    const auto [authorities, revoked] = waiting_->context->client_authorities();
    trace(TraceLevel::kInfo, "tls", "new connections get the changed certificate {}{}", files_.certificate,
          files_.client_ca.empty() ? ""
                                   : fmt::format("; authorities in {}: {}, revoked certificates: {}", files_.client_ca,
                                                 authorities, revoked));
    use(*std::move(waiting_));
    waiting_.reset();
  } else if (changed) {
    trace(TraceLevel::kError, "tls", "the changed files are not valid now, the previous certificate stays in use: {}",
          why);
  }
  return validity_;
}

// True if the files have changed; waiting_ then has them, unless they are unusable.
bool ServerTls::load_changed() {
  std::string state = state_of_files();
  // Certificate and key are seldom replaced at the same moment: wait until nothing has changed between two checks.
  const bool settled = state == seen_;
  seen_ = std::move(state);
  if (!settled || seen_ == taken_) return false;
  taken_ = seen_;
  waiting_.reset();
  if (Result<Loaded> loaded = load(); loaded.ok()) {
    waiting_ = std::move(loaded).value();
  } else {
    trace(TraceLevel::kError, "tls", "the changed files cannot be used, the previous certificate stays in use: {}",
          loaded.error().message);
  }
  return true;
}

// Empty unless something that is valid now would be replaced by something that is not.
std::string ServerTls::why_worse(const TlsValidity& next) const {
  const Duration now = PosixClock().wall();
  const auto compare = [now](const std::string& path, const Validity& old, const Validity& fresh) -> std::string {
    if (!old.covers(now) || fresh.covers(now)) return {};
    return now > fresh.end
               ? fmt::format("{} expired at {}", path, utc_time_text(fresh.end))
               : fmt::format("{} will be taken at {}, when it becomes valid", path, utc_time_text(fresh.begin));
  };
  std::string why = compare(files_.certificate, validity_.certificate, next.certificate);
  if (why.empty() && validity_.client_ca && next.client_ca)
    why = compare(files_.client_ca, *validity_.client_ca, *next.client_ca);
  return why;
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
