// Receipts of transactions that have an idempotency key.

#include "graph/write/transaction_state.h"

namespace graft::graph {

Status GraphMutations::State::add_receipt(Receipt receipt) {
  const std::string_view id(receipt.id.data(), receipt.id.size());
  if (reads() != nullptr) reads()->read_receipt(id);
  if (ReceiptReader(writer.reader(), writer.meta()).find(receipt.id)) return receipt_conflict();
  insert_receipt(writer.fork(), writer.meta(), receipt);
  if (is_checked()) terms.write_receipt(id);
  record(ChangeKind::kAddReceipt, [&](ByteWriter& w) {
    w.raw(id);
    w.varint(receipt.time_ms);
    w.bytes(receipt.content);
  });
  if (receipt.time_ms != Receipt::kPermanent) ++counters.receipts_added;
  if (is_checked()) remember(UndoRecord::Kind::kAddedReceipt, std::make_shared<Receipt>(std::move(receipt)));
  return {};
}

void GraphMutations::State::drop_receipt(const ReceiptId& id) {
  std::optional<Receipt> receipt = ReceiptReader(writer.reader(), writer.meta()).find(id);
  if (!receipt) return;
  erase_receipt(writer.fork(), writer.meta(), *receipt);
  record(ChangeKind::kDropReceipt, [&](ByteWriter& w) { w.raw({id.data(), id.size()}); });
  if (is_checked()) remember(UndoRecord::Kind::kDroppedReceipt, std::make_shared<Receipt>(*std::move(receipt)));
}

std::optional<Receipt> GraphMutations::receipt(const ReceiptId& id) const {
  if (state_->reads() != nullptr) state_->reads()->read_receipt({id.data(), id.size()});
  return ReceiptReader(state_->writer.reader(), state_->writer.meta()).find(id);
}

Status GraphMutations::add_receipt(Receipt receipt) { return state_->add_receipt(std::move(receipt)); }

void GraphMutations::drop_receipt(const ReceiptId& id) { state_->drop_receipt(id); }

Error receipt_conflict() {
  return {ErrorCode::kConflict,
          "another transaction with the same idempotency key has committed meanwhile. The next run gets its answer."};
}

}  // namespace graft::graph
