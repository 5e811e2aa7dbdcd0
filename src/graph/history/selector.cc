#include "graph/history/selector.h"

#include <absl/algorithm/container.h>
#include <fmt/format.h>

#include "graph/catalog/catalog_data.h"
#include "graph/history/commit_selection.h"
#include "graph/history/event_values.h"
#include "graph/value/element_id.h"

namespace graft::graph {

class Selector::Parser {
 public:
  Parser(const GraphView& view, Selector* out) : view_(view), catalog_(view.catalog_data()), out_(*out) {}

  Status run(const Value& map) {
    GRAFT_TRY(expect("A selector", map, ValueType::kMap));
    const Value* select = map.find("select");
    GRAFT_TRY_ASSIGN(const size_t kind, one_of("select", select != nullptr ? *select : Value(), "nre"));
    if (kind < 2) out_.kind_ = static_cast<EntityKind>(kind);
    for (const auto& [name, value] : map.as_map())
      if (name != "select" && !value.is_null()) GRAFT_TRY(field(name, value));
    return {};
  }

 private:
  static Error invalid(const std::string& why) { return {ErrorCode::kArgument, "Invalid selector. " + why + "."}; }

  static Status expect(std::string_view name, const Value& value, ValueType type) {
    if (value.type() == type) return {};
    return invalid(fmt::format("{} must be a {}, but is {}", name, type_name(type), to_text(value)));
  }

  static Result<size_t> one_of(std::string_view name, const Value& value, std::string_view letters) {
    const bool is_letter = value.type() == ValueType::kString && value.as_string().size() == 1;
    const size_t at = is_letter ? letters.find(value.as_string()) : std::string_view::npos;
    if (at != std::string_view::npos) return at;
    return invalid(fmt::format("{} must be '{}', '{}' or '{}', but is {}", name, letters[0], letters[1], letters[2],
                               to_text(value)));
  }

  static Status tokens(const std::string& name, const Value& list, const TokenTable& table,
                       std::vector<uint32_t>* out) {
    GRAFT_TRY(expect(name, list, ValueType::kList));
    for (const Value& item : list.items()) {
      GRAFT_TRY(expect("An item of " + name, item, ValueType::kString));
      out->push_back(table.find(item.as_string()).value_or(kNoToken));
    }
    return {};
  }

  Status field(const std::string& name, const Value& value) {
    const bool of_relationships = out_.kind_ == EntityKind::kRelationship;
    if (name == "operation") {
      GRAFT_TRY_ASSIGN(const size_t operation, one_of(name, value, "cud"));
      out_.operation_ = static_cast<Operation>(operation);
    } else if (name == "changesTo") {
      return tokens(name, value, catalog_.key_tokens(), &out_.changes_to_);
    } else if (name == "executingUser" || name == "authenticatedUser") {
      GRAFT_TRY(expect(name, value, ValueType::kString));
      (name == "executingUser" ? out_.executing_user_ : out_.authenticated_user_) = value.as_string();
    } else if (name == "txMetadata") {
      GRAFT_TRY(expect(name, value, ValueType::kMap));
      out_.metadata_ = value.as_map();
    } else if (name == "type" && of_relationships) {
      GRAFT_TRY(expect(name, value, ValueType::kString));
      out_.type_ = catalog_.type(value.as_string()).value_or(kNoToken);
    } else if ((name == "start" || name == "end") && of_relationships) {
      return end(name, value, name == "start" ? &out_.start_ : &out_.end_);
    } else {
      return identity_field(name, value, out_.kind_, &out_.own_);
    }
    return {};
  }

  Status end(const std::string& which, const Value& map, Identity* out) {
    GRAFT_TRY(expect(which, map, ValueType::kMap));
    for (const auto& [name, value] : map.as_map()) {
      const bool says_node = name == "select" && identical(value, Value::string("n"));
      if (!says_node && !value.is_null()) GRAFT_TRY(identity_field(name, value, EntityKind::kNode, out));
    }
    return {};
  }

  Status identity_field(const std::string& name, const Value& value, std::optional<EntityKind> kind, Identity* out) {
    if (name == "elementId" && kind) {
      GRAFT_TRY(expect(name, value, ValueType::kString));
      out->id = parse_element_id(view_.database(), value.as_string(), kind != EntityKind::kNode).value_or(kNoId);
    } else if (name == "key" && kind) {
      GRAFT_TRY(expect(name, value, ValueType::kMap));
      for (const auto& [key, item] : value.as_map())
        out->key.emplace_back(catalog_.property_key(key).value_or(kNoToken), item);
    } else if (name == "labels" && kind == EntityKind::kNode) {
      return tokens(name, value, catalog_.label_tokens(), &out->labels);
    } else {
      return invalid(fmt::format(
          "`{}` is no field of this kind of selector. All have operation, changesTo, executingUser, authenticatedUser "
          "and txMetadata; 'n' also has elementId, key and labels; 'r' has elementId, key, type, start and end",
          name));
    }
    return {};
  }

  const GraphView& view_;
  const CatalogData& catalog_;
  Selector& out_;
};

Result<Selector> Selector::parse(const Value& map, const GraphView& view) {
  Selector selector;
  GRAFT_TRY(Parser(view, &selector).run(map));
  return selector;
}

bool Selector::Identity::matches(uint64_t entity, const EntityIdentity& identity, const LabelChange& change) const {
  const auto had = [&](LabelId label) { return absl::c_linear_search(identity.labels, label); };
  const auto has = [&](LabelId label) {
    return had(label) ? !absl::c_linear_search(change.removed, label) : absl::c_linear_search(change.added, label);
  };
  const auto is_key = [&](const EntityKey& k) {
    return k.values.size() == key.size() && absl::c_all_of(key, [&](const auto& wanted) {
             return absl::c_any_of(k.values, [&](const auto& p) {
               return p.first == wanted.first && equivalent(p.second, wanted.second);
             });
           });
  };
  return id.value_or(entity) == entity && (absl::c_all_of(labels, had) || absl::c_all_of(labels, has)) &&
         (key.empty() || absl::c_any_of(identity.keys, is_key));
}

bool Selector::matches(const CommitAuthor& author) const {
  if (executing_user_ && *executing_user_ != author.user) return false;
  if (authenticated_user_ && *authenticated_user_ != author.authenticated_user()) return false;
  return has_metadata(author, metadata_);
}

bool Selector::matches(const EncodedEvent& event) const {
  return (!kind_ || *kind_ == entity_kind_of(event.type)) && (!operation_ || *operation_ == operation_of(event.type)) &&
         own_.id.value_or(event.id) == event.id;
}

bool Selector::matches(const Event& event, const RelabelledNodes& relabelled) const {
  const auto changed = [&](PropertyKeyId key) {
    return find_property(event.before, key) != nullptr || find_property(event.after, key) != nullptr;
  };
  const auto end_matches = [&](const Identity& wanted, NodeId node, const EntityIdentity& identity) {
    const auto found = relabelled.find(node);
    return wanted.matches(node, identity, found == relabelled.end() ? LabelChange() : found->second);
  };
  return absl::c_all_of(changes_to_, changed) &&
         own_.matches(event.entity.id(), event.identity, {event.labels_removed, event.labels_added}) &&
         (!type_ || *type_ == event.relationship.type) && end_matches(start_, event.relationship.start, event.start) &&
         end_matches(end_, event.relationship.end, event.end);
}

}  // namespace graft::graph
