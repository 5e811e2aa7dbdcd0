#include "replication/health/branch.h"

#include <algorithm>

namespace graft::replication {

void Branch::write(ByteWriter* out) const {
  for (const bool flag : {found.has_value(), begins_term, is_committed, has_exact_count}) out->u8(flag ? 1 : 0);
  for (const uint64_t number : {found.value_or(0), first, term, nonce, last_term, last_index, commits, unconfirmed})
    out->varint(number);
  out->zigzag(since.count());
}

Branch Branch::read(ByteReader* in) {
  Branch branch;
  const bool has_found = in->u8() != 0;
  branch.begins_term = in->u8() != 0;
  branch.is_committed = in->u8() != 0;
  branch.has_exact_count = in->u8() != 0;
  if (const raft::LogIndex found = in->varint(); has_found) branch.found = found;
  for (uint64_t* number : {&branch.first, &branch.term, &branch.nonce, &branch.last_term, &branch.last_index,
                           &branch.commits, &branch.unconfirmed})
    *number = in->varint();
  branch.since = env::Duration(std::clamp<int64_t>(in->zigzag(), 0, INT64_MAX / 2));
  return branch;
}

}  // namespace graft::replication
