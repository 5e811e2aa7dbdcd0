#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <unordered_map>

#include "graph/value/ids.h"

namespace graft::replication {

class LaneJob;

// The jobs that wait for the lane. Databases take turns, so that a busy one does not keep the others waiting; the jobs
// of one database stay in order. Not thread-safe.
class LaneQueue {
 public:
  using Job = std::shared_ptr<LaneJob>;

  void push(graph::DatabaseNo database, Job job) {
    std::deque<Job>& jobs = by_database_[database];
    if (jobs.empty()) turns_.push_back(database);
    jobs.push_back(std::move(job));
    ++size_;
  }
  // For a job that was taken, and is older than all of its database's waiting jobs.
  void push_oldest(graph::DatabaseNo database, Job job) {
    std::deque<Job>& jobs = by_database_[database];
    if (jobs.empty()) turns_.push_back(database);
    jobs.push_front(std::move(job));
    ++size_;
  }
  void push_first(Job job) {
    first_.push_front(std::move(job));
    ++size_;
  }
  size_t size() const { return size_; }
  size_t size_of(graph::DatabaseNo database) const {
    const auto found = by_database_.find(database);
    return found == by_database_.end() ? 0 : found->second.size();
  }

  // Calls `visit` for the jobs of each database in their order, and goes on to the next database when it returns true.
  template <class Visit>
  void visit_oldest(Visit visit) const {
    for (const auto& [database, jobs] : by_database_) static_cast<void>(std::ranges::any_of(jobs, visit));
  }

  // front() and pop() require a non-empty queue.
  const Job& front() const { return (first_.empty() ? by_database_.at(turns_.front()) : first_).front(); }
  Job pop() {
    Job job = front();
    --size_;
    if (!first_.empty()) {
      first_.pop_front();
      return job;
    }
    const graph::DatabaseNo database = turns_.front();
    turns_.pop_front();
    std::deque<Job>& jobs = by_database_.at(database);
    jobs.pop_front();
    if (jobs.empty()) by_database_.erase(database);
    else turns_.push_back(database);
    return job;
  }

 private:
  std::deque<Job> first_;
  std::unordered_map<graph::DatabaseNo, std::deque<Job>> by_database_;
  std::deque<graph::DatabaseNo> turns_;
  size_t size_ = 0;
};

}  // namespace graft::replication
