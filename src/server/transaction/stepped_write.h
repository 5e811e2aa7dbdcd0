#pragma once

// Drives an auto-commit statement that makes many short commits, one after the other, so that it does not block other
// writers. Each step is admitted anew, and has the rights of its time. Io role; pending callbacks keep the object
// alive.

#include "server/transaction/autocommit_statement.h"

namespace graft::server {

class AutocommitStatement::SteppedWrite : public std::enable_shared_from_this<SteppedWrite> {
 public:
  explicit SteppedWrite(std::shared_ptr<AutocommitStatement> owner) : owner_(std::move(owner)) {}
  virtual ~SteppedWrite() = default;
  void run_step();

 protected:
  struct Step {
    std::shared_ptr<replication::ClientWrite> write;
    bool is_visible = true;  // false: the commit only prepares a later step, and is no effect of the statement
  };
  virtual Result<Step> next_step() = 0;
  // Either calls run_step() or ends the statement.
  virtual void step_committed(const replication::CommitOutcome& outcome) = 0;
  virtual void give_up(const Error& why) = 0;

  const std::shared_ptr<AutocommitStatement> owner_;

 private:
  Result<Step> admit_step();
};

}  // namespace graft::server
