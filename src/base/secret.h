#pragma once

// Memory for passwords and keys.

#include <string.h>

#include <concepts>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace graft {

// Zeroes the bytes; the compiler cannot optimize this away.
inline void wipe(char* bytes, size_t size) { ::explicit_bzero(bytes, size); }
inline void wipe(std::string* text) {
  text->resize(text->capacity());  // also covers earlier, longer content
  wipe(text->data(), text->size());
  text->clear();
}

// A string that is wiped when it is no longer needed. Unlike std::string, moving it leaves nothing behind.
class Secret {
 public:
  Secret() = default;
  template <std::convertible_to<std::string_view> Text>
  Secret(const Text& text) : Secret(std::string_view(text), 0) {}
  Secret(const Secret& o) : Secret(o.view(), 0) {}
  Secret(Secret&& o) noexcept : bytes_(std::move(o.bytes_)), size_(std::exchange(o.size_, 0)) {}
  Secret& operator=(Secret o) noexcept {
    std::swap(bytes_, o.bytes_);
    std::swap(size_, o.size_);
    return *this;
  }
  ~Secret() {
    if (bytes_ != nullptr) wipe(bytes_.get(), size_);
  }

  std::string_view view() const { return {bytes_.get(), size_}; }
  size_t size() const { return size_; }

 private:
  Secret(std::string_view text, int) : bytes_(std::make_unique_for_overwrite<char[]>(text.size())), size_(text.size()) {
    text.copy(bytes_.get(), size_);
  }

  std::unique_ptr<char[]> bytes_;
  size_t size_ = 0;
};

}  // namespace graft
