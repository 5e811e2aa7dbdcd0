#include "graph/write/lost_ids.h"

#include <algorithm>
#include <limits>

#include "graph/access/kept_graphs.h"
#include "graph/read/dense_ids.h"
#include "graph/write/counter_limits.h"
#include "graph/write/writer.h"

namespace graft::graph {

void skip_lost_entity_ids(storage::Fork& fork) {
  const GraphView records(fork.base_version());
  const auto skip_in = [&](DatabaseNo root) {
    fork.select(root);
    Meta meta = read_meta(fork.reader());
    for (uint64_t* next : {&meta.next_node_block, &meta.next_relationship_block})
      *next = std::max(*next, std::min(*next + block_of(kIdGap), kMaxBlocks));
    put_meta(fork, meta);
  };
  const DatabaseNo selected = fork.root();
  for (const DatabaseRecord& database : all_databases(records)) skip_in(database.number);
  for (const KeptGraph& dropped : all_kept(records, KeptGraph::Kind::kDropped)) skip_in(dropped.number);
  fork.select(selected);
}

void skip_lost_database_numbers(GraphMutations& transaction) {
  constexpr DatabaseNo kSkipped = 1 << 18, kLast = std::numeric_limits<DatabaseNo>::max() - 1;
  DatabaseCounts counts = database_counts(transaction.view());
  counts.last_number = std::min(counts.last_number, kLast - kSkipped) + kSkipped;
  transaction.set_system_record(kDatabaseCountsKey, encode_database_counts(counts));
}

}  // namespace graft::graph
