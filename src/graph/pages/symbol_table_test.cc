#include "graph/pages/symbol_table.h"

#include <random>

#include <gtest/gtest.h>

#include "graph/pages/stored_value.h"

namespace graft::graph {
namespace {

// A few repeated pieces, which are rich in the bytes that FSST treats specially: zero, and its escape code.
std::vector<std::string> awkward_texts(std::mt19937_64& random) {
  std::vector<std::string> pieces(1 + random() % 40), texts(1 + random() % 200);
  for (std::string& piece : pieces) {
    for (uint64_t n = 1 + random() % 10; n > 0; --n)
      piece.push_back(std::array{'\0', '\xff', 'a', static_cast<char>(random())}[random() % 4]);
  }
  for (std::string& text : texts) {
    const size_t size = 1 + random() % 300;
    while (text.size() < size) text += pieces[random() % pieces.size()];
    text.resize(size);
  }
  return texts;
}

SymbolTable table_trained_on(const std::vector<std::string>& texts) {
  SymbolTable table = train_symbol_table(std::vector<std::string_view>(texts.begin(), texts.end()));
  table.number = kMaxSymbolTables;
  return table;
}

TEST(SymbolTable, AnyBytesComeBackUnchanged) {
  std::mt19937_64 random(1);
  size_t compressed = 0;
  for (int round = 0; round < 100; ++round) {
    std::vector<std::string> texts = awkward_texts(random);
    const SymbolTable table = table_trained_on(texts);
    std::ranges::copy(awkward_texts(random), std::back_inserter(texts));
    for (const std::string& text : texts) {
      const Value value = text.size() % 2 == 0 ? Value::string(text) : Value::list(List(2, Value::string(text)));
      std::string plain;
      encode_stored(value, true, &plain);
      std::string stored = plain;
      ValueCompressor(table).try_compress(&stored);
      ASSERT_TRUE(identical(StoredValue{.encoded = stored, .symbols = &table}.decode(), value));
      if (!CompressedValue::is_one(stored)) continue;
      ++compressed;
      ASSERT_EQ(CompressedValue(stored).plain_encoding(table), plain);
      ASSERT_EQ(CompressedValue(stored).table_number(), table.number);
    }
  }
  EXPECT_GT(compressed, 5000u);
}

// Fails if the library's training has come to rely on another hash, so that the encoder misses symbols.
TEST(SymbolTable, EachSymbolTakesOneCode) {
  std::mt19937_64 random(3);
  for (int round = 0; round < 20; ++round) {
    const SymbolTable table = table_trained_on(awkward_texts(random));
    for (uint8_t code = 0; code < table.count; ++code) {
      const std::array symbol{
          std::string_view(reinterpret_cast<const char*>(&table.symbols[code]), table.lengths[code])};
      ASSERT_EQ(ValueCompressor(table).permille(symbol), 1000u / table.lengths[code]);
    }
  }
  EXPECT_EQ(ValueCompressor(SymbolTable()).permille(std::array{std::string_view("escaped")}), 2000u);
}

// The sanitizers do not see into the library, so guard bytes stand behind the buffer.
TEST(SymbolTable, RandomCodesStayWithinTheBuffer) {
  std::mt19937_64 random(2);
  const SymbolTable table = table_trained_on(awkward_texts(random));
  const std::string guard(1024, '#');
  size_t refused = 0;
  testing::internal::CaptureStderr();  // the library prints its panics
  for (int round = 0; round < 20'000; ++round) {
    std::string stored{static_cast<char>(CompressedValue::kString), static_cast<char>(random() % 128)};
    for (uint64_t n = random() % 100; n > 0; --n) stored += random() % 8 == 0 ? '\xff' : static_cast<char>(random());
    const CompressedValue value(stored);
    std::string buffer = std::string(value.plain_size() + CompressedValue::kSlack, ' ') + guard;
    refused += value.decompress(table, buffer.data()) ? 0 : 1;
    EXPECT_TRUE(buffer.ends_with(guard));
  }
  testing::internal::GetCapturedStderr();
  EXPECT_GT(refused, 15'000u);
}

}  // namespace
}  // namespace graft::graph
