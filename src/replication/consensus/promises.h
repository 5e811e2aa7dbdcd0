#pragma once

#include "raft/log_end.h"

namespace graft::replication {

// An upper bound on a member's promises. Its votes were in terms up to this one, and the entries it acknowledged are in
// the log of every leader that is at least this up to date.
//
// A member that may have forgotten what it promised resumes in a later term. Until it has applied an entry of such a
// term, it votes only for candidates whose log is at least as up to date, and is itself a candidate only with such a
// log. docs/internals/adr/0014-one-vote-one-process.md
struct Promises {
  raft::Term term = 0;
  raft::LogEnd log;
  bool operator==(const Promises&) const = default;
};

}  // namespace graft::replication
