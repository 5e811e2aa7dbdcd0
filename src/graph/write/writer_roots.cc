// Whole graphs: copying, exchanging and erasing them (ADR 0028).

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "graph/access/kept_graphs.h"
#include "graph/history/history_table.h"
#include "graph/read/stored_format.h"
#include "graph/read/stored_size.h"
#include "graph/write/databases/kept_backlog.h"
#include "graph/write/writer.h"

namespace graft::graph {
namespace {

bool is_history_table(storage::TableId table) {
  return table >= kFirstHistoryTable && table < kFirstHistoryTable + kHistoryTables;
}

bool is_receipt_table(storage::TableId table, uint32_t generation) {
  return table == table_of(generation, LocalTable::kReceiptIds) || table == table_of(generation, LocalTable::kReceipts);
}

// The pages of kMetaTable, other than Meta, that belong to a graph. They are few, so they are copied instead of shared.
std::vector<storage::PageNo> described_pages(bool whole) {
  if (!whole) return {kCatalogPage, kLabelSetsPage};
  return {kCatalogPage, kLabelSetsPage, kHistoryStatePage, kHistoryTailPage};
}

void put_or_erase(storage::Fork& fork, storage::PageNo no, std::string_view content) {
  if (content.empty()) fork.erase(kMetaTable, no);
  else fork.put(kMetaTable, no, content);
}

// Adapts a graph's Meta to the destination root, whose old Meta is `root`. Id counters take the maximum of both, so
// that no id is reused.
Meta moved_meta(Meta graph, const Meta& root) {
  graph.next_system_page = root.next_system_page;
  graph.sums.system = root.sums.system;
  for (const auto mark : {&Meta::next_node_block, &Meta::next_relationship_block})
    graph.*mark = std::max(graph.*mark, root.*mark);
  for (const auto mark : {&Meta::next_label, &Meta::next_type, &Meta::next_key, &Meta::next_index})
    graph.*mark = std::max(graph.*mark, root.*mark);
  return graph;
}

}  // namespace

void put_meta(storage::Fork& fork, const Meta& meta) {
  fork.put(kMetaTable, kMetaPage, {reinterpret_cast<const char*>(&meta), sizeof(meta)});
}

void erase_graph(storage::Fork& fork) {
  const Meta before = read_meta(fork.reader());
  for (const storage::TableId table : fork.reader().tables()) {
    if (table != kSystemTable && table != kSystemValues) fork.drop_table(table);
  }
  if (fork.root() != 0) return;
  Meta meta;
  meta.next_system_page = before.next_system_page;
  meta.sums.system = before.sums.system;
  put_meta(fork, meta);
}

void link_graph(storage::Fork& fork, DatabaseNo from, bool whole, bool with_receipts) {
  const storage::PageReader source = fork.reader_of(from);
  const Meta meta = read_meta(source);
  for (const storage::TableId table : source.tables()) {
    // The tables of a dropped generation may still exist.
    const bool of_graph = table >> kGenerationShift == meta.generation;
    if ((whole && is_history_table(table)) ||
        (of_graph && (with_receipts || !is_receipt_table(table, meta.generation))))
      fork.link_table(from, table);
  }
  for (const storage::PageNo no : described_pages(whole)) put_or_erase(fork, no, source.page(kMetaTable, no));
  put_meta(fork, moved_meta(meta, read_meta(fork.reader())));
}

void GraphWriter::copy_graph(DatabaseNo from, DatabaseNo to, bool whole) {
  const DatabaseNo own = fork().root();
  if (from == own) {  // avoid flush(), which drops tables that a rollback could not restore
    batch_.write_all();
    write_description();
  }
  const bool with_receipts = whole || may_write(kFormatWithCopiedReceipts);
  const bool keeps_backlogs = !whole && may_write(kFormatWithKeptBacklogs);
  fork().select(to);
  link_graph(fork(), from, whole, with_receipts);
  if (from == own) {
    for (const storage::TableId table : dropped_tables_) fork().drop_table(table);
  }
  if (keeps_backlogs) {
    const storage::PageReader source = fork().reader_of(from);
    keep_trigger_backlogs(fork(), source, from, read_history_state(source).last_tx);
  }
  fork().select(own);
}

void GraphWriter::erase_copy(DatabaseNo copy) {
  const DatabaseNo own = fork().root();
  fork().select(copy);
  erase_graph(fork());
  fork().select(own);
}

GraphWriter::Dropped GraphWriter::exchange_graph(DatabaseNo other, bool whole) {
  flush();
  const DatabaseNo own = fork().root();
  std::set<storage::TableId> tables;
  for (const DatabaseNo root : {own, other}) {
    for (const storage::TableId table : fork().reader_of(root).tables())
      if (is_graph_table(table) || (whole && is_history_table(table))) tables.insert(table);
  }
  for (const storage::TableId table : tables) fork().exchange_table(other, table);

  for (const storage::PageNo no : described_pages(whole)) {
    const std::string ours(reader().page(kMetaTable, no)), theirs(fork().reader_of(other).page(kMetaTable, no));
    if (ours == theirs) continue;
    fork().select(other);
    put_or_erase(fork(), no, ours);
    fork().select(own);
    put_or_erase(fork(), no, theirs);
  }
  Dropped before{graph_.meta, graph_.catalog, graph_.label_sets};
  const Meta theirs = read_meta(fork().reader_of(other));
  fork().select(other);
  put_meta(fork(), moved_meta(before.meta, theirs));
  fork().select(own);
  put_meta(fork(), moved_meta(theirs, before.meta));
  retired_.push_back(graph_.catalog);
  load_description();
  return before;
}

// Pages are erased only at the end, so that a rollback has to restore only the system records.
void GraphWriter::erase_dropped_databases() {
  const DatabaseNo own = fork().root();
  for (const DatabaseNo number : std::exchange(named_databases_, {})) {
    const GraphView records(graph_, nullptr);
    const bool stays = database_by_number(records, number) || is_kept(records, number);
    fork().select(number);  // also marks a surviving root as changed, for VersionRef::changed_roots
    if (!stays) erase_graph(fork());
    fork().select(own);
  }
}

}  // namespace graft::graph
