#include "server/http/http_transactions.h"

#include <fmt/format.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <utility>

namespace graft::server {

Result<std::shared_ptr<HttpTransaction>> HttpTransactions::add(std::string user, std::string login,
                                                               std::string database,
                                                               std::unique_ptr<LocalBoltClient> client, bool numbered) {
  GRAFT_CHECK(io_.is_current());
  if (open_.size() >= kMaxOpen)
    return Error{ErrorCode::kOverloaded,
                 fmt::format("{} transactions are open over HTTP already. Try again.", kMaxOpen)};
  if (open_.size() >= kMaxOpen - kReserved) {
    const auto own = std::ranges::count_if(open_, [&](const auto& entry) { return entry.second->user == user; });
    if (std::cmp_greater_equal(own, kFew)) {
      return Error{ErrorCode::kOverloaded,
                   fmt::format("You have {} transactions open over HTTP, and the last {} of {} are reserved for other "
                               "users. Commit or roll back some, and try again.",
                               own, kReserved, kMaxOpen)};
    }
  }
  auto made = std::make_shared<HttpTransaction>();
  while (made->id.empty() || open_.contains(made->id)) made->id = new_transaction_id(random_, numbered, members_());
  made->user = std::move(user);
  made->login = std::move(login);
  made->database = std::move(database);
  made->client = std::move(client);
  open_.emplace(made->id, made);
  expire_later();
  return made;
}

Result<std::shared_ptr<HttpTransaction>> HttpTransactions::take(const std::string& id, const std::string& login,
                                                                const std::string& database) {
  GRAFT_CHECK(io_.is_current());
  const auto found = open_.find(id);
  const bool theirs = found != open_.end() && found->second->database == database &&
                      found->second->login.size() == login.size() &&
                      CRYPTO_memcmp(found->second->login.data(), login.data(), login.size()) == 0;
  if (!theirs) {
    return Error{ErrorCode::kTransactionNotFound,
                 fmt::format("There is no transaction '{}' here. It may have been rolled back because nothing was done "
                             "in it for {} s.",
                             id, std::chrono::duration_cast<std::chrono::seconds>(kLongestIdle).count())};
  }
  if (std::exchange(found->second->busy, true))
    return Error{ErrorCode::kRequestInvalid, "Another request is using this transaction: wait for its answer."};
  return found->second;
}

void HttpTransactions::renew_token(const std::string& id, const std::string& user, std::string login) {
  GRAFT_CHECK(io_.is_current());
  const auto found = open_.find(id);
  if (found != open_.end() && found->second->by_token && found->second->user == user)
    found->second->login = std::move(login);
}

void HttpTransactions::put_back(const std::shared_ptr<HttpTransaction>& transaction) {
  GRAFT_CHECK(io_.is_current());
  transaction->client->set_listener(nullptr);
  transaction->used = clock_.monotonic();
  transaction->busy = false;
}

void HttpTransactions::expire_later() {
  if (std::exchange(expiring_, true)) return;
  io_.post_after(std::chrono::seconds(1), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->expiring_ = false;
    const env::Duration now = self->clock_.monotonic();
    std::erase_if(self->open_,
                  [&](const auto& entry) { return !entry.second->busy && now - entry.second->used > kLongestIdle; });
    if (!self->open_.empty()) self->expire_later();
  });
}

}  // namespace graft::server
