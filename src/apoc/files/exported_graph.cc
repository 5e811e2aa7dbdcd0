#include "apoc/files/exported_graph.h"

#include "apoc/procedures/subgraph.h"
#include "cypher/functions/entities.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher::apoc {

Value EntitySequence::Iterator::operator*() const {
  const Word& current = sequence->words_[word];
  const uint64_t id = current.first_id + static_cast<uint64_t>(std::countr_zero(current.bits & ~visited_bits));
  return sequence->holds_nodes_ ? Value::node(id) : Value::relationship(id);
}

void EntitySequence::Iterator::operator++() {
  QueryContext::tick();
  const uint64_t bits = sequence->words_[word].bits;
  visited_bits |= uint64_t{1} << std::countr_zero(bits & ~visited_bits);
  if (visited_bits == bits) *this = {sequence, word + 1};
}

void EntitySequence::add(const Value& entity) {
  const bool is_node = entity.type() == ValueType::kNode;
  GRAFT_CHECK(empty() || holds_nodes_ == is_node);
  holds_nodes_ = is_node;
  const uint64_t id = graph::entity_id(entity);
  const Word word{id - id % 64, uint64_t{1} << id % 64};
  if (!empty() && words_.back().first_id == word.first_id && words_.back().bits < word.bits)
    words_.back().bits |= word.bits;
  else words_.push_back(word);
  ++size_;
}

void EntitySequence::sort() {
  std::ranges::sort(words_, {}, &Word::first_id);
  size_t kept = 0;
  for (const Word word : words_) {
    if (kept > 0 && words_[kept - 1].first_id == word.first_id) words_[kept - 1].bits |= word.bits;
    else words_[kept++] = word;
  }
  words_.resize(kept);
}

void ExportedGraph::add(const Value& value) {
  GRAFT_CHECK(!is_database_);
  context_.tick();
  if (!is_entity(value)) {
    Subgraph within(context_);
    within.add(value);
    for (const List* entities : {&within.nodes(), &within.relationships()})
      for (const Value& entity : *entities) add(entity);
    return;
  }
  const bool is_node = value.type() == ValueType::kNode;
  const uint64_t id = graph::entity_id(value);
  graph::IdSet& seen = is_node ? seen_nodes_ : seen_relationships_;
  if (seen.contains(id)) return;
  seen.insert(id);
  (is_node ? nodes_ : relationships_).add(value);
}

void ExportedGraph::add_result(std::string_view statement, Map parameters) {
  const auto result = start_nested(context_, statement, std::move(parameters), QueryType::kRead);
  for (Row row; result->next(&row);)
    for (const Value& value : row) add(value);
}

void ExportedGraph::add_database() {
  GRAFT_CHECK(nodes_.empty() && relationships_.empty());
  is_database_ = true;
  const auto scan = [&](std::string_view statement, EntitySequence* out) {
    const auto result = start_nested(context_, statement, {}, QueryType::kRead);
    for (Row row; result->next(&row);) out->add(row[0]);
  };
  scan("MATCH (n) RETURN n", &nodes_);
  scan("MATCH ()-[r]->() RETURN r", &relationships_);
  relationships_.sort();
}

void ExportedGraph::add_end_nodes() {
  if (is_database_) return;
  for (const Value& relationship : relationships_) {
    const graph::RelationshipRecord record = relationship_record(context_, graph::entity_id(relationship));
    for (const graph::NodeId node : {record.start, record.end})
      if (node != graph::kNoId) add(Value::node(node));
  }
}

}  // namespace graft::cypher::apoc
