#pragma once

// The receipts of committed transactions that had an idempotency key (ADR 0027), in two B+trees without values:
//
//   kReceiptIds   id, time
//   kReceipts     time, id, number of the piece (1 byte), piece of the content
//
// Times are big-endian, so new receipts join the second tree at its end and old ones leave at its front. That tree's
// header has the state sum.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/checksum.h"
#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

using ReceiptId = std::array<char, 16>;  // a digest of the user and the key

inline constexpr size_t kMaxReceiptBytes = 32 << 10;

struct Receipt {
  // The time of a receipt that never expires, and that holds the progress of a stored statement instead of answers.
  static constexpr uint64_t kPermanent = UINT64_MAX;

  ReceiptId id{};
  uint64_t time_ms = 0;  // since 1970
  std::string content;   // defined by the server; never empty, and at most kMaxReceiptBytes

  Sum128 item() const;  // for the state sums
};

class ReceiptReader {
 public:
  ReceiptReader(const storage::PageReader& pages, const Meta& meta) : pages_(pages), generation_(meta.generation) {}

  std::optional<Receipt> find(const ReceiptId& id) const;
  // The oldest receipt, or the receipt that follows `after`.
  std::optional<Receipt> next(const Receipt* after = nullptr) const;
  Sum128 sum() const;

 private:
  const storage::PageReader pages_;
  const uint32_t generation_;
};

void insert_receipt(storage::Fork& fork, const Meta& meta, const Receipt& receipt);  // the id must be unused
void erase_receipt(storage::Fork& fork, const Meta& meta, const Receipt& receipt);   // pass the stored receipt

}  // namespace graft::graph
