#include "server/http/packed_entity.h"

#include "server/http/json_values.h"

namespace graft::server {

// Only ValueFormat::whole_entities has the fields behind the element ids.
PackedEntity read_entity(const PackItem& head, PackReader* in) {
  PackedEntity e{.is_node = head.tag == 'N', .id = in->next().integer};
  if (head.tag == 'R') e.start = in->next().integer, e.end = in->next().integer;
  for (PackReader* field : {&e.names, &e.properties}) {
    *field = *in;
    skip_value(in);
  }
  e.element_id = in->next().text;
  if (head.tag == 'R') e.start_element_id = in->next().text, e.end_element_id = in->next().text;
  e.deleted = e.is_node ? head.size > 4 && in->next().boolean : PackReader(e.names).next().text.empty();
  for (uint32_t field = 8; field < head.size; ++field) e.ends.push_back(read_entity(in->next(), in));
  return e;
}

std::vector<PackedEntity> read_walk(PackReader* in) {
  std::vector<PackedEntity> nodes, relationships;
  for (auto* parts : {&nodes, &relationships})
    for (uint32_t left = in->next().size; left > 0; --left) parts->push_back(read_entity(in->next(), in));
  if (nodes.empty()) return {};
  std::vector<PackedEntity> walk = {nodes[0]};
  for (uint32_t left = in->next().size / 2; left > 0; --left) {
    const int64_t step = in->next().integer;
    const auto link = static_cast<size_t>(step > 0 ? step - 1 : ~step), to = static_cast<size_t>(in->next().integer);
    if (link >= relationships.size() || to >= nodes.size()) return {};
    const PackedEntity &start = step > 0 ? walk.back() : nodes[to], &end = step > 0 ? nodes[to] : walk.back();
    PackedEntity r = relationships[link];
    r.start = start.id, r.start_element_id = start.element_id;
    r.end = end.id, r.end_element_id = end.element_id;
    walk.insert(walk.end(), {r, nodes[to]});
  }
  return walk;
}

}  // namespace graft::server
