// apoc.map: the functions that go into nested maps.
#include <unordered_map>

#include "apoc/functions/helpers.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

void require_depth(size_t depth) {
  if (depth > graph::kMaxValueDepth)
    throw_error(ErrorCode::kArgument,
                "The map would be nested more than " + std::to_string(graph::kMaxValueDepth) + " levels deep");
}

// Changes a map, then the maps in it and in its lists, and so on down.
class MapRewrite {
 public:
  MapRewrite(QueryContext& context, std::function<Value(const Value&)> change, bool drops_empty)
      : context_(context), change_(std::move(change)), drops_empty_(drops_empty) {}

  Value run(const Value& root) {
    open_.push_back({change_(root)});
    for (;;) {
      context_.tick();
      Level& top = open_.back();
      if (top.next < size_of(top.source)) {
        visit(top.is_map() ? top.source.as_map()[top.next].second : top.source.list_item(top.next));
        continue;
      }
      Value done = top.is_map() ? make_map(std::move(top.map)) : make_list(std::move(top.list));
      open_.pop_back();
      if (open_.empty()) return done;
      if (drops_empty_ && size_of(done) == 0) ++open_.back().next;
      else keep(std::move(done));
    }
  }

 private:
  struct Level {
    Value source;
    size_t next = 0;
    Map map{};
    List list{};
    bool is_map() const { return source.type() == ValueType::kMap; }
  };
  static size_t size_of(const Value& v) { return v.type() == ValueType::kMap ? v.as_map().size() : v.list_size(); }

  void visit(const Value& item) {
    require_depth(open_.size());
    if (item.type() == ValueType::kMap) open_.push_back({change_(item)});
    else if (item.type() == ValueType::kList && open_.back().is_map()) open_.push_back({item});
    else keep(item);
  }
  void keep(Value item) {
    Level& top = open_.back();
    if (top.is_map()) top.map.emplace_back(top.source.as_map()[top.next].first, std::move(item));
    else push(context_, std::move(item), &top.list);
    ++top.next;
  }

  QueryContext& context_;
  const std::function<Value(const Value&)> change_;
  const bool drops_empty_;
  std::vector<Level> open_;
};

Value without_keys(QueryContext& context, const Value& map, Arguments keys, const Value& options) {
  MapBuilder removed(context);
  for (const Value& key : keys)
    if (!key.is_null()) removed.set(string_argument(key), {});
  const auto change = [&](const Value& from) {
    Map out;
    for (const auto& entry : from.as_map())
      if (removed.find(entry.first) == nullptr) out.push_back(entry);
    return Value::map(std::move(out));
  };
  const bool recursive = identical(option_of(options, "recursive"), Value::boolean(true));
  return recursive ? MapRewrite(context, change, true).run(map) : change(map);
}

Value map_remove_keys(QueryContext& context, Arguments args) {
  if (any_null(args.first(2))) return {};
  allow_only_options(value_at(args, 2), {"recursive"});
  return without_keys(context, map_of(context, args[0]), args[1].items(), value_at(args, 2));
}

// As in APOC, nested maps are searched only if the outer map has the key.
Value map_remove_key(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  allow_only_options(value_at(args, 2), {"recursive"});
  Value map = map_of(context, args[0]);
  if (args[1].is_null() || map.find(args[1].as_string()) == nullptr) return map;
  return without_keys(context, map, args.subspan(1, 1), value_at(args, 2));
}

Value map_update_tree(QueryContext& context, Arguments args) {
  if (args[0].is_null() || args[2].is_null()) return {};
  std::unordered_multimap<uint64_t, Arguments> updates;  // by the hash of the key's value
  for (const Value& pair : args[2].items()) {
    context.tick();
    if (items_of(pair).size() != 2)
      throw_error(ErrorCode::kArgument, "The data of apoc.map.updateTree must be pairs of a value and a map");
    updates.emplace(hash_equivalent(pair.items()[0]), pair.items());
  }
  const auto change = [&](const Value& from) {
    const Value id = args[1].is_null() ? Value() : option_of(from, args[1].as_string());
    for (auto [at, end] = updates.equal_range(hash_equivalent(id)); at != end && !id.is_null(); ++at) {
      if (!equivalent(at->second[0], id)) continue;
      MapBuilder out(context, from);
      out.set_all(at->second[1]);
      return out.build();
    }
    return from;
  };
  return MapRewrite(context, change, false).run(args[0]);
}

Value map_flatten(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  struct Level {
    std::span<const Map::value_type> rest;
    size_t prefix_size;
  };
  const Value root = map_of(context, args[0]);
  MapBuilder out(context);
  std::string path;
  for (std::vector<Level> open{{root.as_map(), 0}}; !open.empty();) {
    Level& top = open.back();
    if (top.rest.empty()) {
      open.pop_back();
      continue;
    }
    const auto& [key, value] = top.rest.front();
    top.rest = top.rest.subspan(1);
    path.resize(top.prefix_size);
    append(context, key, &path);
    if (value.type() == ValueType::kMap) {
      append(context, string_at(args, 1, "."), &path);
      open.push_back({value.as_map(), path.size()});
    } else {
      out.set(path, value);
    }
  }
  return out.build();
}

// All maps under construction are kept in one list, each inner map after its outer map. If a key names both a value and
// a map, the value wins.
Value map_unflatten(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  struct Branch {
    size_t parent;
    std::string_view key;
    MapBuilder entries;
    std::unordered_map<std::string_view, size_t> children{};
  };
  const Value flat = map_of(context, args[0]);
  const std::string_view delimiter = string_at(args, 1, "").empty() ? "." : args[1].as_string();
  std::vector<Branch> branches{{0, "", MapBuilder(context)}};
  for (const auto& entry : flat.as_map()) {
    std::string_view rest = entry.first;
    size_t at = 0;
    for (size_t depth = 1, end = 0; (end = find_text(rest, delimiter)) != std::string_view::npos; ++depth) {
      context.tick();
      require_depth(depth);
      const size_t child = branches[at].children.try_emplace(rest.substr(0, end), branches.size()).first->second;
      if (child == branches.size()) branches.push_back({at, rest.substr(0, end), MapBuilder(context)});
      at = child;
      rest.remove_prefix(end + delimiter.size());
    }
    branches[at].entries.set(rest, entry.second);
  }
  for (size_t i = branches.size() - 1; i > 0; --i) {
    MapBuilder& outer = branches[branches[i].parent].entries;
    if (outer.find(branches[i].key) == nullptr) outer.set(branches[i].key, branches[i].entries.build());
  }
  return branches[0].entries.build();
}

}  // namespace

void add_map_tree_functions(FunctionTable& table) {
  constexpr int kBoth = kSeesNull | kReadsEntity;
  add_functions(
      table, "Map",
      {{"map.removeKey(map :: MAP | NODE | RELATIONSHIP, key :: STRING, config = {} :: MAP) :: MAP", map_remove_key,
        "A map without a key; with {recursive: true} also the maps in it.", kBoth},
       {"map.removeKeys(map :: MAP | NODE | RELATIONSHIP, keys :: LIST<STRING>, config = {} :: MAP) :: MAP",
        map_remove_keys, "A map without these keys; with {recursive: true} also the maps in it.", kBoth},
       {"map.updateTree(tree :: MAP, key :: STRING, data :: LIST<LIST<ANY>>) :: MAP", map_update_tree,
        "Nested maps in which each map with a listed value of the key has the entries listed with it.", kBoth},
       {"map.flatten(map :: MAP | NODE | RELATIONSHIP, delimiter = . :: STRING) :: MAP", map_flatten,
        "Nested maps as one map with keys such as a.b.", kBoth},
       {"map.unflatten(map :: MAP | NODE | RELATIONSHIP, delimiter = . :: STRING) :: MAP", map_unflatten,
        "Nested maps from keys such as a.b.", kBoth}});
}

}  // namespace graft::cypher::apoc
