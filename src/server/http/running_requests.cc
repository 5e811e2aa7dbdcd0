#include "server/http/running_requests.h"

#include <fmt/format.h>

#include "base/check.h"

namespace graft::server {

Status RunningRequests::add(const std::string& user) {
  const auto found = by_user_.find(user);
  const size_t own = found == by_user_.end() ? 0 : found->second;
  if (all_ >= (own < kFew ? kMax : kMax - kReserved)) {
    return Error{ErrorCode::kOverloaded,
                 fmt::format("Too many HTTP requests are running on this member: {}, of which {} are yours. "
                             "Try again when some have ended.",
                             all_, own)};
  }
  ++by_user_[user];
  ++all_;
  return {};
}

void RunningRequests::remove(const std::string& user) {
  const auto found = by_user_.find(user);
  GRAFT_CHECK(found != by_user_.end());
  if (--found->second == 0) by_user_.erase(found);
  --all_;
}

}  // namespace graft::server
