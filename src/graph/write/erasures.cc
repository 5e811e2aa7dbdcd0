#include "graph/write/erasures.h"

#include <algorithm>
#include <string>

#include "base/codec.h"
#include "graph/access/kept_graphs.h"

namespace graft::graph {

namespace {

constexpr std::string_view kErasurePrefix = "cluster/erasure/";

std::set<DatabaseNo> possible_holders(const GraphView& view) {
  std::set<DatabaseNo> holders = last_erasures(view)[view.database()].holders;
  for (const DatabaseNo relative : view.version().in(view.database()).family()) holders.insert(relative);
  for (const KeptGraph& snapshot : snapshots_of(view, view.database())) holders.insert(snapshot.number);
  for (const KeptGraph& dropped : dropped_databases(view, database_of(view).value_or(DatabaseRecord()).name))
    holders.insert(dropped.number);
  std::erase_if(holders, [&](DatabaseNo root) {
    return root == view.database() || (!is_kept(view, root) && !database_by_number(view, root));
  });
  return holders;
}

}  // namespace

void order_erasure(GraphMutations& transaction, uint64_t now_ms) {
  const DatabaseNo database = transaction.view().database();
  std::string record;
  ByteWriter out(&record);
  out.u32(database);
  out.u64(std::max(now_ms, newest_erasure(transaction.view()) + 1));
  for (const DatabaseNo holder : possible_holders(transaction.view())) out.u32(holder);
  transaction.set_system_record(std::string(kErasurePrefix) + std::to_string(database), record);
}

std::map<DatabaseNo, Erasure> last_erasures(const GraphView& view) {
  std::map<DatabaseNo, Erasure> erasures;
  for (const auto& [key, record] : view.system_records(kErasurePrefix)) {
    ByteReader in(record);
    Erasure& erasure = erasures[in.u32()];
    erasure.time_ms = in.u64();
    while (in.ok() && !in.done()) erasure.holders.insert(in.u32());
  }
  return erasures;
}

uint64_t newest_erasure(const GraphView& view) {
  uint64_t newest = 0;
  for (const auto& [database, erasure] : last_erasures(view)) newest = std::max(newest, erasure.time_ms);
  return newest;
}

}  // namespace graft::graph
