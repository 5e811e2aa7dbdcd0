#include "server/http/transactional_response.h"

#include <algorithm>

#include "server/http/transactional_row.h"

namespace graft::server {
namespace {

using graph::Value;

std::string statistic_name(std::string_view bolt_name) {
  std::string name(bolt_name);
  std::ranges::replace(name, '-', '_');
  return name == "relationships_deleted" ? "relationship_deleted" : name;  // as Neo4j spells it
}

// Bolt's plan, with the arguments of each operator among its other members.
Value flat_plan(const Value& bolt) {
  graph::Map map;
  graph::List children;
  for (const auto& [key, value] : bolt.as_map()) {
    if (key == "args") map.insert(map.end(), value.as_map().begin(), value.as_map().end());
    if (key == "operatorType" || key == "identifiers") map.emplace_back(key, value);
    if (key == "children") std::ranges::transform(value.as_list(), std::back_inserter(children), flat_plan);
  }
  map.emplace_back("children", Value::list(std::move(children)));
  return Value::map(std::move(map));
}

}  // namespace

void TransactionalResponse::begin(const Value& fields) {
  text_ += progress_.results == 0 ? R"({"results":[{"columns":)" : R"(,{"columns":)";
  append_value(fields);
  text_ += R"(,"data":[)";
}

Status TransactionalResponse::write_row(PackReader* in, size_t max_bytes) {
  return append_transactional_row(*in, contents(), database_url_, max_bytes, &text_);
}

void TransactionalResponse::summarize(const Value& metadata) {
  if (const Value* found = metadata.find("bookmark")) summary_ = {{"lastBookmarks", Value::list({*found})}};
  if (!std::exchange(progress_.in_result, false)) return;
  if (const Value* found = metadata.find("notifications"))
    std::ranges::copy(found->as_list(), std::back_inserter(notifications_));
  text_ += ']';
  if (contents().counters) append_members({{"stats", counters(metadata, statistic_name)}}, false);
  for (const char* key : {"plan", "profile"})
    if (const Value* found = metadata.find(key))
      append_members({{"plan", Value::map({{"root", flat_plan(*found)}})}}, false);
  text_ += '}';
}

void TransactionalResponse::end(const graph::Map& more) {
  summary_.insert(summary_.end(), more.begin(), more.end());
  close({});
}

void TransactionalResponse::fail(std::string_view code, std::string_view message) { close({error_of(code, message)}); }

void TransactionalResponse::close(const graph::List& errors) {
  text_ += progress_.in_result ? "]}]" : progress_.results > 0 ? "]" : R"({"results":[])";
  if (!notifications_.empty()) append_members({{"notifications", Value::list(notifications_)}}, false);
  append_members({{"errors", Value::list(errors)}}, false);
  append_members(summary_, false);
  text_ += '}';
}

}  // namespace graft::server
