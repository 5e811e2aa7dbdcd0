#include "graph/pages/receipt_table.h"

#include "base/check.h"
#include "graph/pages/btree.h"
#include "graph/pages/key_order.h"

namespace graft::graph {
namespace {

constexpr size_t kReceiptTimeBytes = sizeof(uint64_t), kReceiptNameBytes = kReceiptTimeBytes + sizeof(ReceiptId);
constexpr size_t kReceiptPieceBytes = 512;  // keys also stand in inner nodes, which need room for several
static_assert(kMaxReceiptBytes / kReceiptPieceBytes < UINT8_MAX);

std::string_view bytes_of(const ReceiptId& id) { return {id.data(), id.size()}; }

std::string receipt_time_key(uint64_t time_ms) {
  const uint64_t swapped = __builtin_bswap64(time_ms);
  return {reinterpret_cast<const char*>(&swapped), sizeof(swapped)};
}

std::string receipt_id_key(const Receipt& r) { return std::string(bytes_of(r.id)) + receipt_time_key(r.time_ms); }
std::string receipt_name(const Receipt& r) { return receipt_time_key(r.time_ms).append(bytes_of(r.id)); }

template <class Visit>
void each_receipt_piece(const Receipt& receipt, Visit visit) {
  std::string key = receipt_name(receipt);
  for (size_t at = 0; at < receipt.content.size(); at += kReceiptPieceBytes) {
    key.resize(kReceiptNameBytes);
    key += static_cast<char>(at / kReceiptPieceBytes);
    visit(key.append(receipt.content, at, kReceiptPieceBytes));
  }
}

// The first receipt whose name is not below `from`.
std::optional<Receipt> receipt_from(TreeCursor pieces, std::string_view from) {
  if (!pieces.seek(from) || pieces.key().size() <= kReceiptNameBytes) return std::nullopt;
  const std::string name(pieces.key().substr(0, kReceiptNameBytes));
  Receipt receipt{.time_ms = big_endian_word(name.data())};
  name.copy(receipt.id.data(), receipt.id.size(), kReceiptTimeBytes);
  do {
    receipt.content += pieces.key().substr(kReceiptNameBytes + 1);
  } while (pieces.next() && pieces.key().starts_with(name));
  return receipt;
}

}  // namespace

Sum128 Receipt::item() const { return hash128(content, checksum64(receipt_name(*this))); }

std::optional<Receipt> ReceiptReader::find(const ReceiptId& id) const {
  TreeCursor ids(pages_, table_of(generation_, LocalTable::kReceiptIds));
  if (!ids.seek(bytes_of(id)) || !ids.key().starts_with(bytes_of(id))) return std::nullopt;
  const std::string name = std::string(ids.key().substr(id.size())).append(bytes_of(id));
  std::optional<Receipt> receipt = receipt_from({pages_, table_of(generation_, LocalTable::kReceipts)}, name);
  return receipt && receipt->id == id ? receipt : std::nullopt;  // damaged pages read as absent
}

std::optional<Receipt> ReceiptReader::next(const Receipt* after) const {
  return receipt_from({pages_, table_of(generation_, LocalTable::kReceipts)},
                      after == nullptr ? std::string() : receipt_name(*after) + '\xff');
}

Sum128 ReceiptReader::sum() const { return read_tree_header(pages_, table_of(generation_, LocalTable::kReceipts)).sum; }

void insert_receipt(storage::Fork& fork, const Meta& meta, const Receipt& receipt) {
  GRAFT_CHECK(!receipt.content.empty() && receipt.content.size() <= kMaxReceiptBytes);
  TreeWriter(fork, table_of(meta.generation, LocalTable::kReceiptIds), false).insert(receipt_id_key(receipt));
  TreeWriter pieces(fork, table_of(meta.generation, LocalTable::kReceipts), false);
  each_receipt_piece(receipt, [&](std::string_view key) { pieces.insert(key); });
  pieces.add_to_sum(receipt.item());
}

void erase_receipt(storage::Fork& fork, const Meta& meta, const Receipt& receipt) {
  TreeWriter(fork, table_of(meta.generation, LocalTable::kReceiptIds), false).erase(receipt_id_key(receipt));
  TreeWriter pieces(fork, table_of(meta.generation, LocalTable::kReceipts), false);
  pieces.subtract_from_sum(receipt.item());
  each_receipt_piece(receipt, [&](std::string_view key) { pieces.erase(key); });
}

}  // namespace graft::graph
