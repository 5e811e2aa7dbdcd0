#include "graph/write/databases/snapshot_view.h"

#include "graph/read/read_set.h"
#include "graph/write/transaction.h"
#include "graph/write/writer.h"
#include "storage/private_version.h"

namespace graft::graph {

GraphView view_of_snapshot(const GraphView& present, DatabaseNo snapshot) {
  std::unique_ptr<storage::Fork> fork = storage::PrivateVersion::fork(present.version());
  erase_graph(*fork);
  link_graph(*fork, snapshot, false, false);
  IdAllocator ids(present);
  GraphTransaction transaction(std::move(fork), ids, nullptr);
  for (const auto& [name, label] : present.catalog_data().label_tokens().by_name()) transaction.label(name);
  return GraphView(storage::PrivateVersion::seal(transaction.release_fork()));
}

}  // namespace graft::graph
