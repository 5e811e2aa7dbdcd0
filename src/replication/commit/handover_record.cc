#include "replication/commit/handover_record.h"

#include <utility>

#include "base/codec.h"

namespace graft::replication {

uint64_t total_of(const HolderCounts& holders) {
  uint64_t total = 0;
  for (const auto& [database, count] : holders) total += count;
  return total;
}

HandoverRecord HandoverRecord::read(const graph::GraphView& view) {
  const std::string bytes = view.system_record(kKey);
  ByteReader in(bytes);
  HandoverRecord record{.term = in.varint()};
  in.varint();  // the total of the holders, which 0.10.0 reads
  const std::string holders = view.system_record(kHoldersKey);
  if (ByteReader counts(holders); counts.varint() == record.term) {
    while (counts.ok() && !counts.done()) {
      const auto database = static_cast<graph::DatabaseNo>(counts.varint());
      record.holders[database] = counts.varint();
    }
  }
  while (in.ok() && !in.done()) {
    record.given.push_back({{in.varint(), in.varint(), in.varint()},
                            static_cast<graph::DatabaseNo>(in.varint()),
                            {in.varint(), in.varint()}});
  }
  return in.ok() ? record : HandoverRecord();
}

void HandoverRecord::write(graph::GraphMutations& transaction) const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.varint(term);
  out.varint(total_of(holders));
  for (const auto& [period, database, next] : given) {
    for (const uint64_t number :
         {period.term, period.leadership, period.handovers, uint64_t{database}, next.nodes, next.relationships})
      out.varint(number);
  }
  transaction.set_system_record(kKey, std::exchange(bytes, {}));
  out.varint(term);
  for (const auto& [database, count] : holders) {
    out.varint(database);
    out.varint(count);
  }
  transaction.set_system_record(kHoldersKey, bytes);
}

}  // namespace graft::replication
