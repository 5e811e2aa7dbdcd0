#pragma once

// The bytes of one block of a spill file. Unlike graph::encode_value(), it keeps values as small as they are in memory:
// a range stays a range, and a part that values share is written once.

#include <absl/container/flat_hash_map.h>

#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "graph/value/value.h"

namespace graft::cypher {

class SpillEncoder {
 public:
  // kept: values that stay in memory, and are only referred to.
  explicit SpillEncoder(std::vector<graph::Value>* kept) : kept_(*kept) {}

  template <class T>
  void put_all(const T* items, size_t count) {
    bytes_.append(reinterpret_cast<const char*>(items), count * sizeof(T));
  }
  template <class T>
  void put(T item) {
    put_all(&item, 1);
  }
  void text(std::string_view text);
  // The value must outlive the encoder. keeps_long: long values are added to `kept` instead of being written.
  void value(const graph::Value& value, bool keeps_long);

  std::string_view bytes() const { return bytes_; }
  size_t memory() const { return memory_; }  // the bytes that the texts and values take once decoded

 private:
  void content(const graph::Value& value, bool keeps_long);

  std::vector<graph::Value>& kept_;
  // Maps the address of a value that may recur to the value's number.
  absl::flat_hash_map<const void*, uint32_t> numbers_;
  std::string bytes_;
  size_t memory_ = 0;
};

// Decodes the output of SpillEncoder. The caller must have verified the checksum.
class SpillDecoder {
 public:
  SpillDecoder(std::string_view bytes, const std::vector<graph::Value>& kept) : bytes_(bytes), kept_(kept) {}
  [[noreturn]] static void throw_damaged();

  template <class T>
  void take_all(T* items, size_t count) {
    const std::string_view taken = raw(count * sizeof(T));
    std::memcpy(items, taken.data(), taken.size());
  }
  template <class T>
  T take() {
    T item{};
    take_all(&item, 1);
    return item;
  }
  std::string_view text() { return raw(take<uint32_t>()); }
  graph::Value value();

 private:
  std::string_view raw(size_t size);

  std::string_view bytes_;
  const std::vector<graph::Value>& kept_;
  std::vector<graph::Value> numbered_;
};

}  // namespace graft::cypher
