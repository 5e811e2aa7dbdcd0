#include "cypher/search/search_filter.h"

#include <algorithm>
#include <span>
#include <string>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

namespace {

graph::PropertyKeyId filter_key_named(const graph::GraphView& view, const graph::IndexDefinition& index,
                                      std::string_view name) {
  for (const graph::PropertyKeyId key : std::span(index.keys).subspan(1))
    if (view.everything().catalog().property_key_name(key) == name) return key;
  throw_error(ErrorCode::kArgument, "The property `" + std::string(name) + "` is no filter key of the vector index `" +
                                        index.name + "`: create the index WITH [n." + std::string(name) +
                                        "], or test the property in the WHERE behind the SEARCH");
}

}  // namespace

SearchFilter::SearchFilter(const graph::GraphView& view, const graph::IndexDefinition& index, const graph::Value& tests)
    : view_(view), entity_(index.entity) {
  for (const graph::Value& written : tests.items()) {
    const std::span<const graph::Value> parts = written.items();
    Condition condition{filter_key_named(view, index, parts[0].as_string()),
                        static_cast<PropertyTest>(parts[1].as_integer()),
                        parts[2],
                        {}};
    if (condition.test == PropertyTest::kIn && !condition.value.is_null()) {
      if (condition.value.type() != graph::ValueType::kList) throw_type("List<T>", condition.value);
      for (const graph::Value& item : condition.value.items()) {
        WorkMeter::steps(1);
        condition.items.insert(item);
      }
    }
    conditions_.push_back(std::move(condition));
  }
}

bool SearchFilter::passes(uint64_t id) const {
  return std::ranges::all_of(conditions_, [&](const Condition& c) {
    return c.holds_for(entity_ == graph::EntityKind::kNode ? view_.node_property(id, c.key)
                                                           : view_.relationship_property(id, c.key));
  });
}

bool SearchFilter::Condition::holds_for(const graph::Value& property) const {
  using graph::Comparison;
  const auto compares = [&](Comparison one, Comparison other) {
    const Comparison result = graph::compare(property, value);
    return result == one || result == other;
  };
  switch (test) {
    case PropertyTest::kEqual: return graph::compare_equal(property, value) == 1;
    case PropertyTest::kNotEqual: return graph::compare_equal(property, value) == 0;
    case PropertyTest::kLess: return compares(Comparison::kLess, Comparison::kLess);
    case PropertyTest::kLessEqual: return compares(Comparison::kLess, Comparison::kEqual);
    case PropertyTest::kGreater: return compares(Comparison::kGreater, Comparison::kGreater);
    case PropertyTest::kGreaterEqual: return compares(Comparison::kGreater, Comparison::kEqual);
    case PropertyTest::kIn: {
      const auto found = items.find(property);
      return found != items.end() && graph::compare_equal(property, *found) == 1;  // null and NaN equal nothing
    }
    case PropertyTest::kIsNull: return property.is_null();
    case PropertyTest::kIsNotNull: return !property.is_null();
  }
  return false;
}

}  // namespace graft::cypher
