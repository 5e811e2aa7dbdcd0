#include "server/statement/record_buffer.h"

#include "graph/read/entity_reader.h"
#include "server/bolt/framing.h"
#include "server/bolt/replies.h"

namespace graft::server {
Error too_many_rows() {
  return {ErrorCode::kOutOfMemory,
          "The statement writes and returns more than 256 MiB of rows, which are kept until it is committed: return "
          "less."};
}

Status RecordBuffer::append(const cypher::RowBatch& batch, const ValueFormat& format, const graph::GraphView& view) {
  std::string message;
  graph::EntityReader entities(view);
  const size_t rows = batch.rows();
  for (size_t row = 0; row < rows; ++row) {
    message.clear();
    PackWriter writer(&message);
    writer.structure_header(1, static_cast<uint8_t>(ReplyTag::kRecord));
    writer.list_header(batch.columns);
    for (size_t column = 0; column < batch.columns; ++column) {
      encode_value(batch.values[row * batch.columns + column], format, &entities, &writer, batch.made_entities);
    }
    append_message(message, &bytes_);
    ends_.push_back(bytes_.size());
  }
  return charge();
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

Status RecordBuffer::charge_all() {
  free_bytes_ = 0;
  return charge();
}

Status RecordBuffer::charge() {
  const size_t held = bytes_.capacity();
  if (share_->resize(held > free_bytes_ ? held : 0)) return {};
  clear();
  return share_->refusal("the rows that wait to be read");
}

size_t RecordBuffer::take(size_t max_rows, size_t max_bytes, std::string* out, RowDigest* digest) {
  size_t taken = 0;
  size_t end = begin_;
  while (taken < max_rows && !ends_.empty() && end - begin_ < max_bytes) {
    if (digest != nullptr) digest->add(std::string_view(bytes_).substr(end, ends_.front() - end));
    end = ends_.front();
    ends_.pop_front();
    ++taken;
  }
  if (out != nullptr) out->append(bytes_, begin_, end - begin_);
  begin_ = end;
  if (ends_.empty()) clear();
  return taken;
}

void RecordBuffer::clear() {
  if (bytes_.capacity() > free_bytes_) {
    std::string().swap(bytes_);  // an assignment would keep the memory
    share_->resize(0);
  }
  bytes_.clear();
  ends_.clear();
  begin_ = 0;
}

}  // namespace graft::server
