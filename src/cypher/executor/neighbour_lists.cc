#include "cypher/executor/neighbour_lists.h"

#include <algorithm>
#include <utility>

#include "graph/read/relabelling.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::cypher {

using graph::Direction;
using graph::NodeId;

std::vector<ListReader> read_lists(QueryContext& context, const std::vector<MultiwayEdge>& edges) {
  std::vector<ListReader> lists;
  lists.reserve(edges.size());
  for (const MultiwayEdge& edge : edges) lists.emplace_back(context, edge);
  return lists;
}

// The self-loops that the view's degree counts twice.
uint64_t ListReader::loops(NodeId node) const {
  if (edge.direction != Direction::kBoth) return 0;
  std::vector<graph::RelationshipId> found;
  view().relationships_between(node, node, Direction::kOutgoing, ids(), &found);
  return found.size();
}

uint64_t ListReader::visible_degree(NodeId from, uint64_t enough) const {
  if (std::exchange(counted_in_, context.graph_generation()) != context.graph_generation()) counted_.start({});
  const uint64_t earlier = counted_.find(from);
  if (earlier != NodeCounts::kUnknown && (earlier % 2 == 1 || earlier / 2 >= enough)) return earlier / 2;
  const uint64_t twice = loops(from);
  const uint64_t wanted = enough + std::min(twice, UINT64_MAX - enough);
  const uint64_t degree = view().restriction()->degree(from, edge.direction, ids(), wanted) - twice;
  counted_.expect(1);
  counted_.put(from, 2 * degree + (degree < enough ? 1 : 0));
  return degree;
}

uint64_t ListReader::degree(NodeId from, uint64_t enough) const {
  if (!known || from == graph::kNoId) return 0;
  if (view().restriction() != nullptr) return visible_degree(from, enough);
  const uint64_t degree = view().degree(from, edge.direction, ids());
  return degree < 2 || degree / 2 >= enough ? degree : degree - loops(from);
}

void ListReader::degrees(std::span<const NodeId> from, std::span<uint64_t> out, uint64_t enough) const {
  if (!known) return std::fill(out.begin(), out.end(), 0);
  if (view().restriction() != nullptr) {
    for (size_t i = 0; i < from.size(); ++i) {
      context.tick();
      out[i] = degree(from[i], enough);
    }
    return;
  }
  view().degrees(from, edge.direction, ids(), out);
  if (edge.direction != Direction::kBoth) return;
  constexpr uint64_t kShortList = 64;  // is read faster than it is searched
  graph::NeighbourBatch lists;
  lists.start(view(), from, Direction::kOutgoing, ids());
  graph::NeighbourCursor cursor;
  graph::NeighbourRun run;
  for (size_t i = 0; i < from.size(); ++i) {
    if (out[i] < 2 || out[i] / 2 >= enough) continue;
    if (out[i] > kShortList) {
      context.tick();
      out[i] -= loops(from[i]);
      continue;
    }
    for (lists.open(i, &cursor); cursor.next(&run);) {
      for (uint32_t k = 0; k < run.count; ++k) out[i] -= run.neighbour(k) == from[i] ? 1 : 0;
    }
  }
}

bool ListReader::leads_over(NodeId from, const Walked& r) const {
  if (!known || r.id == graph::kNoId) return false;
  const bool there = (edge.direction != Direction::kIncoming && r.start == from) ||
                     (edge.direction != Direction::kOutgoing && r.end == from);
  return there && (ids().empty() || std::find(ids().begin(), ids().end(), r.type) != ids().end());
}

void ListReader::between(NodeId from, NodeId to, std::vector<graph::RelationshipId>* out) const {
  out->clear();
  if (!known || from == graph::kNoId || to == graph::kNoId) return;
  view().relationships_between(from, to, edge.direction, ids(), out);
  if (from == to && edge.direction == Direction::kBoth) {
    std::sort(out->begin(), out->end());
    out->erase(std::unique(out->begin(), out->end()), out->end());
  }
}

StepLabels::StepLabels(const MultiwayStep& step) {
  for (const Token& label : step.labels) labels_.emplace_back(LateToken::kLabel, label.name, label.id);
}

namespace {

// Whether the counts show that every relationship of the edge leads to a node with the label.
bool always_leads_to(QueryContext& context, const ListReader& reader, graph::LabelId label) {
  if (reader.ids().empty()) return false;
  const graph::UnrecordedCounts counts(context.view());  // if true for all, true for the visible ones
  for (graph::TypeId type : reader.ids()) {
    for (Direction far : {Direction::kOutgoing, Direction::kIncoming}) {
      if (reader.edge.direction == far)
        continue;  // an outgoing edge leads to the end node, which is counted under kIncoming
      if (counts.relationships(label, type, far) != counts.relationships(type)) return false;
    }
  }
  context.view().record_label_read(graph::relabelling_of(label));
  return true;
}

}  // namespace

void StepLabels::resolve(QueryContext& context, const std::vector<ListReader>& edges) {
  ids_.clear();
  possible_ = true;
  for (LateToken& token : labels_) {
    const graph::LabelId label = token.find(context);
    if (label == graph::kNoToken) possible_ = false;
    const bool sure = label != graph::kNoToken && std::any_of(edges.begin(), edges.end(), [&](const ListReader& e) {
                        return always_leads_to(context, e, label);
                      });
    if (!sure && label != graph::kNoToken) ids_.push_back(label);
  }
}

}  // namespace graft::cypher
