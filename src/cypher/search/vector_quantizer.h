#pragma once

// Scalar quantization. A vector's code is its difference from a common centre, as integers of 8 or 16 bits and a scale
// of its own. Codes only choose candidates; scores come from the stored vectors.

#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/search/dot_product.h"
#include "graph/search/search_options.h"

namespace graft::cypher {

class VectorQuantizer {
 public:
  // Returns the centre: the median of each coordinate over the sample's vectors with the most common number of
  // dimensions. Embeddings share a large common component, which would otherwise use up the codes' few bits. The sample
  // must not be empty.
  static std::vector<float> centre_of(const graph::VectorOptions& options, std::span<const std::vector<float>> sample);

  // The centre has the number of dimensions of all vectors that will be encoded.
  VectorQuantizer(const graph::VectorOptions& options, std::vector<float> centre);

  const std::vector<float>& centre() const { return centre_; }
  size_t code_bytes() const { return sizeof(Header) + number_bytes_; }
  std::string encode(std::span<const float> vector) const;
  // Checks a code that was read from a file. The caller has checked its length.
  static bool is_valid(std::string_view code);

  // Returns the distance of two codes, which is lower for higher scores: the squared Euclidean distance, or the negated
  // inner product. Cosine similarity uses the Euclidean distance of unit vectors, which gives the same order.
  double distance(const char* a, const char* b) const {
    const Header x = header_of(a), y = header_of(b);
    const double dot =
        x.scale * y.scale * static_cast<double>(dot_product_(a + sizeof(Header), b + sizeof(Header), number_bytes_));
    return similarity_ == graph::VectorSimilarity::kInnerProduct ? -dot : x.square + y.square - 2 * dot;
  }
  // Returns the highest score to expect of vectors with the codes a and b. `distance` is the distance of the codes.
  float best_score(const char* a, const char* b, double distance) const;

 private:
  struct Header {
    double scale;   // the value of the integer 1
    double square;  // the squared length of the decoded vector
  };
  static Header header_of(const char* code) {
    Header header{};
    std::memcpy(&header, code, sizeof(header));
    return header;
  }
  template <class Number>
  std::string encode_as(std::span<const double> coordinates) const;

  graph::VectorSimilarity similarity_;
  std::vector<float> centre_;
  bool wide_;  // whether the codes have 16 bits for each coordinate
  size_t number_bytes_;
  DotProduct dot_product_;
};

}  // namespace graft::cypher
