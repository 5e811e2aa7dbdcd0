#pragma once

// A graph in a store of its own, in a temporary directory.

#include <stdlib.h>

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "env/posix/file_system.h"
#include "graph/write/transaction.h"
#include "testing/test_directory.h"

namespace graft::graph {

class TestGraph {
 public:
  TestGraph() {
    storage::StoreOptions options;
    options.map_reserve_bytes = uint64_t{1} << 30;
    store_ = storage::Store::open(files_, directory_.path(), options).value();
    ids_ = std::make_unique<IdAllocator>(view());
  }

  storage::Store& store() { return *store_; }
  IdAllocator& ids() { return *ids_; }
  GraphView view() { return GraphView(store_->applied()); }
  std::unique_ptr<GraphTransaction> begin(std::shared_ptr<ReadSet> read_set = nullptr) {
    return std::make_unique<GraphTransaction>(store_->fork(store_->head()), *ids_, std::move(read_set));
  }
  ChangeSetBytes commit(std::unique_ptr<GraphTransaction> transaction) {
    ChangeSetBytes bytes = transaction->take_change_set();
    publish(std::move(transaction));
    return bytes;
  }
  void publish(std::unique_ptr<GraphTransaction> transaction) {
    store_->append_head(transaction->release_fork());
    store_->advance_applied();
  }
  // Applies a change set as a follower would.
  Status apply(const ChangeSetBytes& bytes) {
    auto transaction = begin();
    GRAFT_TRY(transaction->replay(bytes, false));
    publish(std::move(transaction));
    return {};
  }

 private:
  env::PosixFileSystem files_;
  TestDirectory directory_;
  std::unique_ptr<storage::Store> store_;
  std::unique_ptr<IdAllocator> ids_;
};

}  // namespace graft::graph
