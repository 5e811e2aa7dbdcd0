#include "tools/follow/fold.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/checksum.h"

namespace graft::tools::follow {
namespace {

// By the current key: the key at the start, or nothing for a new row, and the values.
using TracedRows = std::map<std::string, std::pair<std::string, uint64_t>>;

TracedRows after_net_changes(TracedRows table, const Fold& fold) {
  for (const FoldedRow& row : fold.rows())
    EXPECT_EQ(table.erase(std::string(row.old_key)), row.old_key.empty() ? 0U : 1U);
  for (const FoldedRow& row : fold.rows())
    EXPECT_TRUE(row.key.empty() || table.try_emplace(std::string(row.key), row.old_key, row.values).second);
  return table;
}

TEST(Fold, NetChangesHaveTheEffectOfRandomTransactions) {
  const TracedRows start = {{"0", {"0", 0}}, {"1", {"1", 0}}, {"2", {"2", 0}}};
  uint64_t draws = 0;
  const auto below = [&](uint64_t limit) { return checksum64("fold", ++draws) % limit; };
  for (int round = 0; round < 300; ++round) {
    TracedRows table = start;
    Fold fold;
    for (uint32_t transaction = 1; transaction < 5; ++transaction) {
      std::map<std::string, std::string> deleted;
      for (uint64_t left = below(9); left > 0; --left) {
        const std::string key = std::to_string(below(5)), other = std::to_string(below(5));
        ASSERT_TRUE(table.contains(key) ? fold.last_values(key).value_or(0) == table[key].second
                                        : !fold.last_values(key));
        if (const auto row = table.extract(key); row.empty()) {
          table[key] = {deleted[key], draws};
          deleted.erase(key);
          fold.insert(key, draws, transaction);
        } else if (table.contains(other)) {
          deleted[key] = row.mapped().first;
          fold.remove(key, transaction);
        } else {
          table[other] = {row.mapped().first, draws};
          fold.update(key, other, draws);
        }
      }
      ASSERT_EQ(after_net_changes(start, fold), table);
    }
  }
}

}  // namespace
}  // namespace graft::tools::follow
