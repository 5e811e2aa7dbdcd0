#include "apoc/procedures/path_filters.h"

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher {
namespace {

std::string_view filter_name(std::string_view text) {
  return trim(trim(text, "<>: ", TrimSide::kBoth), "`", TrimSide::kBoth);
}

}  // namespace

std::vector<std::string_view> filter_parts(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  bool quoted = false;
  for (size_t begin = 0, at = 0; at <= text.size(); ++at) {
    WorkMeter::steps(1);
    if (at < text.size() && text[at] == '`') quoted = !quoted;
    if (at < text.size() && (quoted || text[at] != separator)) continue;
    parts.push_back(trim(text.substr(begin, at - begin), TrimSide::kBoth));
    begin = at + 1;
  }
  return parts;
}

RelationshipFilter::RelationshipFilter(const graph::Catalog& catalog, std::string_view text) {
  for (const std::string_view part : filter_parts(text, '|')) {
    if (part.empty() && !text.empty()) continue;
    Choice choice{graph::Direction::kBoth, {}};
    if (part.starts_with('>') || part.ends_with('>')) choice.direction = graph::Direction::kOutgoing;
    if (part.starts_with('<') || part.ends_with('<')) choice.direction = graph::Direction::kIncoming;
    if (const std::string_view name = filter_name(part); !name.empty()) {
      const auto type = catalog.type(name);
      if (!type) continue;
      choice.type = {*type};
    }
    choices_.push_back(std::move(choice));
  }
}

std::vector<RelationshipFilter::Hop> RelationshipFilter::hops(const graph::GraphView& view, graph::NodeId from) const {
  std::vector<Hop> hops;
  graph::NeighbourCursor cursor;
  for (const Choice& choice : choices_) {
    WorkMeter::steps(1);
    view.expand(from, choice.direction, choice.type, &cursor);
    for (graph::NeighbourRun run; cursor.next(&run);) {
      WorkMeter::steps(run.count);
      for (uint32_t i = 0; i < run.count; ++i) hops.push_back({run.relationship(i), run.neighbour(i)});
    }
  }
  std::sort(hops.begin(), hops.end());
  hops.erase(std::unique(hops.begin(), hops.end()), hops.end());  // loops, and choices that overlap
  return hops;
}

LabelFilter::LabelFilter(const graph::Catalog& catalog, std::string_view text) {
  for (std::string_view part : filter_parts(text, '|')) {
    if (part.empty()) continue;
    Alternatives& list = part[0] == '-' ? denied_ : part[0] == '/' ? terminators_ : part[0] == '>' ? ends_ : allowed_;
    if (&list != &allowed_ || part[0] == '+') part.remove_prefix(1);
    std::vector<graph::LabelId>& labels = list.emplace_back();
    for (const std::string_view name : filter_parts(part, ':')) {
      if (!name.empty() && name != "*") labels.push_back(catalog.label(filter_name(name)).value_or(graph::kNoToken));
    }
  }
}

PathVerdict LabelFilter::judge(const graph::GraphView& view, graph::NodeId node, bool ends_only, bool too_short) const {
  const auto matches = [&](const Alternatives& alternatives) {
    return std::ranges::any_of(alternatives, [&](const std::vector<graph::LabelId>& labels) {
      WorkMeter::steps(labels.size());
      return std::ranges::all_of(
          labels, [&](graph::LabelId label) { return label != graph::kNoToken && view.has_label(node, label); });
    });
  };
  if (matches(denied_)) return {false, false};
  if (matches(terminators_)) return {true, too_short};
  if (matches(ends_)) return {true, true};
  if (allowed_.empty() || matches(allowed_)) return {!ends_only, true};
  return {false, false};
}

}  // namespace graft::cypher
