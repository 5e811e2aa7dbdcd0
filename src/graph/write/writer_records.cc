// The part of GraphWriter that reads and writes system records.

#include "graph/access/kept_graphs.h"
#include "graph/read/stored_format.h"
#include "graph/write/writer.h"

namespace graft::graph {
namespace {

// `fork` must be bound to root 0, and `meta` must be that root's Meta.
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

}  // namespace

void GraphWriter::set_system_record(std::string_view key, std::string_view value) {
  if (const std::optional<DatabaseNo> number = number_in_database_key(key)) named_databases_.push_back(*number);
  if (const std::optional<DatabaseNo> number = number_in_kept_key(key)) named_databases_.push_back(*number);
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

PagePacker* GraphWriter::packer() {
  if (may_write(kFormatWithCompactTexts)) packer_.forms = ValueForms::kCompactTexts;
  else packer_.forms = may_write(kFormatWithDateTimeWords) ? ValueForms::kDateTimeWords : ValueForms::kPackedLists;
  packer_.frees_symbol_tables = may_write(kFormatWithSymbolCensus);
  return may_pack() ? &packer_ : nullptr;
}

}  // namespace graft::graph
