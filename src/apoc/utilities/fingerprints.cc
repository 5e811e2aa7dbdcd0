// apoc.hashing and apoc.diff: comparing entities by their content. Stored fingerprints of APOC stay valid.
#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <openssl/evp.h>

#include <map>
#include <set>

#include "apoc/functions/helpers.h"
#include "apoc/procedures/subgraph.h"
#include "base/utf8.h"
#include "cypher/functions/entities.h"

namespace graft::cypher::apoc {
namespace {

class Fingerprints {
 public:
  Fingerprints(QueryContext& context, const Value& options) : context_(context), config_(map_of(context, options)) {
    allow_only_options(map_of(context, options),
                       {"digestAlgorithm", "strategy", "nodeAllowMap", "relAllowMap", "nodeDisallowMap",
                        "relDisallowMap", "mapAllowList", "mapDisallowList", "allNodesAllowList", "allRelsAllowList",
                        "allNodesDisallowList", "allRelsDisallowList"});
  }

  static Fingerprints without(QueryContext& context, const Value& keys) {
    return {context, make_map({{"strategy", Value::string("EAGER")}, {"mapDisallowList", keys}})};
  }

  std::string of(const Value& value) const {
    std::string text;
    add(value, &text);
    return digest(text);
  }

  std::string digest(std::string_view text) const {
    unsigned char sum[EVP_MAX_MD_SIZE];
    size_t size = 0;
    context_.reads(text.size());
    if (EVP_Q_digest(nullptr, algorithm_.c_str(), nullptr, text.data(), text.size(), sum, &size) != 1)
      throw_error(ErrorCode::kArgument, "'" + algorithm_ + "' is not a digestAlgorithm such as MD5 or SHA-256");
    return absl::AsciiStrToUpper(absl::BytesToHexString({reinterpret_cast<const char*>(sum), size}));
  }

 private:
  void add(const Value& value, std::string* text) const {
    context_.tick();
    switch (value.type()) {
      case ValueType::kNull: return;
      case ValueType::kBytes: return add(bytes_as_list(context_, value), text);
      case ValueType::kList:
        for (const Value& item : value.items()) add(item, text);
        return;
      case ValueType::kPath:
        add(node_list(value.as_path().nodes), text);
        return add(relationship_list(value.as_path().relationships), text);
      case ValueType::kMap: return add_map(value.as_map(), text);
      case ValueType::kNode:
      case ValueType::kRelationship: return add_entity(value, text);
      default: append(context_, java_text(context_, value), text);
    }
  }

  void add_map(Map entries, std::string* text) const {
    const Value allowed = config_.value("mapAllowList");
    sort_stably(context_, &entries, [](const auto& a, const auto& b) { return a.first < b.first; });
    for (const auto& [key, value] : entries) {
      if (items_of(allowed).empty() ? !lists_text(config_.value("mapDisallowList"), key) : lists_text(allowed, key))
        append(context_, key + of(value), text);
    }
  }

  // The strategy LAZY takes only the labels, types and properties for which the options have a rule.
  void add_entity(const Value& entity, std::string* text) const {
    const bool node = entity.type() == ValueType::kNode, eager = config_.text("strategy") == "EAGER";
    List allowed, denied;
    const auto take = [&](const Value& keys, List* to) {
      for (const Value& key : items_of(keys)) push(context_, key, to);
      return !keys.is_null();
    };
    take(config_.value(node ? "allNodesAllowList" : "allRelsAllowList"), &allowed);
    take(config_.value(node ? "allNodesDisallowList" : "allRelsDisallowList"), &denied);
    take(config_.value("mapDisallowList"), &denied);
    for (const Value& name : sorted_labels_or_type(context_, entity)) {
      const auto rule = [&](const char* option) { return option_of(config_.value(option), name.as_string()); };
      const bool allows = take(rule(node ? "nodeAllowMap" : "relAllowMap"), &allowed);
      if (!take(rule(node ? "nodeDisallowMap" : "relDisallowMap"), &denied) && !allows && !eager) continue;
      *text += name.as_string();
      if (node) continue;
      const graph::RelationshipRecord r = relationship_record(context_, graph::entity_id(entity));
      *text += of(Value::node(r.start)) + of(Value::node(r.end));
    }
    if (!eager && allowed.empty() && denied.empty()) return;
    Map properties = any_properties(context_, entity).as_map();
    std::erase_if(properties, [yes = Value::list(allowed), no = Value::list(denied)](const auto& entry) {
      return lists_text(no, entry.first) || (yes.list_size() > 0 && !lists_text(yes, entry.first));
    });
    add_map(std::move(properties), text);
  }

  QueryContext& context_;
  const ApocConfig config_;
  const std::string algorithm_ = abbreviated(config_.text("digestAlgorithm", "MD5"), 100);
};

Value fingerprint(QueryContext& context, Arguments args) {
  return Value::string(Fingerprints::without(context, value_at(args, 1)).of(args[0]));
}

Value fingerprinting(QueryContext& context, Arguments args) {
  return Value::string(Fingerprints(context, value_at(args, 1)).of(args[0]));
}

Value fingerprint_graph(QueryContext& context, Arguments args) {
  const Fingerprints prints = Fingerprints::without(context, value_at(args, 0));
  std::multimap<std::string, std::multiset<std::string>> nodes;
  for (const Row& row : rows_of(context, "MATCH (n) RETURN n, [(n)-[r]->(m) | [m, r]] ORDER BY n")) {
    std::multiset<std::string> links;
    for (const Value& link : row[1].items()) links.insert(prints.of(link.list_item(0)) + prints.of(link.list_item(1)));
    nodes.emplace(prints.of(row[0]), std::move(links));
  }
  std::string text;
  for (const auto& [node, links] : nodes) {
    append(context, node, &text);
    for (const std::string& link : links) append(context, link, &text);
  }
  return Value::string(prints.digest(text));
}

Value diff_nodes(QueryContext& context, Arguments args) {
  const MapBuilder left(context, args[0]), right(context, args[1]);
  Map left_only, right_only = map_of(context, args[1]).as_map(), common, different;
  std::erase_if(right_only, [&](const auto& entry) { return left.find(entry.first) != nullptr; });
  for (const Value all = map_of(context, args[0]); const auto& [key, value] : all.as_map()) {
    const Value* other = right.find(key);
    if (other == nullptr) left_only.emplace_back(key, value);
    else if (value.type() == other->type() && equivalent(value, *other)) common.emplace_back(key, value);
    else different.emplace_back(key, make_map({{"left", value}, {"right", *other}}));
  }
  return make_map({{"leftOnly", make_map(left_only)},
                   {"rightOnly", make_map(right_only)},
                   {"inCommon", make_map(common)},
                   {"different", make_map(different)}});
}

}  // namespace

void add_fingerprint_functions(FunctionTable& table) {
  add_functions(table, "Graph",
                {{"hashing.fingerprint(object :: ANY, excludedPropertyKeys = [] :: LIST<STRING>) :: STRING",
                  fingerprint, "The MD5 sum of a value's content, without ids.", kSeesNull | kSearchesGraph},
                 {"hashing.fingerprinting(object :: ANY, config = {} :: MAP) :: STRING", fingerprinting,
                  "A checksum of the parts of a value that the options choose.", kSeesNull | kSearchesGraph},
                 {"hashing.fingerprintGraph(propertyExcludes = [] :: LIST<STRING>) :: STRING", fingerprint_graph,
                  "The MD5 sum of the whole graph's content.", kSeesNull | kRunsStatement},
                 {"diff.nodes(leftNode :: NODE, rightNode :: NODE) :: MAP", diff_nodes,
                  "The properties that two nodes share, and those in which they differ.", kReadsEntity}});
}

}  // namespace graft::cypher::apoc
