// State sums: as carried by a version, and recomputed from its data.

#include <cstdio>
#include <memory>

#include "graph/access/kept_graphs.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/history_table.h"
#include "graph/pages/adjacency.h"
#include "graph/pages/column.h"
#include "graph/pages/index_cursor.h"
#include "graph/pages/sorted_build.h"
#include "graph/search/analysis_version.h"
#include "graph/search/fulltext.h"
#include "graph/search/packed_reader.h"
#include "graph/search/search_terms.h"
#include "graph/search/vector_pages.h"
#include "graph/write/recount.h"
#include "graph/write/writer.h"

namespace graft::graph {

namespace {

void add_properties(const GraphView& view, EntityKind kind, uint64_t id, Sum128* sum) {
  PropertyList list = kind == EntityKind::kNode ? view.node_properties(id) : view.relationship_properties(id);
  for (const auto& [key, value] : list) *sum += property_item(kind, id, key, value);
}

using Part = StateSumsRecount::Part;

Part nodes_part(const GraphView& view, StateSums* sums) {
  return [&view, sums, cursor = std::shared_ptr(view.scan_nodes())](size_t most) {
    std::vector<NodeId> ids(most);
    size_t n = cursor->next(ids);
    for (size_t i = 0; i < n; ++i) {
      sums->nodes += node_item(ids[i], view.labels(ids[i]));
      add_properties(view, EntityKind::kNode, ids[i], &sums->properties);
    }
    return n == 0;
  };
}

Part relationships_part(const GraphView& view, StateSums* sums) {
  return [&view, sums, cursor = std::shared_ptr(view.scan_relationships())](size_t most) {
    std::vector<RelationshipCursor::Item> items(most);
    size_t n = cursor->next(items);
    for (size_t i = 0; i < n; ++i) {
      RelationshipRecord r = view.relationship(items[i].id);
      sums->relationships += relationship_item(items[i].id, r.type, items[i].start, items[i].end);
      add_properties(view, EntityKind::kRelationship, items[i].id, &sums->properties);
    }
    return n == 0;
  };
}

void add_lists(const GraphView& view, Direction direction, storage::PageNo no, Sum128* sum) {
  NeighbourCursor cursor;
  NeighbourRun run;
  for (uint32_t slot = 0; slot < kRunNodes; ++slot) {
    NodeId node = (no << kRunNodeBits) | slot;
    view.expand(node, direction, {}, &cursor);
    while (cursor.next(&run))
      for (uint32_t i = 0; i < run.count; ++i)
        *sum += adjacency_item(node, run.type, run.neighbour(i), run.relationship(i));
  }
}

// Scans the adjacency pages themselves instead of asking per node, so that an orphaned list is found.
Part adjacency_part(const GraphView& view, Direction direction, Sum128* sum) {
  LocalTable table = direction == Direction::kOutgoing ? LocalTable::kOut : LocalTable::kIn;
  return [&view, direction, sum, table = table_of(view.meta().generation, table),
          from = storage::PageNo{0}](size_t most) mutable {
    size_t left = 1 + most / kRunNodes;
    view.reader().for_each_page(table, from, [&](storage::PageNo no, storage::PageView) {
      if (left == 0) return false;
      --left;
      from = no + 1;
      add_lists(view, direction, no, sum);
      return true;
    });
    return left != 0;
  };
}

Part tree_part(const GraphView& view, const IndexDefinition& index, Sum128* sum) {
  auto cursor = std::make_shared<IndexCursor>(view.reader(), index_table(view.meta().generation, index.id));
  return [id = index.id, listed = lists_terms(index), sum, cursor, begun = false](size_t most) mutable {
    for (; most > 0; --most) {
      if (!(begun ? cursor->next() : cursor->seek_first())) return true;
      begun = true;
      const std::string_view summed = listed ? summed_part(cursor->key()) : cursor->key();
      if (!summed.empty()) *sum += index_item(id, summed);
    }
    return false;
  };
}

Part packed_text_part(const GraphView& view, const IndexDefinition& index, Sum128* sum) {
  FieldPages pages = posting_pages(view.reader(), index_table(view.meta().generation, index.id), index);
  return [id = index.id, pages, sum, from = uint64_t{0}](size_t most) mutable {
    for_each_packed_document(pages, from, [&](uint64_t entity, uint64_t) {
      *sum += index_item(id, summed_document(pages.field, entity));
      from = entity + 1;
      return --most > 0;
    });
    if (most == 0) return false;
    from = 0;
    return ++pages.field == pages.fields;
  };
}

Part entries_part(const GraphView& view, const IndexDefinition& index, Sum128* sum) {
  return is_packed(index) ? packed_text_part(view, index, sum) : tree_part(view, index, sum);
}

// Goes by the pages of entities: an old graph has used far more ids than it has.
Part vectors_part(const GraphView& view, const IndexDefinition& index, Sum128* sum) {
  constexpr uint32_t kBlocksPerPageBits = kSlotBits - kVectorBlockBits;
  const LocalTable entities = index.entity == EntityKind::kNode ? LocalTable::kNodes : LocalTable::kRelationships;
  uint64_t end = index.state == IndexState::kPopulating ? view.index_progress(index.id) : kNoId;
  return [&view, &index, sum, end, table = table_of(view.meta().generation, entities),
          block = uint64_t{0}](size_t most) mutable {
    for (size_t left = 1 + (most >> kVectorBlockBits); left > 0; --left, ++block) {
      bool found = false;
      view.reader().for_each_page(table, block >> kBlocksPerPageBits, [&](storage::PageNo no, storage::PageView) {
        block = std::max<uint64_t>(block, no << kBlocksPerPageBits);
        found = true;
        return false;
      });
      if (!found) return true;
      read_vectors(view, index, block, [&](uint64_t id, const std::vector<float>& vector) {
        if (id < end) *sum += vector_item(index.id, id, vector);
      });
    }
    return false;
  };
}

void add_text(const char* name, const Sum128& sum, std::string* out) {
  char buffer[64];
  std::snprintf(buffer, sizeof(buffer), "%s%s=%016llx%016llx", out->empty() ? "" : " ", name,
                static_cast<unsigned long long>(sum.high), static_cast<unsigned long long>(sum.low));
  *out += buffer;
}

Part history_part(const GraphView& view, Sum128* sum) {
  auto cursor = std::make_shared<HistoryCursor>(view.reader());
  *sum = history_sum(view.reader(), {});
  return [sum, cursor, begun = false](size_t most) mutable {
    constexpr size_t kBytesPerItem = 256;
    for (size_t bytes = 0; bytes < most * kBytesPerItem; bytes += cursor->fragment().encoded.size()) {
      if (!(std::exchange(begun, true) ? cursor->next() : cursor->seek_first())) return true;
      *sum += hash128(cursor->fragment().encoded);
    }
    return false;
  };
}

Part receipts_part(const GraphView& view, Sum128* sum) {
  return [receipts = ReceiptReader(view.reader(), view.meta()), sum,
          last = std::optional<Receipt>()](size_t most) mutable {
    for (; most > 0; --most) {
      last = receipts.next(last ? &*last : nullptr);
      if (!last) return true;
      if (receipts.find(last->id)) *sum += last->item();
    }
    return false;
  };
}

StateSums sums_of(const Meta& meta, const storage::PageReader& pages) {
  const Sums& s = meta.sums;
  StateSums sums{s.nodes,        s.properties, s.relationships, s.out_adjacency,
                 s.in_adjacency, s.indexes,    s.catalog,       s.system};
  sums.receipts = ReceiptReader(pages, meta).sum();
  sums.history = history_sum(pages, read_history_state(pages).fragments);
  return sums;
}

// Zero for an empty database, which may or may not have a root.
Sum128 database_item(DatabaseNo database, const StateSums& sums) {
  return sums == StateSums{} ? Sum128{} : hash128(std::to_string(database) + " " + sums.to_string());
}

}  // namespace

std::string StateSums::to_string() const {
  std::string out;
  add_text("nodes", nodes, &out);
  add_text("properties", properties, &out);
  add_text("relationships", relationships, &out);
  add_text("out", out_adjacency, &out);
  add_text("in", in_adjacency, &out);
  add_text("indexes", indexes, &out);
  add_text("catalog", catalog, &out);
  add_text("system", system, &out);
  if (history != Sum128{}) add_text("history", history, &out);
  if (receipts != Sum128{}) add_text("receipts", receipts, &out);
  if (databases != Sum128{}) add_text("databases", databases, &out);
  return out;
}

StateSums state_sums(const GraphView& view) {
  view.write_pending();
  StateSums sums = sums_of(view.meta(), view.reader());
  sums.catalog = view.catalog_data().hash();  // in a transaction it is written only at the end
  if (view.database() != 0) return sums;
  sums.databases = view.version().sum_over_roots([](DatabaseNo database, const storage::PageReader& pages) {
    return database_item(database, sums_of(read_meta(pages), pages));
  });
  return sums;
}

StateSumsRecount::StateSumsRecount(GraphView view, std::optional<uint64_t> turn) : view_(std::move(view)), turn_(turn) {
  view_.write_pending();
  parts_.push_back(nodes_part(view_, &sums_));
  parts_.push_back(relationships_part(view_, &sums_));
  parts_.push_back(history_part(view_, &sums_.history));
  parts_.push_back(receipts_part(view_, &sums_.receipts));
  parts_.push_back(adjacency_part(view_, Direction::kOutgoing, &sums_.out_adjacency));
  parts_.push_back(adjacency_part(view_, Direction::kIncoming, &sums_.in_adjacency));
  for (const IndexDefinition& index : view_.catalog_data().indexes()) {
    if (index.kind == IndexKind::kVector) {
      if (has_pages(index)) parts_.push_back(vectors_part(view_, index, &sums_.indexes));
    } else if (has_pages(index)) {
      parts_.push_back(entries_part(view_, index, &sums_.indexes));
      if (search_terms_of(index) != SearchTerms::kAbsent)
        parts_.push_back(packed_text_part(view_, index, &sums_.indexes));
    }
    sums_.indexes += index_progress_item(index.id, view_.index_progress(index.id));
    sums_.indexes += SortedBuild(view_.reader(), view_.meta(), index.id).sum_item(index.id);
    if (const std::optional<IndexDefinition> successor = successor_of(index)) {
      parts_.push_back(entries_part(view_, *successor, &sums_.indexes));
      sums_.indexes += index_progress_item(successor->id, view_.index_progress(successor->id));
    }
  }
  std::string catalog = view_.catalog_data().empty() ? std::string() : view_.catalog_data().encode();
  if (!catalog.empty()) sums_.catalog = hash128(catalog);
  if (view_.database() != 0) return;
  for (const auto& [key, value] : view_.system_records("")) sums_.system += system_item(key, value);
  begin_other_after(0);
}

void StateSumsRecount::begin_other_after(DatabaseNo database) {
  std::optional<DatabaseNo> next = view_.version().root_after(database);
  const auto is_read = [this](const storage::VersionRef& root) {
    // Halfway through a commit, a shadow may have relationships without their nodes.
    const std::optional<KeptGraph> kept = kept_graph(view_, root.root());
    if (kept && kept->kind == KeptGraph::Kind::kShadow) return false;
    const std::vector<DatabaseNo> family = turn_ ? root.family() : std::vector<DatabaseNo>();
    constexpr size_t kMostTurns = 14;
    const auto position = static_cast<size_t>(std::ranges::find(family, root.root()) - family.begin());
    return position == 0 || position % kMostTurns == turn_.value_or(0) % std::min(family.size(), kMostTurns);
  };
  for (; next; next = view_.version().root_after(*next)) {
    const storage::VersionRef root = view_.version().in(*next);
    if (is_read(root)) break;
    sums_.databases += database_item(*next, sums_of(read_meta(root.reader()), root.reader()));
  }
  other_ = next ? std::make_unique<StateSumsRecount>(GraphView(view_.version().in(*next))) : nullptr;
}

bool StateSumsRecount::step(size_t items) {
  if (!parts_.empty()) {
    if (parts_.front()(items)) parts_.pop_front();
  } else if (other_ != nullptr && other_->step(items)) {
    const DatabaseNo counted = other_->view().database();
    sums_.databases += database_item(counted, other_->sums());
    begin_other_after(counted);
  }
  return parts_.empty() && other_ == nullptr;
}

StateSums recompute_state_sums(const GraphView& view) {
  StateSumsRecount recount(view);
  while (!recount.step(512)) {
  }
  return recount.sums();
}

}  // namespace graft::graph
