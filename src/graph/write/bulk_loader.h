#pragma once

// Fills a store without transactions, writing each page once: entities and their properties as they come, then the
// adjacency lists by sorting, then the indexes. Pages go to the page file meanwhile, so the graph may exceed memory.
//
// Of the catalog's rules only uniqueness is checked. The caller sees to the others, and that values are storable.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "env/ordered_tasks.h"
#include "graph/write/bulk_adjacency.h"
#include "graph/write/bulk_order.h"
#include "graph/write/writer.h"

namespace graft::graph {

// Single-threaded; needs exclusive access to the store. Discard the store after an error.
class BulkLoader {
 public:
  static constexpr uint64_t kMaxId = UINT32_MAX - 1;

  struct Options {
    uint64_t sort_bytes = uint64_t{1} << 30;  // with more relationships than fit, they are read several times
    uint64_t checkpoint_bytes = uint64_t{64} << 20;
  };
  // values[i] is for keys[i]. They are moved from; nulls are left out. No key may have two values.
  struct Properties {
    std::span<const PropertyKeyId> keys;
    std::span<Value> values;
  };
  using OnProgress = std::function<void(uint64_t more, uint64_t total)>;

  // store: without entities. It gets `catalog` in place of its own.
  BulkLoader(storage::Store& store, const CatalogData& catalog, env::TaskRunner& pool, Options options);

  // Looked up, or created. kInvalidArgument: there are too many.
  Result<LabelSetId> label_set(std::span<const std::string> names);
  Result<TypeId> type(std::string_view name);
  Result<PropertyKeyId> property_key(std::string_view name);

  // Either all entities of a kind bring their id, or none does (kNoId). The ends must have been added.
  // Relationships are numbered by type, start and end, as many at a time as fit into half of sort_bytes: so the ends in
  // a block and the ids in an outgoing list take few bits, and the properties of such a list lie together.
  // kInvalidArgument: the id is taken or above kMaxId, or its block belongs to another type.
  Result<NodeId> add_node(NodeId id, LabelSetId labels, Properties properties);
  Status add_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end, Properties properties);

  // After the last entity, in this order. Then the graph is the store's applied version, and not yet durable.
  Status link(const OnProgress& on_progress);
  Status build_indexes(const OnProgress& on_progress);  // kConstraintCreationFailed

 private:
  // The pages that the entities of one label set or type are filling.
  struct OpenPages {
    uint64_t last_id = kNoId;
    std::map<PropertyKeyId, ColumnValues> columns;  // those with values on last_id's page
    RelationshipBlock block;
    std::vector<uint32_t> ends;
  };

  Status number_relationships();
  Status store_relationship(RelationshipId id, TypeId type, NodePair nodes, Properties properties);
  void add_properties(EntityKind kind, uint64_t id, Properties properties, OpenPages* open);
  void write_columns(EntityKind kind, OpenPages* open);
  void write_block(const OpenPages& open);
  void open_block(uint64_t block, TypeId type, OpenPages* open);
  void collect_entries(Direction direction, uint64_t first_block, std::vector<BulkEntry*> next) const;
  Status link_direction(Direction direction, const OnProgress& on_progress);
  Status publish_if_large();
  Status publish(std::unique_ptr<storage::Fork> fork);

  storage::Store& store_;
  env::TaskRunner& pool_;
  const Options options_;
  std::optional<GraphWriter> writer_;                       // until link() is done
  std::vector<OpenPages> node_pages_, relationship_pages_;  // by label set, by type
  std::vector<uint64_t> outgoing_, incoming_;               // relationships per block of nodes
  uint64_t relationships_ = 0;
  RelationshipSorter unnumbered_;
  env::OrderedTasks<Status> checkpoint_;
};

}  // namespace graft::graph
