#include "tables/text_blocks.h"

#include <algorithm>
#include <utility>

#include "tables/bad_input.h"

namespace graft::tools {
namespace {

constexpr size_t kTextBlockBytes = 64 << 10;  // its parsed rows fit into a processor's cache

// A line break inside quotes says nothing: spreadsheets write LF there, whatever ends their rows.
char first_line_end(std::string_view start) {
  bool quoted = false;
  const auto ends_row = [&](char c) {
    quoted = quoted != (c == '"');
    return !quoted && (c == '\n' || c == '\r');
  };
  const auto first = static_cast<size_t>(std::ranges::find_if(start, ends_row) - start.begin());
  if (first == start.size()) return start.find('\n') == start.npos && start.find('\r') != start.npos ? '\r' : '\n';
  const size_t next = start.find_first_not_of('\r', first);
  return next != start.npos && start[next] == '\n' ? '\n' : '\r';
}

}  // namespace

Result<TextBlocks> TextBlocks::open(env::FileSystem& files, const std::string& path, uint64_t skip_lines,
                                    const std::string& encoding) {
  TextBlocks blocks;
  GRAFT_TRY_ASSIGN(blocks.file_, env::InputFile::open(files, path));
  GRAFT_TRY(blocks.file_->read_start_of_text(kTextBlockBytes, &blocks.rest_, encoding));
  blocks.line_end_ = first_line_end(blocks.rest_);
  while (skip_lines > 0) {
    GRAFT_TRY_ASSIGN(Block block, blocks.next_lines());
    if (block.text.empty()) break;
    size_t bytes = 0;
    for (; bytes < block.text.size() && skip_lines > 0; ++bytes)
      if (block.text[bytes] == blocks.line_end_) --skip_lines;
    blocks.put_back(std::move(block), bytes);
  }
  return blocks;
}

Result<TextBlocks::Block> TextBlocks::next(const WholeRows& whole_rows, std::string_view unfinished) {
  for (size_t wanted = kTextBlockBytes; wanted <= max_row_bytes_; wanted *= 2) {
    GRAFT_TRY_ASSIGN(const bool more, file_->read(wanted - std::min(wanted, rest_.size()), &rest_));
    if (!more && !rest_.empty() && rest_.back() != line_end_) rest_.push_back(line_end_);
    const size_t bytes = whole_rows(rest_);
    if (bytes == 0 && more) continue;
    if (bytes == 0 && !rest_.empty()) return bad_input("{}:{}: {}", file_->name(), line_, unfinished);
    Block block{std::exchange(rest_, rest_.substr(bytes)), line_};
    block.text.resize(bytes);
    line_ += count_lines(block.text);
    return block;
  }
  return bad_input("{}:{}: a row is longer than {} MiB, or {}", file_->name(), line_, max_row_bytes_ >> 20, unfinished);
}

Result<TextBlocks::Block> TextBlocks::next_lines() {
  return next([this](std::string_view text) { return whole_lines(text); }, "a line never ends");
}

Result<std::string_view> TextBlocks::peek() {
  GRAFT_TRY(file_->read(kTextBlockBytes - std::min(kTextBlockBytes, rest_.size()), &rest_));
  return std::string_view(rest_);
}

size_t TextBlocks::whole_lines(std::string_view text) const {
  return (line_end_ == '\n' ? text.rfind('\n') : text.find_last_of("\r\n")) + 1;
}

void TextBlocks::put_back(Block block, size_t used_bytes) {
  line_ = block.first_line + count_lines(std::string_view(block.text).substr(0, used_bytes));
  rest_.insert(0, block.text, used_bytes);
}

uint64_t TextBlocks::count_lines(std::string_view text) const {
  constexpr size_t kStep = 128;  // the compiler vectorises a loop of fixed length
  uint64_t lines = 0;
  for (; text.size() >= kStep; text.remove_prefix(kStep)) {
    uint8_t found = 0;
    for (size_t i = 0; i < kStep; ++i) found += text[i] == line_end_;
    lines += found;
  }
  return lines + std::ranges::count(text, line_end_);
}

}  // namespace graft::tools
