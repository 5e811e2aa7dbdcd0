#include "graph/history/unshared_entities.h"

#include <algorithm>

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/pages/column_parts.h"
#include "graph/pages/ends.h"
#include "graph/pages/row.h"
#include "graph/pages/symbol_table.h"
#include "storage/page_difference.h"

namespace graft::graph {
namespace {

using storage::PageNo;

bool tokens_agree(const TokenTable& a, const TokenTable& b) {
  for (uint32_t id = 0; id < std::min(a.end(), b.end()); ++id)
    if (a.has(id) && b.has(id) && a.name(id) != b.name(id)) return false;
  return true;
}

// After a restore or db.dropDB, two roots may have given one number to different names. A name that has two numbers
// needs no such care, because the numbers then differ wherever that name is used.
bool catalogs_agree(const CatalogData& a, const CatalogData& b) {
  return tokens_agree(a.label_tokens(), b.label_tokens()) && tokens_agree(a.type_tokens(), b.type_tokens()) &&
         tokens_agree(a.key_tokens(), b.key_tokens());
}

bool is_same_cell(const StoredValue& a, const StoredValue& b) {
  const auto symbols_of = [](const StoredValue& value) {
    return value.symbols == nullptr ? 0 : value.symbols->checksum;
  };
  return a.type == b.type && a.bits == b.bits && symbols_of(a) == symbols_of(b) &&
         a.encoded.size() == b.encoded.size() && (a.encoded.data() == b.encoded.data() || a.encoded == b.encoded);
}

// Where a value lies does not matter: if it has changed or moved, then one of the pages that held it is not shared.
class PageComparison {
 public:
  PageComparison(const GraphView& a, const GraphView& b, OrderedEntities* out)
      : a_(a), b_(b), names_agree_(catalogs_agree(a.catalog_data(), b.catalog_data())), out_(out) {}

  void run() {
    for_each_unshared(LocalTable::kNodes, [&](PageNo block) { compare_nodes(block); });
    for (const LocalTable table : {LocalTable::kRelationships, LocalTable::kRelationshipEnds})
      for_each_unshared(table, [&](PageNo block) { compare_relationships(block); });
    for_each_unshared(LocalTable::kColumnParts, [&](PageNo page) { compare_part(page); });
    for (const EntityKind kind : {EntityKind::kNode, EntityKind::kRelationship}) {
      compare_rows_and_sparse_pages(kind);
      const uint32_t keys = std::max(a_.catalog_data().key_tokens().end(), b_.catalog_data().key_tokens().end());
      for (PropertyKeyId key = 0; key < keys; ++key) compare_column(kind, key);
    }
  }

 private:
  template <class TableOf>
  void for_each_unshared_of(const TableOf& table_of_generation, absl::FunctionRef<void(PageNo)> visit) const {
    WorkMeter::steps(1);
    storage::for_each_unshared_page({a_.reader(), table_of_generation(a_.meta().generation)},
                                    {b_.reader(), table_of_generation(b_.meta().generation)}, visit);
  }
  void for_each_unshared(LocalTable table, absl::FunctionRef<void(PageNo)> visit) const {
    for_each_unshared_of([&](uint32_t generation) { return table_of(generation, table); }, visit);
  }
  static storage::PageView page_of(const GraphView& view, LocalTable table, PageNo no) {
    return view.reader().page(table_of(view.meta().generation, table), no);
  }

  // `is_same` is asked only about the slots that are live in both blocks.
  template <class Block, class IsSame>
  void compare_blocks(EntityKind kind, uint64_t block, const Block* a, const Block* b, const IsSame& is_same) {
    WorkMeter::steps(kSlotsPerBlock);
    for (uint32_t slot = 0; slot < kSlotsPerBlock; ++slot) {
      const bool in_a = a != nullptr && a->live.test(slot), in_b = b != nullptr && b->live.test(slot);
      if (in_a != in_b || (in_a && !(names_agree_ && is_same(slot)))) out_->insert({kind, block << kSlotBits | slot});
    }
  }

  void compare_nodes(uint64_t block) {
    const auto* a = reinterpret_cast<const NodeBlock*>(page_of(a_, LocalTable::kNodes, block).data());
    const auto* b = reinterpret_cast<const NodeBlock*>(page_of(b_, LocalTable::kNodes, block).data());
    std::optional<std::pair<LabelSetId, LabelSetId>> known_equal;  // each root numbers its label sets by itself
    compare_blocks(EntityKind::kNode, block, a, b, [&](uint32_t slot) {
      const std::pair sets(a->label_set_of(slot), b->label_set_of(slot));
      if (sets != known_equal && a_.label_sets().set(sets.first) != b_.label_sets().set(sets.second)) return false;
      known_equal = sets;
      return true;
    });
  }

  // An id has other ends only if the database was replaced by a copy of another database.
  void compare_relationships(uint64_t block) {
    const auto* a = reinterpret_cast<const RelationshipBlock*>(page_of(a_, LocalTable::kRelationships, block).data());
    const auto* b = reinterpret_cast<const RelationshipBlock*>(page_of(b_, LocalTable::kRelationships, block).data());
    const storage::PageView ends_a = page_of(a_, LocalTable::kRelationshipEnds, block);
    const storage::PageView ends_b = page_of(b_, LocalTable::kRelationshipEnds, block);
    compare_blocks(EntityKind::kRelationship, block, a, b, [&](uint32_t slot) {
      if (a->type != b->type || ends_a.data() == nullptr || ends_b.data() == nullptr) return false;
      if (ends_a.data() == ends_b.data()) return true;
      const NodePair in_a = Ends(*a, ends_a)[slot], in_b = Ends(*b, ends_b)[slot];
      return in_a.start == in_b.start && in_a.end == in_b.end;
    });
  }

  void compare_rows_and_sparse_pages(EntityKind kind) {
    for_each_unshared_of([&](uint32_t generation) { return row_table(generation, kind); },
                         [&](PageNo page) {
                           for (uint32_t slot = 0; slot < kRowSlots; ++slot)
                             out_->insert({kind, page << kRowSlotBits | slot});
                         });
    const auto add_entities_of_block = [&](PageNo block) {
      for (const GraphView* view : {&a_, &b_}) {
        const SparsePage page(view->reader().page(sparse_table(view->meta().generation, kind), block));
        WorkMeter::steps(page.entries().size());
        for (const SparseEntry& entry : page.entries()) out_->insert({kind, block << kSlotBits | entry.slot()});
      }
    };
    for_each_unshared_of([&](uint32_t generation) { return sparse_table(generation, kind); }, add_entities_of_block);
  }

  void compare_column(EntityKind kind, PropertyKeyId key) {
    for_each_unshared_of([&](uint32_t generation) { return column_table(generation, kind, key); },
                         [&](PageNo page) { compare_cells(kind, key, page); });
    for_each_unshared_of([&](uint32_t generation) { return long_value_table(generation, kind, key); },
                         [&](PageNo id) { out_->insert({kind, id}); });
  }

  // Inverts part_page(). The parts of one column page have adjacent numbers, so that page is compared only once.
  void compare_part(PageNo page) {
    const uint64_t position = (page & 0x3ffff) | (page >> 27 & 0x1ff) << 18 | (page >> 45) << 27;
    const uint64_t number = (page >> 18 & 0x1ff) | (page >> 36 & 0x1ff) << 9, first_id = position * kSlotsPerBorder;
    const ColumnId column{0, static_cast<EntityKind>(number % 2), static_cast<PropertyKeyId>(number / 2)};
    GRAFT_CHECK(part_page(column, first_id) == page);
    const PageNo first_part = part_page(column, first_id - column_slot(first_id));
    if (std::exchange(compared_part_, first_part) != first_part)
      compare_cells(column.kind, column.key, column_page(first_id));
  }

  void compare_cells(EntityKind kind, PropertyKeyId key, PageNo page) {
    WorkMeter::steps(kColumnSlots);
    ColumnReader a(a_.reader(), a_.meta().generation, kind, key), b(b_.reader(), b_.meta().generation, kind, key);
    for (uint64_t id = page << kColumnSlotBits; column_page(id) == page; ++id) {
      const StoredValue in_a = a.stored(id), in_b = b.stored(id);
      if (!is_same_cell(in_a, in_b) || (!names_agree_ && !in_a.empty())) out_->insert({kind, id});
    }
  }

  const GraphView& a_;
  const GraphView& b_;
  const bool names_agree_;  // otherwise equal tokens prove nothing outside the shared pages
  OrderedEntities* const out_;
  std::optional<PageNo> compared_part_;
};

}  // namespace

void add_unshared_entities(const GraphView& a, const GraphView& b, OrderedEntities* out) {
  GRAFT_CHECK(a.is_version() && b.is_version() && a.access() == nullptr && b.access() == nullptr);
  PageComparison(a, b, out).run();
}

}  // namespace graft::graph
