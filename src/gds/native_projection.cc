#include "gds/native_projection.h"

#include <fmt/format.h>

#include <bit>
#include <ranges>

#include "gds/statement_workers.h"
#include "graph/read/neighbour_batch.h"
#include "graph/read/property_reader.h"

namespace graft::cypher::gds {
namespace {

using graph::Direction;
using graph::EntityKind;
using graph::GraphView;

constexpr size_t kIdsAtOnce = 4096;

// A set of node ids, with each one's rank. Ids come in blocks, so this takes two bits for each slot of a used block,
// and stays in the processor's cache.
class IdRanks {
 public:
  void add(uint64_t id) {
    const uint64_t block = id >> graph::kSlotBits;
    if (block >= first_word_.size()) first_word_.resize(block + 1);
    if (first_word_[block] == 0) {
      first_word_[block] = static_cast<uint32_t>(words_.size());
      words_.resize(words_.size() + kWordsPerBlock);
    }
    words_[first_word_[block] + id / 64 % kWordsPerBlock].bits |= uint64_t{1} << id % 64;
  }

  // After the last add(). Returns the ids in their order.
  std::vector<uint64_t> rank() {
    size_t count = 0;
    for (const Word& word : words_) count += static_cast<size_t>(std::popcount(word.bits));
    require_node_count(count);
    std::vector<uint64_t> ids;
    algorithms::reserve_room(&ids, count);
    for (uint64_t block = 0; block < first_word_.size(); ++block) {
      for (uint64_t w = 0; w < kWordsPerBlock && first_word_[block] != 0; ++w) {
        WorkMeter::steps(64);
        Word& word = words_[first_word_[block] + w];
        word.before = static_cast<Node>(ids.size());
        for (uint64_t bits = word.bits; bits != 0; bits &= bits - 1)
          ids.push_back((block * kWordsPerBlock + w) * 64 + static_cast<uint64_t>(std::countr_zero(bits)));
      }
    }
    return ids;
  }

  Node find(uint64_t id) const {
    const uint64_t block = id >> graph::kSlotBits, bit = id % 64;
    if (block >= first_word_.size()) return kNoNode;
    const Word& word = words_[first_word_[block] + id / 64 % kWordsPerBlock];
    if (word.bits == ~uint64_t{0}) return word.before + static_cast<Node>(bit);
    if ((word.bits >> bit & 1) == 0) return kNoNode;
    return word.before + static_cast<Node>(std::popcount(word.bits & ((uint64_t{1} << bit) - 1)));
  }

 private:
  static constexpr size_t kWordsPerBlock = graph::kSlotsPerBlock / 64;
  struct Word {
    uint64_t bits = 0;
    Node before = 0;
  };
  std::vector<uint32_t> first_word_;         // by block
  std::vector<Word> words_{kWordsPerBlock};  // the first ones stand for all unused blocks
};

graph::LabelId label_id(const GraphView& view, const LabelSpec& spec) {
  if (spec.label == kEverything) return graph::kNoToken;
  if (const auto id = view.catalog().label(spec.label)) return *id;
  refuse(fmt::format("Invalid node projection, one or more labels not found: '{}'", spec.label));
}

// An empty result stands for all types.
std::vector<graph::TypeId> type_ids(const GraphView& view, const TypeSpec& spec) {
  if (spec.type == kEverything) return {};
  if (const auto id = view.catalog().type(spec.type)) return {*id};
  refuse(fmt::format("Invalid relationship projection, one or more relationship types not found: '{}'", spec.type));
}

// Returns kNoToken if the database lacks the key but the property has a default value.
graph::PropertyKeyId key_id(const GraphView& view, const PropertySpec& spec, std::string_view kind) {
  if (const auto id = view.catalog().property_key(spec.key)) return *id;
  if (spec.otherwise.is_null()) refuse(fmt::format("{} properties not found: '{}'", kind, spec.key));
  return graph::kNoToken;
}

void scan_label(const GraphView& view, graph::LabelId label, const auto& take) {
  const auto cursor = label == graph::kNoToken ? view.scan_nodes() : view.scan_nodes(label);
  std::vector<graph::NodeId> some(kIdsAtOnce);
  while (const size_t count = cursor->next(some)) {
    WorkMeter::steps(count);
    for (size_t i = 0; i < count; ++i) take(some[i]);
  }
}

// take(position, value), also for nulls.
void read_property(const GraphView& view, EntityKind kind, graph::PropertyKeyId key, std::span<const uint64_t> ids,
                   const auto& take) {
  if (key == graph::kNoToken) {
    for (size_t i = 0; i < ids.size(); ++i) take(i, Value());
    return;
  }
  graph::PropertyReader reader(view, kind, key, false);
  std::vector<uint64_t> words(std::min(kIdsAtOnce, ids.size()));
  std::vector<uint8_t> nulls;
  for (size_t first = 0; first < ids.size(); first += kIdsAtOnce) {
    const std::span<const uint64_t> part = ids.subspan(first, std::min(kIdsAtOnce, ids.size() - first));
    WorkMeter::steps(part.size());
    nulls.clear();
    const ValueType type = reader.read(part, words.data(), &nulls);
    for (size_t i = 0; i < part.size(); ++i) {
      if (type != ValueType::kInteger && type != ValueType::kFloat)  // one at a time, since they may be long
        take(first + i,
             kind == EntityKind::kNode ? view.node_property(part[i], key) : view.relationship_property(part[i], key));
      else take(first + i, !nulls.empty() && nulls[i] != 0 ? Value() : Value::from_word(type, words[i]));
    }
  }
}

// A node gets its value from the first of its labels that provides a value.
NodeProperty project_node_property(const GraphView& view, const ProjectionSpec& spec, const Projection& projection,
                                   const std::string& name) {
  NodeProperty property{.name = name, .stored = true};
  ColumnBuilder builder(name);
  for (size_t l = 0; l < spec.labels.size(); ++l) {
    const auto own = std::ranges::find(spec.labels[l].properties, name, &PropertySpec::name);
    if (own == spec.labels[l].properties.end()) continue;
    property.labels.push_back(spec.labels[l].name);
    property.otherwise = own->otherwise;
    std::vector<Node> nodes = algorithms::all_nodes(projection.nodes());
    std::erase_if(nodes, [&](Node v) { return !(*projection.labels[l].has)[v] || builder.has(v); });
    const auto ids =
        algorithms::tabulate<uint64_t>(nodes.size(), [&](size_t i) { return (*projection.ids)[nodes[i]]; });
    read_property(view, EntityKind::kNode, key_id(view, *own, "Node"), ids, [&](size_t i, const Value& stored) {
      const Value& value = stored.is_null() ? own->otherwise : stored;
      if (!value.is_null()) builder.set(nodes[i], value);
    });
  }
  property.column = std::make_shared<const Column>(builder.finish(algorithms::all_nodes(projection.nodes())));
  return property;
}

uint64_t expected_relationships(const GraphView& view, const ProjectionSpec& spec, const TypeSpec& type) {
  std::vector<graph::TypeId> types = type_ids(view, type);
  if (types.empty()) {
    for (const std::string& name : view.catalog().types()) types.push_back(view.catalog().type(name).value_or(0));
  }
  uint64_t sum = 0;
  for (const graph::TypeId id : types) {
    const uint64_t all = view.relationship_count(id);
    uint64_t from = 0, to = 0;
    for (const LabelSpec& of : spec.labels) {
      WorkMeter::steps(8);
      const graph::LabelId label = label_id(view, of);
      from += label == graph::kNoToken ? all : view.relationship_count(label, id, Direction::kOutgoing);
      to += label == graph::kNoToken ? all : view.relationship_count(label, id, Direction::kIncoming);
    }
    sum += std::min({all, from, to});
  }
  return type.orientation == Orientation::kUndirected ? 2 * sum : sum;
}

class TypeProjector {
 public:
  TypeProjector(const GraphView& view, const TypeSpec& spec, const IdRanks& ranks)
      : spec_(spec), ranks_(ranks), types_(type_ids(view, spec)), merges_(spec.merging > Merging::kNone) {
    for (const PropertySpec& property : spec.properties) {
      const Merging merging = property.merging == Merging::kDefault ? spec.merging : property.merging;
      const bool counts_all = merging == Merging::kCount && property.key == kEverything;
      merges_ |= merging > Merging::kNone;
      how_.push_back(aggregation_for(merging));
      sources_.push_back({counts_all ? graph::kNoToken : key_id(view, property, "Relationship"), merging, counts_all});
      described_.push_back(
          {property.name, true, merging_names()[static_cast<size_t>(std::max(merging, Merging::kNone))]});
      if (!property.otherwise.is_null()) described_.back().otherwise = property.otherwise.as_number();
    }
  }

  void fill(const GraphView& view, std::span<const uint64_t> nodes, Adjacency* part) const {
    constexpr Direction kDirections[] = {Direction::kOutgoing, Direction::kIncoming, Direction::kBoth};
    std::vector<uint64_t> relationships;
    graph::NeighbourBatch batch;
    graph::NeighbourCursor cursor;
    batch.start(view, nodes, kDirections[static_cast<size_t>(spec_.orientation)], types_);
    for (size_t i = 0; i < nodes.size(); ++i) {
      WorkMeter::steps(1);
      batch.open(i, &cursor);
      for (graph::NeighbourRun run; cursor.next(&run);) {
        WorkMeter::steps(run.count);
        for (uint32_t k = 0; k < run.count; ++k) {
          const Node target = ranks_.find(run.neighbour(k));
          if (target == kNoNode) continue;
          part->targets.push_back(target);
          if (!sources_.empty()) relationships.push_back(run.relationship(k));
        }
      }
      part->end_list();
    }
    for (size_t c = 0; c < sources_.size(); ++c) part->columns[c] = read_column(view, c, relationships);
    part->sort_lists();
    if (merges_) part->merge_parallel(how_);
  }

  const std::vector<RelationshipProperty>& properties() const { return described_; }

 private:
  struct Source {
    graph::PropertyKeyId key;
    Merging merging;
    bool counts_all;
  };

  std::vector<double> read_column(const GraphView& view, size_t c, std::span<const uint64_t> relationships) const {
    std::vector<double> column(relationships.size());
    const Source& source = sources_[c];
    read_property(view, EntityKind::kRelationship, source.key, relationships, [&](size_t i, const Value& value) {
      if (source.merging == Merging::kCount) {
        column[i] = source.counts_all || !value.is_null() ? 1 : 0;
      } else if (value.is_number() || value.is_null()) {
        column[i] = value.is_null() ? described_[c].otherwise : value.as_number();
      } else {
        refuse(fmt::format("The property `{}` of relationship {} is of type {}, but must be a number.",
                           spec_.properties[c].key, relationships[i], graph::type_name(value.type())));
      }
    });
    return column;
  }

  const TypeSpec& spec_;
  const IdRanks& ranks_;
  const std::vector<graph::TypeId> types_;
  bool merges_;
  std::vector<Source> sources_;
  std::vector<algorithms::Aggregation> how_;
  std::vector<RelationshipProperty> described_;
};

Names node_property_names(const ProjectionSpec& spec) {
  Names names;
  for (const LabelSpec& label : spec.labels) {
    for (const PropertySpec& property : label.properties) {
      WorkMeter::steps(names.size());
      if (std::ranges::find(names, property.name) == names.end()) names.push_back(property.name);
    }
  }
  return names;
}

uint64_t bytes_per_relationship(const TypeSpec& type) { return sizeof(Node) + sizeof(double) * type.properties.size(); }

uint64_t expected_bytes(const ProjectionSpec& spec, uint64_t nodes, uint64_t relationships) {
  uint64_t widest = 0;
  for (const TypeSpec& type : spec.types) widest = std::max(widest, bytes_per_relationship(type));
  return nodes * sizeof(uint64_t) * (1 + spec.types.size() + node_property_names(spec).size()) +
         nodes / 8 * spec.labels.size() + relationships * widest;
}

}  // namespace

algorithms::Aggregation aggregation_for(Merging merging) {
  using algorithms::Aggregation;
  if (merging == Merging::kSum || merging == Merging::kCount) return Aggregation::kSum;
  return merging == Merging::kMin   ? Aggregation::kMin
         : merging == Merging::kMax ? Aggregation::kMax
                                    : Aggregation::kFirst;
}

void require_all_ends(const GraphView& view, const ProjectionSpec& spec, const Projection& projection) {
  IdRanks ranks;
  for (const uint64_t id : *projection.ids) ranks.add(id);
  const std::vector<uint64_t> nodes = ranks.rank();
  for (const TypeSpec& type : spec.types) {
    const TypeSpec plain{.type = type.type};
    const TypeProjector projector(view, plain, ranks);
    uint64_t inside = 0, all = type.type == kEverything ? view.relationship_count() : 0;
    for (const graph::TypeId id : type_ids(view, plain)) all += view.relationship_count(id);
    for (const auto chunk : nodes | std::views::chunk(algorithms::kChunkNodes)) {
      Adjacency part;
      projector.fill(view, chunk, &part);
      inside += part.targets.size();
    }
    if (inside < all)
      refuse(
          fmt::format("{} relationships of `{}` have an end that is not among the projected nodes. Project those "
                      "nodes too, or set `validateRelationships` to false.",
                      all - inside, type.name));
  }
}

ProjectionSize expected_size(const GraphView& view, const ProjectionSpec& spec) {
  ProjectionSize size;
  for (const LabelSpec& of : spec.labels) {
    const graph::LabelId label = label_id(view, of);
    size.nodes += label == graph::kNoToken ? view.node_count() : view.node_count(label);
  }
  if (spec.labels.size() > 1) size.nodes = std::min(size.nodes, view.node_count());
  size.bytes = expected_bytes(spec, size.nodes, 0);
  for (const TypeSpec& type : spec.types) {
    const uint64_t count = expected_relationships(view, spec, type);
    size.relationships += count;
    size.bytes += count * bytes_per_relationship(type);
  }
  return size;
}

ProjectionSize size_for_estimate(QueryContext& query, const ProjectionSpec& spec, Config* config) {
  constexpr int64_t kMost = int64_t{1} << 48;
  config->common("readConcurrency", user_of(query));
  const bool imagined = config->has("nodeCount") || config->has("relationshipCount");
  const uint64_t nodes = config->count("nodeCount", 0, 0, kMost);
  const uint64_t relationships = config->count("relationshipCount", 0, 0, kMost);
  config->finish();
  if (imagined) return {nodes, relationships, expected_bytes(spec, nodes, relationships)};
  return expected_size(query.view(), spec);
}

Projection project(QueryContext& query, const GraphView& view, const ProjectionSpec& spec, Job* job) {
  Projection projection;
  IdRanks ranks;
  for (const LabelSpec& label : spec.labels)
    scan_label(view, label_id(view, label), [&](uint64_t id) { ranks.add(id); });
  projection.ids = std::make_shared<const std::vector<uint64_t>>(ranks.rank());
  const Node nodes = projection.nodes();
  for (const LabelSpec& label : spec.labels) {
    const bool all = spec.labels.size() == 1;
    std::vector<bool> has(nodes, all);
    if (!all) scan_label(view, label_id(view, label), [&](uint64_t id) { has[ranks.find(id)] = true; });
    projection.labels.push_back({label.name, std::make_shared<const std::vector<bool>>(std::move(has))});
  }
  for (const std::string& name : node_property_names(spec))
    projection.properties.push_back(project_node_property(view, spec, projection, name));
  StatementWorkers workers(query, job, &view);
  for (const TypeSpec& type : spec.types) {
    const TypeProjector projector(view, type, ranks);
    const auto fill = [&](const algorithms::Chunk& chunk, Adjacency* part) {
      projector.fill(workers.view(chunk), std::span(*projection.ids).subspan(chunk.begin, chunk.end - chunk.begin),
                     part);
      if (chunk.thread != 0) return;
      workers.progress((static_cast<double>(projection.types.size()) + static_cast<double>(chunk.end) / nodes) /
                       static_cast<double>(spec.types.size()));
    };
    Adjacency lists = algorithms::build_lists(workers, nodes, algorithms::kChunkNodes, type.properties.size(),
                                              expected_relationships(view, spec, type), fill);
    projection.types.push_back({type.name, type.orientation == Orientation::kUndirected,
                                std::make_shared<const Adjacency>(std::move(lists)), projector.properties()});
  }
  query.check();
  return projection;
}

Column read_node_property(const GraphView& view, std::span<const uint64_t> ids, const std::string& key) {
  ColumnBuilder builder(key);
  read_property(view, EntityKind::kNode, key_id(view, {key, key}, "Node"), ids, [&](size_t i, const Value& value) {
    if (!value.is_null()) builder.set(static_cast<Node>(i), value);
  });
  return builder.finish(algorithms::all_nodes(static_cast<Node>(ids.size())));
}

}  // namespace graft::cypher::gds
