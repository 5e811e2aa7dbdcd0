#include "replication/commit/handover_record.h"

#include "base/codec.h"

namespace graft::replication {

HandoverRecord HandoverRecord::read(const graph::GraphView& view) {
  const std::string bytes = view.system_record(kKey);
  ByteReader in(bytes);
  HandoverRecord record{in.varint(), in.varint()};
  while (in.ok() && !in.done()) {
    record.given.push_back({{in.varint(), in.varint(), in.varint()},
                            static_cast<graph::DatabaseNo>(in.varint()),
                            {in.varint(), in.varint()}});
  }
  return in.ok() ? record : HandoverRecord();
}

std::string HandoverRecord::encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.varint(term);
  out.varint(holders);
  for (const auto& [period, database, next] : given) {
    for (const uint64_t number :
         {period.term, period.leadership, period.handovers, uint64_t{database}, next.nodes, next.relationships})
      out.varint(number);
  }
  return bytes;
}

}  // namespace graft::replication
