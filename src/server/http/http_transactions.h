#pragma once

// The transactions that HTTP clients keep open from one request to the next. Io role.

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/result.h"
#include "env/clock.h"
#include "env/random.h"
#include "env/task_runner.h"
#include "server/bolt/local_client.h"
#include "server/http/transaction_ids.h"

namespace graft::server {

struct HttpTransaction {
  std::string id;
  std::string user;
  std::string login;  // a digest of the client's credentials
  bool by_token = false;
  std::string database;
  std::unique_ptr<LocalBoltClient> client;
  env::Duration used{0};  // when its last request ended
  bool busy = true;       // in use by a request
};

class HttpTransactions : public std::enable_shared_from_this<HttpTransactions> {
 public:
  static constexpr env::Duration kLongestIdle = std::chrono::seconds(60);
  static constexpr size_t kMaxOpen = 1000;
  // The last places are reserved for users who have only a few transactions open.
  static constexpr size_t kReserved = 100, kFew = 10;

  HttpTransactions(env::TaskRunner& io, const env::Clock& clock, env::Random& random,
                   std::function<MemberIds()> members)
      : io_(io), clock_(clock), random_(random), members_(std::move(members)) {}

  // Creates a transaction, marked busy. kOverloaded: too many are open.
  // numbered: see new_transaction_id.
  Result<std::shared_ptr<HttpTransaction>> add(std::string user, std::string login, std::string database,
                                               std::unique_ptr<LocalBoltClient> client, bool numbered = false);
  // Marks it busy. kTransactionNotFound: unknown, or owned by another client. kRequestInvalid: already busy.
  Result<std::shared_ptr<HttpTransaction>> take(const std::string& id, const std::string& login,
                                                const std::string& database);
  // Tokens are renewed while a transaction is open. `user` has logged in with another one, whose digest is `login`.
  void renew_token(const std::string& id, const std::string& user, std::string login);
  void put_back(const std::shared_ptr<HttpTransaction>& transaction);
  void remove(const std::string& id) { open_.erase(id); }  // rolls it back unless it was committed

 private:
  void expire_later();

  env::TaskRunner& io_;
  const env::Clock& clock_;
  env::Random& random_;
  const std::function<MemberIds()> members_;
  std::map<std::string, std::shared_ptr<HttpTransaction>> open_;
  bool expiring_ = false;  // a task is posted
};

}  // namespace graft::server
