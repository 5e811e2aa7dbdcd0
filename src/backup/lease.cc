#include "backup/lease.h"

#include <algorithm>

#include <fmt/format.h>

#include "backup/manifest.h"
#include "env/checked_text.h"

namespace graft::backup {
namespace {

constexpr std::string_view kLeaseMagic = "graft lease 1";

std::string lease_name(Lease::Kind kind, uint64_t holder) {
  return fmt::format("{}-{:016x}", kind == Lease::Kind::kPrune ? "prune" : "backup", holder);
}

// Zero if the lease is gone or damaged.
Result<env::Duration> lease_expiry(ObjectStore& store, const std::string& name) {
  const Result<std::string> text = store.get("leases/" + name);
  if (!text.ok()) {
    GRAFT_TRY_ASSIGN(const std::vector<std::string> names, store.list("leases"));
    if (std::ranges::binary_search(names, name)) return text.error();
    return env::Duration(0);
  }
  const Result<env::TextLines> lines = env::decode_checked_text(kLeaseMagic, *text);
  if (!lines.ok() && lines.error().code == ErrorCode::kUnsupported) return lines.error();
  uint64_t expiry = 0;
  if (lines.ok() && !lines->empty()) env::parse_text_number(lines->front().second, &expiry);
  return env::Duration(expiry);
}

}  // namespace

Lease::~Lease() {
  if (!name_.empty()) static_cast<void>(store().remove("leases/" + name_));  // otherwise it expires
  repository_.end_lease();
}

Status Lease::write() {
  const env::Duration now = clock_.wall();
  const std::string name = lease_name(kind_, holder_);
  GRAFT_TRY(store().put("leases/" + name, env::encode_checked_text(
                                              kLeaseMagic, {{"expires", std::to_string((now + kLifetime).count())}})));
  name_ = name;
  written_ = now;
  return {};
}

Status Lease::acquire() {
  GRAFT_TRY(write());
  GRAFT_TRY_ASSIGN(const std::vector<std::string> names, store().list("leases"));
  if (!std::ranges::binary_search(names, name_)) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("{} does not list a file that was just written, so backups would not be found there: use "
                             "a plainer name, or a service whose listings are consistent",
                             store().location())};
  }
  for (const std::string& name : names) {
    const bool prunes = name.starts_with("prune-");
    const bool conflicts = prunes || (kind_ == Kind::kPrune && name.starts_with("backup-"));
    if (!conflicts || name == name_ || name.ends_with(".tmp")) continue;
    const bool is_own_leftover = name == lease_name(prunes ? Kind::kPrune : Kind::kBackup, holder_);
    GRAFT_TRY_ASSIGN(const env::Duration expiry, lease_expiry(store(), name));
    if (expiry > clock_.wall() && !is_own_leftover) {
      return Error{ErrorCode::kConflict,
                   fmt::format("another process is {} {}: try again later. If it was killed, its lease expires at {}",
                               prunes ? "removing old backups from" : "writing a backup to", store().location(),
                               time_text(expiry))};
    }
    GRAFT_TRY(store().remove("leases/" + name));
  }
  return {};
}

Status Lease::renew() {
  GRAFT_CHECK(!name_.empty());
  const env::Duration before = written_;
  if (clock_.wall() - before < kLifetime / 10) return {};
  GRAFT_TRY(write());
  if (clock_.wall() - before < kLifetime / 2) return {};
  return Error{ErrorCode::kTimeout,
               fmt::format("the work on {} stalled for so long that its lease ran out: try again", store().location())};
}

}  // namespace graft::backup
