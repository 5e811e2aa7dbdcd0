// System records, and the removal of a database's pages when its record goes.

#include <utility>

#include "graph/access/database_records.h"
#include "graph/read/stored_format.h"
#include "graph/write/writer.h"

namespace graft::graph {
namespace {

void put_meta(storage::Fork& fork, const Meta& meta) {
  fork.put(kMetaTable, kMetaPage, {reinterpret_cast<const char*>(&meta), sizeof(meta)});
}

// The fork is bound to root 0, whose Meta this is.
void put_record(storage::Fork& fork, Meta* meta, std::string_view key, std::string_view value) {
  TreeWriter tree(fork, kSystemTable, true);
  uint64_t number = 0;
  const bool found = tree.find(key, &number);
  if (found) meta->sums.system -= system_item(key, fork.reader().page(kSystemValues, number));
  if (value.empty()) {
    if (!found) return;
    fork.erase(kSystemValues, number);
    tree.erase(key);
    return;
  }
  if (!found) {
    number = meta->next_system_page++;
    tree.insert(key, number);
  }
  fork.put(kSystemValues, number, value);
  meta->sums.system += system_item(key, value);
}

// Of the root that the fork is bound to. Root 0 keeps the system records.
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

}  // namespace

void GraphWriter::set_system_record(std::string_view key, std::string_view value) {
  if (const std::optional<DatabaseNo> number = number_in_database_key(key)) named_databases_.push_back(*number);
  writable_format_ = 0;
  storage::Fork& fork = *graph_.fork;
  const DatabaseNo own = fork.root();
  if (own == 0) return put_record(fork, &graph_.meta, key, value);
  fork.select(0);
  Meta meta = read_meta(fork.reader());
  put_record(fork, &meta, key, value);
  put_meta(fork, meta);
  fork.select(own);
}

std::string GraphWriter::system_record(std::string_view key) const {
  return GraphView(graph_, nullptr).system_record(key);
}

bool GraphWriter::may_write(uint8_t format) const {
  if (writable_format_ == 0) writable_format_ = writable_format(GraphView(graph_, nullptr));
  return writable_format_ >= format;
}

static_assert(kFormatWithPackedPages == kFormatWithRowPages);
bool GraphWriter::may_pack() const { return may_write(kFormatWithPackedPages); }

// Left to the end, so that undoing the change of the records undoes everything.
void GraphWriter::erase_dropped_databases() {
  storage::Fork& fork = *graph_.fork;
  const DatabaseNo own = fork.root();
  for (const DatabaseNo number : std::exchange(named_databases_, {})) {
    if (database_by_number(GraphView(graph_, nullptr), number)) continue;
    fork.select(number);
    erase_graph(fork);
    fork.select(own);
  }
}

}  // namespace graft::graph
