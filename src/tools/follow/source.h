#pragma once

#include "tools/follow/model.h"
#include "tools/follow/pgoutput.h"

namespace graft::tools::follow {

struct Slot {
  std::string name;
  Lsn confirmed = 0;
  bool lost = false;     // PostgreSQL has removed log that the slot needs
  std::string retained;  // such as "12 MB"
};

// The transactions that a reader sees. They can become visible in another order than that of the log, so a position in
// the log cannot describe them.
struct Snapshot {
  std::string xids;
  Lsn end = 0;  // all of them have committed before this position

  bool sees(const StreamMessage& begin) const { return begin.commit.lsn < end && sees_all(xids, {begin.xid}); }
};

// The objects that a follower has in PostgreSQL: an advisory lock, a publication and its slots.
class Source {
 public:
  // `name` belongs to one database of one cluster of Graft. It names the publication, and begins the slots' names.
  static Result<Source> connect(env::PostgresLogin* login, std::string name);

  const std::string& name() const { return name_; }
  env::PostgresLogin* login() const { return login_; }
  env::SqlConnection& connection() const { return *connection_; }
  bool owns_slot(const std::string& slot) const { return slot.starts_with(name_ + '_'); }

  // The lock lasts as long as this object. Every call that changes the source needs the lock.
  Result<bool> try_lock();
  Result<std::vector<std::string>> check_settings();  // returns warnings
  Result<std::string> identity();                     // differs for another system, database or timeline
  Result<Lsn> end_of_log();

  Result<std::vector<Slot>> slots();
  // Ends the session of an earlier run that still uses the slot.
  Status release_slot(const std::string& slot);
  Status drop_slots_except(const std::string& kept);
  Status check_free_slot();
  Result<Lsn> create_slot(const std::string& slot);  // returns the slot's first position

  // Waits for the transactions that have written to these leaves so far, without holding up any of them.
  Status await_writers(const std::vector<uint32_t>& leaves);
  Result<Snapshot> begin_snapshot(env::SqlConnection& reader);

 private:
  env::PostgresLogin* login_ = nullptr;
  std::string name_;
  std::unique_ptr<env::PostgresSession> connection_;
  bool locked_ = false;
};

}  // namespace graft::tools::follow
