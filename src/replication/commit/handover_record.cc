#include "replication/commit/handover_record.h"

#include <optional>
#include <utility>

#include "base/codec.h"

namespace graft::replication {

namespace {

// Returns nullopt if the record belongs to another handover, as it does after the handover of an older program.
std::optional<HolderCounts> read_holders(const graph::GraphView& view, raft::Term term, uint64_t total) {
  const std::string bytes = view.system_record(HandoverRecord::kHoldersKey);
  ByteReader in(bytes);
  if (in.varint() != term) return std::nullopt;
  HolderCounts holders;
  while (in.ok() && !in.done()) {
    const auto database = static_cast<graph::DatabaseNo>(in.varint());
    holders[database] = in.varint();
  }
  return in.ok() && total_of(holders) == total ? std::optional(holders) : std::nullopt;
}

}  // namespace

uint64_t total_of(const HolderCounts& holders) {
  uint64_t total = 0;
  for (const auto& [database, count] : holders) total += count;
  return total;
}

HandoverRecord HandoverRecord::read(const graph::GraphView& view) {
  const std::string bytes = view.system_record(kKey);
  ByteReader in(bytes);
  HandoverRecord record{.term = in.varint()};
  if (const uint64_t total = in.varint(); total != 0)
    record.holders = read_holders(view, record.term, total).value_or(HolderCounts{{kUnknownDatabase, total}});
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
