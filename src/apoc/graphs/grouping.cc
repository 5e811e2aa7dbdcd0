// apoc.nodes.group: a virtual node for each group of nodes, and virtual relationships between the groups.
#include <fmt/format.h>

#include <cmath>
#include <map>

#include "apoc/procedures/definition.h"
#include "cypher/functions/made_entities.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher::apoc {
namespace {

class Grouping {
 public:
  explicit Grouping(const ProcedureCall& call)
      : context_(call.query), arguments_(call.arguments), config_(arguments_[3]) {}

  std::vector<Row> rows() {
    group_nodes();
    group_relationships();
    std::vector<Row> rows;
    size_t nodes = 0;
    for (auto& [key, group] : groups_) {
      if (!group.passes || nodes++ >= limit("limitNodes")) continue;
      List& links = group.outgoing;
      links.resize(std::min(links.size(), limit("relsPerNode")));
      if (links.empty() && !config_.flag("orphans", true)) continue;
      for (size_t i = 0; i < std::max<size_t>(1, links.size()); ++i)
        rows.push_back(
            {Value::list({group.node}), Value::list(i == 0 ? links : List{links[i]}), group.node, value_at(links, i)});
    }
    rows.resize(std::min(rows.size(), limit("limitRels")));
    return rows;
  }

 private:
  struct Group {
    Value node;
    bool passes = false;
    List outgoing{};
  };

  size_t limit(const char* option) const { return static_cast<size_t>(config_.integer(option, -1)); }

  // Clauses that bind `group` to [label, values] for each group of the node.
  static std::string groups_of(const char* node, const char* group) {
    return fmt::format(
        "UNWIND [l IN apoc.node.labels({0}) WHERE l IN $0 OR '*' IN $0 | [l, [k IN $1 | {0}[k]]]] AS {1} ", node,
        group);
  }

  // A map expression over e, such as {sum_age: sum(e.age)}. which: 0 for nodes, 1 for relationships.
  std::string aggregates(size_t which) const {
    if (arguments_[2].list_size() == 0) return "{`count_*`: count(*)}";
    std::string text;
    for (const Value wanted = map_of(context_, value_at(arguments_[2].items(), which));
         const auto& [key, functions] : wanted.as_map()) {
      for (const Value& function : one_or_many(functions)) {
        const std::string name(string_argument(function)), operand = key == "*" ? "1" : "e." + graph::quoted_name(key);
        if (std::ranges::count(split_text("count sum min max avg collect", " "), name) == 0)
          throw_error(ErrorCode::kArgument, "An aggregation must be count, sum, min, max, avg or collect");
        append(context_,
               fmt::format("{0}{1}: CASE WHEN count({3}) > 0 THEN {2}({3}) END", text.empty() ? "" : ", ",
                           graph::quoted_name(name + "_" + key), name, operand),
               &text);
      }
    }
    return "{" + text + "}";
  }

  // The option `filter` has keys such as Person.count_*.min or sum_age.max.
  bool passes(const Value& name, const Value& properties) const {
    return std::ranges::all_of(properties.as_map(), [&](const auto& entry) {
      const auto bound = [&](const char* side, double otherwise) {
        const ApocConfig filter(config_.value("filter"));
        Value given = filter.value(fmt::format("{}.{}.{}", name.as_string(), entry.first, side));
        if (given.is_null()) given = filter.value(fmt::format("{}.{}", entry.first, side));
        return given.is_null() ? otherwise : number_argument(given);
      };
      if (!entry.second.is_number()) return true;
      const double value = std::trunc(entry.second.as_number());
      return !(value < bound("min", -HUGE_VAL) || value > bound("max", HUGE_VAL));
    });
  }

  void group_nodes() {
    const std::string statement = "MATCH (e) " + groups_of("e", "g") + "WITH g, " + aggregates(0) +
                                  " AS totals RETURN g, apoc.map.merge(apoc.map.fromLists($1, g[1]), totals)";
    for (const Row& row : rows_of(context_, statement, arguments_)) {
      const Value label = row[0].list_item(0);
      groups_[row[0]] = {make_virtual_node(context_, Value::list({label}), row[1]), passes(label, row[1])};
    }
  }

  void group_relationships() {
    const std::string statement =
        "MATCH (a)-[e]->(b) " + groups_of("a", "g") + groups_of("b", "h") + "RETURN g, type(e), h, " + aggregates(1);
    const Value included = config_.value("includeRels");
    for (const Row& row : rows_of(context_, statement, arguments_)) {
      Group &from = groups_[row[0]], &to = groups_[row[2]];
      const std::string_view type = row[1].as_string();
      if ((!included.is_null() && !lists_text(included, type)) || lists_text(config_.value("excludeRels"), type))
        continue;
      if ((&from != &to || config_.flag("selfRels", true)) && passes(row[1], row[3]))
        from.outgoing.push_back(make_virtual_relationship(context_, from.node, row[1], row[3], to.node));
    }
  }

  QueryContext& context_;
  const Row& arguments_;
  const ApocConfig config_;
  std::map<Value, Group, InCypherOrder> groups_;
};

}  // namespace

void add_grouping_procedure(ProcedureRegistry& registry) {
  add_procedures(
      registry,
      {{R"(nodes.group(labels :: LIST<STRING>, groupByProperties :: LIST<STRING>, )"
        R"(aggregations = [{"*":"count"},{"*":"count"}] :: LIST<MAP>, config = {} :: MAP) :: )"
        "(nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>, node :: NODE, relationship :: RELATIONSHIP)",
        [](const ProcedureCall& call) { return make_rows(Grouping(call).rows()); },
        "A virtual graph that sums up the nodes by label and properties."}});
}

}  // namespace graft::cypher::apoc
