#include "graph/pages/packed_words.h"

#include <random>
#include <vector>

#include <gtest/gtest.h>

namespace graft::graph {
namespace {

TEST(PackedWords, EachWidthKeepsItsValuesAndTouchesNothingElse) {
  std::mt19937_64 random(1);
  for (uint32_t bits = 1; bits <= 64; ++bits) {
    const uint64_t largest = ~uint64_t{0} >> (64 - bits), base = random();
    const uint32_t width = PackedWords::width_for(largest);
    std::vector<uint64_t> values(2 * PackedWords::kUnpackedAtOnce + bits % 7);
    for (uint64_t& value : values) value = base + (random() & largest);
    std::vector<char> page(8 + PackedWords::bytes(values.size(), width), 'x');
    const PackedWords words(page.data() + 8, width, base);
    words.assign(values);
    for (uint32_t i = 0; i < values.size(); i += 3) words.set(i, values[i] = base + (i % 2 == 0 ? largest : 0));

    for (uint32_t i = 0; i < values.size(); ++i) ASSERT_EQ(words[i], values[i]) << bits << " " << i;
    std::vector<uint64_t> second(PackedWords::kUnpackedAtOnce);
    words.unpack(PackedWords::kUnpackedAtOnce, second.data());
    EXPECT_TRUE(std::equal(second.begin(), second.end(), values.begin() + PackedWords::kUnpackedAtOnce)) << bits;
    EXPECT_EQ(std::string_view(page.data(), 8), "xxxxxxxx");
    EXPECT_TRUE(words.holds(base + largest));
    EXPECT_EQ(words.holds(base + largest + 1), width == 64);
    EXPECT_EQ(words.holds(base - 1), width == 64);
  }
}

}  // namespace
}  // namespace graft::graph
