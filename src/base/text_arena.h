#pragma once

// Memory for many short strings that are freed together. A string never moves.

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

namespace graft {

class TextArena {
 public:
  // The caller may overwrite `slack` further bytes, until the next allocation.
  char* allocate(size_t bytes, size_t slack = 0) {
    if (bytes + slack > size_ - used_) add_block(bytes + slack);
    used_ += bytes;
    return blocks_.empty() ? nullptr : blocks_.back().get() + used_ - bytes;
  }
  std::string_view copy(std::string_view text) {
    char* const at = allocate(text.size());
    text.copy(at, text.size());
    return {at, text.size()};
  }
  bool empty() const { return used_ == 0; }  // the last block is empty only if the arena is
  size_t most_bytes() const { return earlier_bytes_ + size_; }
  // Frees all strings, but keeps the last block for reuse.
  void clear() {
    if (blocks_.size() > 1) blocks_.erase(blocks_.begin(), blocks_.end() - 1);
    used_ = earlier_bytes_ = 0;
  }

 private:
  static constexpr size_t kFirstBlock = 128, kLargestBlock = size_t{32} << 10;

  [[gnu::noinline]] void add_block(size_t bytes) {
    const size_t size = std::max(bytes, std::clamp(2 * size_, kFirstBlock, kLargestBlock));
    blocks_.push_back(std::make_unique_for_overwrite<char[]>(size));
    earlier_bytes_ += size_;
    size_ = size;
    used_ = 0;
  }

  std::vector<std::unique_ptr<char[]>> blocks_;
  size_t earlier_bytes_ = 0;    // of the blocks before the last one
  size_t size_ = 0, used_ = 0;  // of the last block
};

}  // namespace graft
