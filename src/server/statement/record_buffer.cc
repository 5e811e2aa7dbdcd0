#include "server/statement/record_buffer.h"

#include "base/codec.h"
#include "graph/read/entity_reader.h"
#include "server/bolt/framing.h"
#include "server/bolt/replies.h"
#include "server/statement/statement.h"

namespace graft::server {
namespace {

constexpr size_t kChargedUnit = 1 << 10;  // so that most short results never touch the shared pools
constexpr size_t kSpilledBlockBytes = 64 << 10;
constexpr size_t kMaxRowsInMemoryBytes = size_t{256} << 20;

}  // namespace

size_t RecordBuffer::append(const cypher::RowBatch& batch, const ValueFormat& format, const graph::GraphView& view,
                            RowDigest* digest, size_t first, size_t max_bytes) {
  std::string message;
  graph::EntityReader entities(view);
  const size_t rows = batch.rows(), bytes_before = bytes_.size();
  for (size_t row = first; row < rows; ++row) {
    if (bytes_.size() - bytes_before >= max_bytes) return row;
    message.clear();
    PackWriter writer(&message);
    writer.structure_header(1, static_cast<uint8_t>(ReplyTag::kRecord));
    writer.list_header(batch.columns);
    for (size_t column = 0; column < batch.columns; ++column) {
      encode_value(batch.values[row * batch.columns + column], format, &entities, &writer, batch.made_entities);
    }
    if (digest != nullptr) digest->add(message);
    append_message(message, &bytes_);
    ends_.push_back(bytes_.size());
  }
  return rows;
}

Status RecordBuffer::append_messages(std::string_view rows) {
  std::vector<std::string> messages;
  GRAFT_TRY(MessageReader().feed(rows, &messages));
  for (const std::string& message : messages) {
    append_message(message, &bytes_);
    ends_.push_back(bytes_.size());
  }
  return charge();
}

Status RecordBuffer::charge() {
  if (share_.resize(bytes_.capacity() / kChargedUnit * kChargedUnit)) return {};
  return share_.refusal("the rows that wait to be read");
}

bool RecordBuffer::try_charge(const StatementSetting& setting) {
  if (bytes() > kMaxRowsInMemoryBytes) return false;
  if (bytes() > kSpilledBlockBytes && setting.services->spill != nullptr &&
      bytes() > std::min(setting.memory_limit().bytes, setting.memory_pool()->fair_share(share_.bytes())) / 4)
    return false;
  return charge().ok();
}

Status RecordBuffer::charge_or_spill(const StatementSetting& setting, uint64_t transaction, bool last) {
  if ((spilled_ == nullptr || (!last && bytes() < kSpilledBlockBytes)) && try_charge(setting)) return {};
  if (setting.services->spill == nullptr) {
    if (bytes() <= kMaxRowsInMemoryBytes) return charge();
    return Error{ErrorCode::kQueryMemory,
                 "The rows of a write, and of results that are open during a write, exceed 256 MiB and cannot spill to "
                 "disk (temp_limit_mb is 0). Return less, or consume open results first."};
  }
  while (rows() != 0) {
    if (spilled_ == nullptr)
      spilled_ = std::make_unique<Spilled>(*setting.services->spill, setting.spill_owner(transaction));
    std::string block;
    for (ByteWriter out(&block); rows() != 0 && block.size() < kSpilledBlockBytes; take(1, SIZE_MAX, nullptr))
      out.bytes(messages().substr(0, ends_[first_row_] - begin_));
    GRAFT_TRY(spilled_->file.append(block));
    spilled_->blocks.push_back(block.size());
  }
  return {};
}

Status RecordBuffer::load_spilled_rows() {
  std::string block(spilled_->blocks.front(), '\0');
  GRAFT_TRY(spilled_->file.read_at(spilled_->read, block.data(), block.size()));
  spilled_->read += block.size();
  spilled_->blocks.pop_front();
  if (spilled_->blocks.empty()) spilled_ = nullptr;
  for (ByteReader in(block); in.ok() && !in.done();) {
    bytes_ += in.bytes();
    ends_.push_back(bytes_.size());
  }
  share_.force(bytes_.capacity());  // the write may have been committed, so its rows cannot be refused any more
  return {};
}

size_t RecordBuffer::take(size_t max_rows, size_t max_bytes, std::string* out) {
  size_t taken = 0;
  size_t end = begin_;
  while (taken < max_rows && rows() > 0 && end - begin_ < max_bytes) {
    end = ends_[first_row_++];
    ++taken;
  }
  if (out != nullptr) {
    const bool is_one_long_row = taken == 1 && begin_ == 0 && rows() == 0 && end > max_bytes;
    if (is_one_long_row && out->empty()) out->swap(bytes_);
    else out->append(bytes_, begin_, end - begin_);
  }
  begin_ = end;
  if (rows() == 0) clear_memory();
  return taken;
}

void RecordBuffer::clear() {
  spilled_ = nullptr;
  clear_memory();
}

void RecordBuffer::clear_memory() {
  std::string().swap(bytes_);  // an assignment would keep the memory
  share_.force(0);
  ends_.clear();
  begin_ = first_row_ = 0;
}

}  // namespace graft::server
