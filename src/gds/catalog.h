#pragma once

// A member's projections and running jobs, as one statement's user sees them in its database. Throws QueryError.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "gds/projection.h"
#include "graph/access/owner.h"

namespace graft::cypher::gds {

class Catalog;
std::shared_ptr<LibraryState> make_catalog();

using SharedProjection = std::shared_ptr<const Projection>;

const std::string& user_of(const QueryContext& query);
std::string readable_size(uint64_t bytes);  // "12 MiB"

class Projections {
 public:
  explicit Projections(QueryContext& query) : Projections(query, user_of(query)) {}
  Projections(QueryContext& query, const std::string& user);  // an administrator may name another user

  SharedProjection find(const std::string& name) const;  // null: there is none on this member
  SharedProjection get(const std::string& name, const std::string& remark = {}) const;
  Names names() const;
  // of_others() lists other users' projections in this database. The list is empty unless the caller is an
  // administrator from whom no data is hidden.
  struct OfOther {
    std::string user, name;
    SharedProjection projection;
  };
  std::vector<OfOther> of_others() const;

  // Throws if the statement lacks the memory to build a projection of this size or, with `kept`, the member to keep it.
  void require_room(uint64_t bytes, bool kept) const;
  void add(const std::string& name, Projection projection);
  // Applies `change`, under a lock, to the current state of the projection. `base` is the state that the caller read.
  void update(const std::string& name, const Projection& base, const std::function<void(Projection*)>& change);
  SharedProjection drop(const std::string& name);  // null: there was none

  // Caches adjacency lists that are derived from a projection, such as the incoming lists. The last few are kept while
  // memory allows.
  std::shared_ptr<const Adjacency> derived(const Projection& projection, const std::string& key,
                                           const std::function<Adjacency()>& make);

 private:
  QueryContext& query_;
  Catalog& catalog_;
  const std::string owner_;  // graph::Owner::identity
};

[[noreturn]] void refuse_existing(const std::string& name);
[[noreturn]] void refuse_unknown(const QueryContext& query, const std::string& name, const std::string& remark);

// A recorded change to a projection. The server may run a statement again, for instance after a conflict, but must not
// change the projection twice. A later run therefore sees the projection `before` until it reaches the same call, and
// then gets the recorded `rows`.
struct Effect {
  std::string procedure, graph_name;
  SharedProjection before;
  std::vector<Row> rows;
};
std::shared_ptr<const Effect> repeated_effect(QueryContext& query, std::string_view procedure, const std::string& name);
void record_effect(QueryContext& query, Effect effect);

// A running algorithm or projection. gds.listProgress lists the job for the lifetime of this object.
class Job {
 public:
  struct State {
    graph::DatabaseNo database = 0;
    graph::Owner owner;
    std::string id, task;
    env::Duration started{0};  // wall clock
    std::atomic<double> progress{0};
  };
  Job(QueryContext& query, std::string task, std::string id);  // generates an id if `id` is empty
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  const std::string& id() const { return state_->id; }
  void progress(double fraction) { state_->progress.store(fraction, std::memory_order_relaxed); }

  // Returns the jobs in the statement's database that belong to the caller, or to users whose transactions the caller
  // may see.
  static std::vector<std::shared_ptr<const State>> running(QueryContext& query);

 private:
  Catalog& catalog_;
  const std::shared_ptr<State> state_;
};

}  // namespace graft::cypher::gds
