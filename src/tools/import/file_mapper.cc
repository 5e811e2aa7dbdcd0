#include "tools/import/file_mapper.h"

#include <absl/strings/match.h>
#include <absl/strings/str_join.h>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/names.h"
#include "tables/progress.h"
#include "tables/row_keys.h"
#include "tools/relational/mapping.h"

namespace graft::tools {
namespace {

constexpr std::array kEndRoles{SourceColumn::Role::kStart, SourceColumn::Role::kEnd};

std::string first_name_of(const ImportSource& source) { return source.names.empty() ? "" : source.names.front(); }

// "orders" for data/orders.csv.gz
std::string stem_of(const ImportSource& source) {
  const std::string& path = source.paths.front();
  return EndNodes::parse(path.substr(path.rfind('/') + 1)).label;
}

Error ask_for_labels(const ImportSource& source, const std::string& reason) {
  return bad_input("{0}: {1}name the labels of its ends: --relationships {2}:START_LABEL:END_LABEL={0}",
                   source.paths.front(), reason, source.names.empty() ? "TYPE" : source.names.front());
}

}  // namespace

Status FileMapper::map_all() {
  std::vector<ImportSource*> nodes, relationships;
  for (ImportSource& source : plan_.sources)
    if (!source.mapping.of_table) (source.nodes() ? nodes : relationships).push_back(&source);
  GRAFT_TRY(known_.read_stored_names());
  for (const auto* sources : {&nodes, &relationships})
    for (ImportSource* source : *sources) GRAFT_TRY(read_header(*source));
  GRAFT_TRY(apply_key_options());
  GRAFT_TRY(read_link_options());
  for (ImportSource* source : nodes) GRAFT_TRY(plan_key(*source, !relationships.empty() || !links_.empty()));
  for (const auto& [source, link] : links_) GRAFT_TRY(plan_link(*source, link));
  for (ImportSource* source : relationships) GRAFT_TRY(plan_ends(*source, &ends_[source]));
  GRAFT_TRY(check_ends_are_used());
  return refuse_open_links();
}

Status FileMapper::read_header(ImportSource& source) {
  if (source.header_kind != ImportSource::Header::kConfigured) return reader_.find_columns(source);
  GRAFT_TRY_ASSIGN(const auto catalog, sink_.catalog());
  return with_place(source.paths.front(), columns_from_schema(&source, *catalog));
}

Status FileMapper::apply_key_options() {
  std::set<std::string> names;
  for (const ImportSource& source : plan_.sources) names.insert({first_name_of(source), stem_of(source)});
  for (const std::string& text : plan_.key_options) {
    const KeyOption key = parse_key_option(text, names);
    bool is_used = false;
    for (ImportSource& source : plan_.sources) {
      const bool is_named =
          key.table.empty() ? source.nodes() : key.table == first_name_of(source) || key.table == stem_of(source);
      std::vector<std::string> columns = source.stored_names();
      if (!source.nodes()) columns.insert(columns.end(), {"START", "END", "SRC_ID", "DST_ID"});
      if (!is_named || !includes_columns(columns, key.columns)) continue;
      source.key = key.columns;
      is_used = true;
    }
    if (!is_used) return bad_input("--key {}: no file has that label or type, and such a column", text);
  }
  return {};
}

// A side of --link is named by its label or by its file.
Status FileMapper::read_link_options() {
  std::set<std::string> names = known_.labels();
  for (const ImportSource* source : known_.files_of("")) names.insert(stem_of(*source));
  for (const std::string& text : plan_.link_options) {
    GRAFT_TRY_ASSIGN(LinkOption link, parse_link_option(text, names));
    for (const ImportSource* source : known_.files_of(""))
      if (!known_.labels().contains(link.to.label) && stem_of(*source) == link.to.label)
        link.to.label = first_name_of(*source);
    const size_t before = links_.size();
    for (ImportSource& source : plan_.sources)
      if (source.nodes() &&
          (std::ranges::count(source.names, link.from.label) != 0 || stem_of(source) == link.from.label) &&
          std::ranges::count(source.columns, link.from.key, &SourceColumn::name) != 0)
        links_.emplace_back(&source, link);
    if (links_.size() == before)
      return bad_input("--link {}: no file of --nodes has the label or name '{}' and a column '{}'", text,
                       link.from.label, link.from.key);
  }
  return {};
}

// The keys by which the command refers to the label. The empty string stands for an end that names no key.
std::set<std::string> FileMapper::keys_wanted_of(const std::string& label) const {
  std::set<std::string> keys;
  for (const auto& [source, link] : links_)
    if (link.to.label == label) keys.insert(link.to.key);
  for (const ImportSource& source : plan_.sources)
    for (const EndNodes& end : {EndNodes::parse(source.start), EndNodes::parse(source.end)})
      if (!source.nodes() && (end.label.empty() || end.label == label)) keys.insert(end.key);
  return keys;
}

Status FileMapper::plan_key(ImportSource& source, bool is_referred_to) {
  const std::string label = first_name_of(source);
  if (source.plain) {
    // Nodes that nothing has to find may repeat a column such as order_id.
    std::string key = conventional_key(source.stored_names(), label);
    const std::set<std::string> wanted = keys_wanted_of(label);
    if (key != "~id" && !absl::EqualsIgnoreCase(key, "id") && (!merges_ || key.empty())) {
      if (key.empty() && wanted.size() == 1) key = *wanted.begin();
      else if (!wanted.contains("") && !wanted.contains(key)) key.clear();
    }
    set_id_column(&source, source.key.empty() ? key : source.key.size() == 1 ? source.key.front() : "");
  }
  GRAFT_TRY(with_place(source.paths.front(), check_source_columns(source)));
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  const auto [space, is_new] = spaces_.try_emplace(id->space);
  source.mapping.keys.push_back({.name = {.owner = id->space}});
  KeyLinker::Index& index = linker_.index(source.mapping.keys.back().name);
  if (is_new) index.nodes = {label, id->stored() ? id->name : "id"};
  if (!id->stored() || label.empty() || !space->second.emplace(label, id->name).second) return {};
  if (!merges_ || is_referred_to) GRAFT_TRY(known_.add_stored_ids({label, id->name}, &index));
  return source.plain ? make_unique({label, id->name}) : Status();
}

Status FileMapper::make_unique(const EndNodes& nodes) {
  const std::string &label = nodes.label, &key = nodes.key;
  const std::string statement = fmt::format("CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE",
                                            graph::quoted_name(label), graph::quoted_name(key));
  if (!sink_.online()) return sink_.change_schema(statement);
  // In a running database, a new constraint could refuse the writes of other applications.
  const auto catalog = sink_.catalog();
  if (!catalog.ok()) return {};  // the user may import without the right to see the schema
  const auto serves = [&](const graph::IndexDefinition& index) {
    return index.kind == graph::IndexKind::kRange && index.entity == graph::EntityKind::kNode &&
           index.keys.size() == 1 && (*catalog)->label_name(index.labels_or_types.front()) == label &&
           (*catalog)->property_key_name(index.keys.front()) == key;
  };
  if (std::ranges::none_of((*catalog)->indexes(), serves))
    fmt::print(stderr, "Note: {} has no index. For fast lookups, run: {}\n", escape_controls(label + "." + key),
               escape_controls(statement));
  return {};
}

Status FileMapper::plan_link(ImportSource& source, const LinkOption& link) {
  GRAFT_TRY_ASSIGN(const bool has_key, known_.has_key(link.to));
  if (!has_key && (!source.create_nodes || link.to.label.empty()))
    return bad_input("--link: no {} has the property '{}'. To make such nodes, give --create-nodes", link.to.label,
                     link.to.key);
  GRAFT_TRY_ASSIGN(const IndexName key, find_index(source, link.to));
  const auto column = std::ranges::find(source.columns, link.from.key, &SourceColumn::name);
  source.mapping.references.push_back(
      {.key = key,
       .columns = {static_cast<size_t>(column - source.columns.begin())},
       .type = link.type.empty() ? type_of_link(link.from.key, link.to.label) : link.type,
       .title = key_title(link.from),
       .parent_title = key_title(link.to),
       .parent_label = link.to.label,
       .parent_properties = {link.to.key}});
  return {};
}

bool FileMapper::is_table_of(const ImportSource& nodes, const ImportSource& relationships) const {
  const auto real = [&](const std::string& path) {
    const Result<std::string> resolved = files_.real_path(path);
    return resolved.ok() ? *resolved : path;
  };
  const std::string& path = relationships.paths.front();
  return std::ranges::any_of(nodes.paths, [&](const std::string& other) {
    return other.ends_with(path.substr(path.rfind('/') + 1)) && real(other) == real(path);
  });
}

// The labels come from the option, from two columns such as Person.id, or else from the only kind of nodes in the
// files.
std::array<KnownEnd, 2> FileMapper::known_ends(const ImportSource& source) const {
  std::array<KnownEnd, 2> ends{KnownEnd{EndNodes::parse(source.start)}, KnownEnd{EndNodes::parse(source.end)}};
  if (source.start.empty()) {
    std::vector<std::string> labels;
    for (const std::string& name : source.end_columns.empty() ? source.stored_names() : source.end_columns)
      for (const std::string& label : known_.labels())
        if (absl::StartsWithIgnoreCase(name, label + '.')) labels.push_back(label);
    std::set<std::string> kinds;
    for (const ImportSource* nodes : known_.files_of("")) {
      const SourceColumn* id = nodes->column(SourceColumn::Role::kId);
      kinds.insert(id != nullptr && id->space.empty() ? "" : first_name_of(*nodes));
    }
    if (labels.size() != 2) labels.assign(2, kinds.size() == 1 ? *kinds.begin() : "");
    for (const size_t side : {0U, 1U}) {
      const SourceColumn* end = source.column(kEndRoles[side]);
      ends[side].nodes = end != nullptr ? EndNodes{end->space, end->name} : EndNodes{labels[side], ""};
    }
  }
  for (KnownEnd& end : ends) {
    for (const ImportSource* nodes : known_.files_of(end.nodes.label)) {
      if (!is_table_of(*nodes, source)) continue;
      end.is_own_row = true;
      if (const SourceColumn* id = nodes->column(SourceColumn::Role::kId)) end.own_key = id->name;
    }
  }
  return ends;
}

Status FileMapper::plan_ends(ImportSource& source, Ends* ends) {
  ends->known = known_ends(source);
  if (source.plain) {
    const std::optional<EndColumns> columns = find_end_columns(source, ends->known);
    if (!columns && source.stored_names().size() >= 2) {
      ends->problem = "nothing says which columns are the start and the end";
      return check_labels(source, *ends);
    }
    if (columns) set_end_columns(&source, *columns);
    ends->by_position = columns && columns->by_position;
  }
  GRAFT_TRY(with_place(source.paths.front(), check_source_columns(source)));
  if (source.plain) GRAFT_TRY(check_labels(source, *ends));
  for (const size_t side : {0U, 1U}) {
    const EndNodes header = EndNodes::parse(source.columns[source.place_of(kEndRoles[side])].name);
    EndNodes& nodes = ends->known[side].nodes;
    if (source.header_kind == ImportSource::Header::kConfigured)
      nodes.key = source.column(kEndRoles[side])->name;  // the label's primary field
    if (source.plain && nodes.key.empty() && absl::EqualsIgnoreCase(header.label, nodes.label)) nodes.key = header.key;
    GRAFT_TRY_ASSIGN(std::string problem, settle_key(source, *ends, side));
    if (ends->problem.empty()) ends->problem = std::move(problem);
  }
  if (!ends->problem.empty()) return {};
  for (const SourceColumn::Role role : kEndRoles) {
    const SourceColumn& end = *source.column(role);
    GRAFT_TRY_ASSIGN(const IndexName key, find_index(source, {end.space, end.name}));
    source.mapping.references.push_back(
        {.key = key, .lenient = true, .parent_title = key_title(linker_.index(key).nodes)});
  }
  return source.plain ? keep_only_keys(source, *ends) : Status();
}

// Fails if the labels are unknown, or if the names of the ends' columns speak against them.
Status FileMapper::check_labels(const ImportSource& source, const Ends& ends) {
  const std::array labels{ends.known[0].nodes.label, ends.known[1].nodes.label};
  if (source.text.bipartite && labels[0] == labels[1])
    return ask_for_labels(source, "its comment says that the graph is bipartite, so it needs two different labels: ");
  const auto is_labelled = [](const ImportSource* nodes) { return !nodes->names.empty() && nodes->plain; };
  if (labels[0].empty() && (spaces_.size() > 1 || std::ranges::any_of(known_.files_of(""), is_labelled)))
    return ask_for_labels(source, "");
  std::array<std::string, 2> names;  // empty if the link is open
  for (const size_t side : {0U, 1U})
    if (const SourceColumn* end = source.column(kEndRoles[side])) names[side] = end->name;
  for (const size_t side : {0U, 1U}) {
    const KnownEnd& other = ends.known[1 - side];
    if (labels[0] != labels[1] && other.is_own_row && !other.own_key.empty() && names[side] == other.own_key &&
        ends.known[side].nodes.key.empty() && !ends.known[side].is_own_row)
      return bad_input(
          "{}: '{}' would refer to {}, but that column is the id of {}: give --ends {},{}, or exchange the labels",
          source.paths.front(), names[side], labels[side], labels[1 - side], names[1], names[0]);
  }
  if (!source.start.empty() || labels[0] != labels[1]) return {};
  const auto may_refer_elsewhere = [&](const std::string& name) {
    return !source.has_invented_names() && !is_word_for_end(name) && !absl::StartsWithIgnoreCase(name, labels[0] + '.');
  };
  for (const std::string& label : known_.labels())
    if (!labels[0].empty() && label != labels[0] && known_.files_of(label).empty() &&
        std::ranges::any_of(names, may_refer_elsewhere))
      return ask_for_labels(source, fmt::format("the database also has the label {}, so ", label));
  if (names[0].empty() || source.trust_header || !has_two_kinds_of_ends(source)) return {};
  return ask_for_labels(source, fmt::format("'{}' and '{}' may be two kinds of nodes, so ", names[0], names[1]));
}

// Gives the end's column its label and its key. Returns why that is not possible, or the empty string.
Result<std::string> FileMapper::settle_key(ImportSource& source, const Ends& ends, size_t side) {
  SourceColumn& column = source.columns[source.place_of(kEndRoles[side])];
  const std::string name =
      source.plain && !source.has_invented_names() && !is_word_for_end(column.name) ? column.name : "";
  const KnownEnd& end = ends.known[side];
  const std::string& label = end.nodes.label;
  column.space = label;
  column.name = end.nodes.key;
  if (!source.plain && source.start.empty() && (!sink_.online() || label.empty() || spaces_.contains(label)))
    return std::string();
  if (!known_.has_nodes(label)) return std::string();
  if (!column.name.empty()) {
    GRAFT_TRY_ASSIGN(const bool has_key, known_.has_key(end.nodes));
    return has_key || source.create_nodes ? "" : fmt::format("no {} has the property '{}'", label, column.name);
  }
  const bool is_space = spaces_.contains(label) || (label.empty() && spaces_.size() == 1);
  const auto may_be_key = [&](const std::string& key) { return !conventional_key({key}, label).empty(); };
  GRAFT_TRY_ASSIGN(const auto ids, known_.keys(label, may_be_key));
  std::string key = is_space
                        ? linker_.index({.owner = spaces_.contains(label) ? label : spaces_.begin()->first}).nodes.key
                        : conventional_key(ids, label);
  for (const ImportSource* nodes : known_.files_of(label))
    if (const SourceColumn* id = nodes->column(SourceColumn::Role::kId); !is_space && id != nullptr && id->stored())
      key = id->name;
  if (key.empty()) return fmt::format("the nodes {}{}have no key called id", label, label.empty() ? "" : " ");
  if (!is_space) column.name = key;
  // The longest ending of the column's name that names a property must name the key.
  for (const std::string& ending : endings_of_name(name)) {
    GRAFT_TRY_ASSIGN(auto named,
                     known_.keys(label, [&](const std::string& own) { return joined_name(own) == ending; }));
    if (end.is_own_row && ends.known[1 - side].nodes.label == label && name != key) std::erase(named, name);
    if (std::ranges::count(named, key) != 0 || (ending == "id" && joined_name(name) != ending)) break;
    if (!named.empty())
      return fmt::format("'{}' may refer to {} or to {}", name, key_title({label, key}),
                         key_title({label, named.front()}));
  }
  return std::string();
}

// A table of nodes gives its relationships no copy of the nodes' properties, which privileges would not protect.
Status FileMapper::keep_only_keys(ImportSource& source, const Ends& ends) {
  const auto is_table = [&](const ImportSource* nodes) { return is_table_of(*nodes, source); };
  const bool has_nodes = std::ranges::any_of(known_.files_of(""), is_table);
  std::vector<std::string> copies = has_nodes ? source.stored_names() : std::vector<std::string>();
  source.mapping.optional_ends = has_nodes;
  for (const size_t side : {0U, 1U}) {
    const EndNodes& nodes = linker_.index(source.mapping.references[side].key).nodes;
    const std::string &own = source.header[source.place_of(kEndRoles[side])],
                      &other = source.header[source.place_of(kEndRoles[1 - side])];
    if (has_nodes || own != nodes.key || ends.by_position || source.has_invented_names()) continue;
    // An earlier import may have stored the table's nodes.
    GRAFT_TRY_ASSIGN(const bool has_other, known_.has_key({nodes.label, other}));
    if (!has_other && joined_name(own) != "id") continue;
    source.mapping.optional_ends = true;
    GRAFT_TRY_ASSIGN(copies, known_.keys(nodes.label, [&](const std::string& key) {
      return std::ranges::count(source.header, key) != 0;
    }));
  }
  for (SourceColumn& column : source.columns)
    if (source.keys_only && column.stored() && std::ranges::count(copies, column.name) != 0)
      column.role = SourceColumn::Role::kIgnore;
  return {};
}

// `nodes` has an id space or a label. Without a key, the space's id is meant.
Result<IndexName> FileMapper::find_index(const ImportSource& source, const EndNodes& nodes) {
  const auto& [label, key] = nodes;
  for (const auto& [name, stored_as] : spaces_) {
    const bool is_alike =
        label.empty() ? spaces_.size() == 1 : source.start.empty() && absl::EqualsIgnoreCase(name, label);
    if (spaces_.contains(label) ? name != label : !is_alike) continue;
    if (key.empty() || stored_as.empty() ||
        std::ranges::count(stored_as, key, &std::pair<std::string, std::string>::second) != 0)
      return IndexName{.owner = name};
  }
  const bool is_new =
      source.create_nodes && (label.empty() ? known_.files_of("").empty() : !source.start.empty() || source.nodes());
  if (!is_new && (label.empty() || (!known_.has_nodes(label) && (!sink_.online() || source.create_nodes)))) {
    if (!source.create_nodes && known_.files_of("").empty() && !sink_.online())
      return bad_input("{} refers to nodes: give them with --nodes, or make them from its ends with --create-nodes",
                       source.paths.front());
    if (source.create_nodes || label.empty()) return ask_for_labels(source, "");
    return bad_input(
        "{} refers to the ids of '{}', but no file has such nodes. To make them from its ends, give --create-nodes",
        source.paths.front(), label);
  }
  const EndNodes wanted{label, key.empty() ? "id" : key};
  const IndexName name{IndexName::Kind::kProperty, label, {wanted.key}};
  if (linker_.has_index(name)) return name;
  linker_.index(name).nodes = wanted;
  GRAFT_TRY(known_.add_stored_ids(wanted, &linker_.index(name)));
  if (is_new && !label.empty() && known_.files_of(label).empty()) GRAFT_TRY(make_unique(wanted));
  return name;
}

// A misspelt --ends must not leave the choice to a convention, and one --ends must not serve two links of one file.
Status FileMapper::check_ends_are_used() const {
  std::set<std::string> users;
  const ImportSource* unused = nullptr;
  for (const auto& [source, ends] : ends_) {
    if (source->end_columns.empty() || !source->plain) continue;
    const auto has_column = [&, own = source](const std::string& name) {
      return std::ranges::any_of(own->header, [&](const std::string& text) {
        return absl::EqualsIgnoreCase(text, name) || text.starts_with(name + ':') || text.empty();
      });
    };
    if (!std::ranges::all_of(source->end_columns, has_column)) unused = source;
    else if (source->shares_ends && !users.insert(source->paths.front()).second)
      return bad_input("{} has several links: give each --relationships its own --ends, after it",
                       source->paths.front());
  }
  if (unused == nullptr || !users.empty()) return {};
  return bad_input("{}: --ends {} names a column that the file does not have. Its columns are '{}'",
                   unused->paths.front(), absl::StrJoin(unused->end_columns, ","),
                   abbreviated(absl::StrJoin(unused->header, "', '"), 500));
}

Status FileMapper::refuse_open_links() {
  constexpr size_t kMostOptions = 12;
  std::string message, command = plan_.command;
  bool is_complete = !command.empty();
  std::set<std::string> arguments;  // the files of one option share their ends
  for (const ImportSource& source : plan_.sources) {
    if (!ends_.contains(&source)) continue;
    const Ends& ends = ends_.at(&source);
    if (!arguments.insert(source.argument + absl::StrJoin(source.end_columns, ",")).second &&
        (ends.problem.empty() || !message.empty()))
      continue;
    if (ends.problem.empty()) {
      command += ' ' + options_of_ends(source);
      continue;
    }
    std::array<KnownEnd, 2> known = ends.known;
    for (KnownEnd& end : known) {
      GRAFT_TRY_ASSIGN(const bool has_key, known_.has_key(end.nodes));
      if (!has_key && !source.create_nodes) end.nodes.key.clear();
    }
    GRAFT_TRY_ASSIGN(const auto proposals, propose_ends(files_, known_, source, known));
    message += escape_controls(fmt::format(
                   "{}: {}. Declare the link, as in --relationships TYPE:LABEL.KEY:LABEL.KEY=FILE --ends START,END{}",
                   source.paths.front(), ends.problem, proposals.empty() ? "." : ":")) +
               '\n';
    const auto is_exact = [](const EndProposals& pair) {
      return pair[0].is_exact && pair[1].is_exact && !pair[0].nodes.label.empty();
    };
    for (const EndProposals& pair : std::span(proposals).first(std::min(proposals.size(), kMostOptions)))
      message += escape_controls(fmt::format("  {}  (finds {} of {}, and {} of {})", options_of_ends(source, pair),
                                             count_text(pair[0].counts.found), counted(pair[0].counts.values, "start"),
                                             count_text(pair[1].counts.found), counted(pair[1].counts.values, "end"))) +
                 '\n';
    is_complete = is_complete && std::ranges::count_if(proposals, is_exact) == 1 && !source.names.empty();
    if (is_complete) command += ' ' + options_of_ends(source, proposals.front());
  }
  if (message.empty()) return {};
  message += "Nothing was imported.";
  if (is_complete) message += " In this command, the names agree exactly:\n  " + escape_controls(command);
  return Error{ErrorCode::kInvalidArgument, message};
}

Status FileMapper::confirm(ImportSource& source) {
  if (!ends_.contains(&source) || source.sample.rows == 0) return {};
  Ends& ends = ends_.at(&source);
  const auto finds = [&](size_t side, const std::string& text) {
    const IdSpace& ids = linker_.index(source.mapping.references[side].key).ids;
    const graph::Value items = items_of_text(text);
    // The sample has an empty text in place of a list.
    return text.empty() || !items.is_null() || ids.has_end(text);
  };
  if (ends.by_position)
    GRAFT_TRY(with_place(source.paths.front(), check_first_columns(source, [&](const std::string& text) {
                           return linker_.index(source.mapping.references[0].key).ids.has_end(text);
                         })));
  const auto finds_any = [&](size_t side) {
    const std::vector<std::string>& sample = source.sample.columns[source.place_of(kEndRoles[side])];
    return sample.empty() || std::ranges::any_of(sample, std::bind_front(finds, side));
  };
  // If no end finds a node, but another key would, --create-nodes would give each node a twin.
  for (const size_t side : {0U, 1U}) {
    const std::vector<SourceReference>& references = source.mapping.references;
    const EndNodes& nodes = linker_.index(references[side].key).nodes;
    if (finds_any(side) || !ends.known[side].nodes.key.empty() || !known_.has_nodes(nodes.label) ||
        (!source.plain && references[side].key.kind == IndexName::Kind::kId) ||
        (references[0].key == references[1].key && finds_any(1 - side) && !ends.known[side].is_own_row))
      continue;
    GRAFT_TRY_ASSIGN(const auto proposals, propose_ends(files_, known_, source, ends.known));
    const auto has_other_key = [&](const EndProposals& pair) {
      return pair[side].nodes.key != nodes.key && pair[side].counts.found != 0;
    };
    if (std::ranges::none_of(proposals, has_other_key)) continue;
    ends.problem =
        fmt::format("no {} in the first rows is a value of {}", side == 0 ? "start" : "end", key_title(nodes));
    return refuse_open_links();
  }
  return {};
}

}  // namespace graft::tools
