#pragma once

#include <functional>
#include <memory>
#include <string>

#include "env/input/input_file.h"

namespace graft::tools {

// Cuts a text file into blocks of whole rows, which can be parsed independently. One thread.
class TextBlocks {
 public:
  struct Block {
    std::string text;  // empty at the end of the file
    uint64_t first_line = 0;
  };
  // Returns how many of the text's bytes are whole rows. The file's last text ends with a line end.
  using WholeRows = std::function<size_t(std::string_view text)>;

  // Skips a byte order mark and that many lines. See InputFile::read_start_of_text for `encoding`.
  static Result<TextBlocks> open(env::FileSystem& files, const std::string& path, uint64_t skip_lines,
                                 const std::string& encoding);

  // unfinished: says what is wrong if a row does not end.
  Result<Block> next(const WholeRows& whole_rows, std::string_view unfinished);
  Result<Block> next_lines();
  void put_back(Block block, size_t used_bytes);    // the rest of the last block is read again
  Result<std::string_view> peek();                  // the beginning of what follows, until the next call
  size_t whole_lines(std::string_view text) const;  // in bytes
  // That of the first line. A line feed ends a line in any file.
  char line_end() const { return line_end_; }
  void limit_rows(size_t bytes) { max_row_bytes_ = bytes; }
  uint64_t position() const { return file_->position(); }

 private:
  uint64_t count_lines(std::string_view text) const;

  std::unique_ptr<env::InputFile> file_;
  std::string rest_;
  uint64_t line_ = 1;  // where rest_ begins
  size_t max_row_bytes_ = 512 << 20;
  char line_end_ = '\n';
};

}  // namespace graft::tools
