#include "cypher/default_language.h"

#include <array>
#include <optional>
#include <utility>

#include "graph/access/kept_graphs.h"

namespace graft::cypher {
namespace {

LanguageVersion read_default_language(const graph::GraphView& view) {
  const std::optional<graph::KeptGraph> kept = graph::kept_graph(view, view.database());
  const bool is_snapshot = kept && kept->kind == graph::KeptGraph::Kind::kSnapshot;
  const auto database = graph::database_by_number(view, is_snapshot ? kept->owner : view.database());
  return database && database->options.cypher25 ? LanguageVersion::kCypher25 : LanguageVersion::kCypher5;
}

}  // namespace

// Not inline, because a statement on a fiber changes its thread.
[[gnu::noinline]] LanguageVersion default_language(const graph::GraphView& view) {
  // The key holds a hash of all system records, so an entry is right for every version that has the same key.
  struct Entry {
    std::pair<graph::DatabaseNo, Sum128> key;
    LanguageVersion language = LanguageVersion::kCypher5;
  };
  thread_local std::array<Entry, 16> cache;
  const std::pair key(view.database(), view.system_sum());
  Entry& entry = cache[key.first % cache.size()];
  if (entry.key == key) return entry.language;
  const LanguageVersion language = read_default_language(view.everything().unrecorded());
  if (!view.pin_cancelled()) entry = {key, language};  // a damaged page reads as absent, and cancels the pin
  return language;
}

}  // namespace graft::cypher
