#pragma once

#include <memory>
#include <string_view>

namespace graft::env {

// A long-lived secret, shared between copies. It is excluded from core files (posix/key_memory.h) and wiped when the
// last copy is destroyed.
class KeptSecret {
 public:
  KeptSecret() = default;
  explicit KeptSecret(std::string_view text);
  std::string_view view() const { return {bytes_.get(), size_}; }

 private:
  std::shared_ptr<const char> bytes_;
  size_t size_ = 0;
};

}  // namespace graft::env
