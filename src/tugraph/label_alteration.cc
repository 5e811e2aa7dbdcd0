// TuGraph's db.alterLabelAddFields, db.alterLabelDelFields, db.alterLabelModFields, db.deleteLabel.
#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "cypher/functions/unicode.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/entity_changes.h"
#include "cypher/runtime/query_context.h"
#include "graph/catalog/schema_check.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::GraphMutations;
using graph::LabelSchema;
using graph::SchemaField;
using graph::Value;
using graph::ValueType;

[[noreturn]] void refuse(std::string message) { throw_error(ErrorCode::kArgument, std::move(message)); }

std::string name_in(const Value& v, std::string_view what) {
  if (v.type() != ValueType::kString || v.as_string().empty())
    refuse(std::string(what) + " must be a string that is not empty");
  return std::string(v.as_string());
}

const graph::List& list_in(const Value& v, size_t size, const char* form) {
  if (v.type() != ValueType::kList || v.as_list().size() != size)
    refuse(std::string("A field is given as a list ") + form);
  return v.as_list();
}

bool flag_in(const Value& v, const std::string& field) {
  if (v.type() != ValueType::kBoolean) refuse("'optional' of the field " + field + " must be true or false");
  return v.as_boolean();
}

EntityKind kind_in(const Value& v) {
  std::string kind = to_lower(name_in(v, "The kind of label"));
  if (kind == "vertex") return EntityKind::kNode;
  if (kind == "edge") return EntityKind::kRelationship;
  refuse("The kind of label must be 'vertex' or 'edge', not '" + kind + "'");
}

// Points into the schema: valid until a field is added or removed.
using FieldsByName = std::map<std::string, SchemaField*>;

FieldsByName fields_by_name(LabelSchema& schema) {
  FieldsByName fields;
  for (SchemaField& f : schema.fields) fields.emplace(f.name, &f);
  return fields;
}

// Converts the value to the type of the field. False: that is not possible.
bool converted(const SchemaField& field, Value* value) {
  if (graph::fit_field(field, value).ok()) return true;
  if (field.type == "STRING") {
    *value = Value::string(graph::to_text(*value));
    return value->as_string().size() > 0;
  }
  Value other;
  if (value->type() == ValueType::kString) {
    std::string_view text = value->as_string();
    int64_t integer = 0;
    double number = 0;
    const char* end = text.data() + text.size();
    if (std::from_chars(text.data(), end, integer).ptr == end && !text.empty()) other = Value::integer(integer);
    else if (std::from_chars(text.data(), end, number).ptr == end && !text.empty()) other = Value::floating(number);
    else if (text == "true" || text == "false") other = Value::boolean(text == "true");
  } else if (value->type() == ValueType::kBoolean) {
    other = Value::integer(value->as_boolean() ? 1 : 0);
  }
  if (other.is_null() || !graph::fit_field(field, &other).ok()) return false;
  *value = std::move(other);
  return true;
}

// A change of the schema applies to all entities, also to those that the user may not see. One that would delete or
// convert hidden data is refused: a first phase looks for such data, before anything changes.
const graph::GraphView& everything(const GraphMutations& t) { return t.view().everything(); }

class Alteration : public BulkChange {
 public:
  Alteration(const graph::Catalog& catalog, const std::vector<Value>& arguments) {
    entity = kind_in(arguments[0]);
    name_ = name_in(arguments[1], "The label");
    label_or_type = known_token(catalog, entity, name_);
    const LabelSchema* schema = catalog.schema(entity, label_or_type);
    if (schema == nullptr) throw_error(ErrorCode::kLabelNotFound, "No schema was made for '" + name_ + "'");
    before_ = *schema;
    after_ = before_;
  }

 protected:
  // Another client may have changed it meanwhile.
  LabelSchema current(const GraphMutations& t) const {
    const LabelSchema* schema = everything(t).catalog().schema(entity, label_or_type);
    if (schema == nullptr) throw_error(ErrorCode::kLabelNotFound, "The schema of '" + name_ + "' is gone");
    return *schema;
  }
  SchemaField* existing(const FieldsByName& fields, const std::string& field) const {
    const auto found = fields.find(field);
    if (found == fields.end()) refuse("'" + name_ + "' has no field '" + field + "'");
    return found->second;
  }
  Value get(const GraphMutations& t, uint64_t id, graph::PropertyKeyId key) const {
    return entity == EntityKind::kNode ? everything(t).node_property(id, key)
                                       : everything(t).relationship_property(id, key);
  }
  void set(GraphMutations& t, uint64_t id, graph::PropertyKeyId key, const Value& value) const {
    unwrap(entity == EntityKind::kNode ? t.set_node_property(id, key, value)
                                       : t.set_relationship_property(id, key, value));
  }

  std::string name_;
  LabelSchema before_, after_;
};

// The fields are optional at first, so that concurrent writes need not set them. They become required when every entity
// has them; a last pass checks entities written in between. If they are all there already, the call finishes an earlier
// one, provided that there is anything left to do.
class AddFields final : public Alteration {
 public:
  AddFields(const graph::Catalog& catalog, const std::vector<Value>& arguments) : Alteration(catalog, arguments) {
    std::set<std::string> names;
    for (size_t i = 2; i < arguments.size(); ++i) {
      const graph::List& spec = list_in(arguments[i], 4, "[name, type, default value, optional]");
      SchemaField field{name_in(spec[0], "A field's name"), to_upper(name_in(spec[1], "A field's type")), false};
      field.optional = flag_in(spec[3], field.name);
      Value value = spec[2].type() == ValueType::kString && spec[2].as_string().empty() && field.type != "STRING"
                        ? Value()
                        : spec[2];
      if (!names.insert(field.name).second) refuse_existing(field);
      if (!graph::is_field_type(field.type)) refuse("Field '" + field.name + "': unknown type " + field.type);
      if (value.is_null() && !field.optional)
        refuse("The field '" + field.name + "' is not optional: it needs a default value");
      if (!value.is_null() && !converted(field, &value))
        refuse("The default value of '" + field.name + "' is not of type " + field.type);
      added_.push_back({std::move(field), std::move(value)});
    }
    if (added_.empty()) refuse("No field was given");
    const FieldsByName fields = fields_by_name(before_);
    resumed_ = std::ranges::all_of(added_, [&](const auto& added) {
      const auto there = fields.find(added.first.name);
      return there != fields.end() && there->second->type == added.first.type &&
             (there->second->optional || !added.first.optional);
    });
    for (const auto& [field, value] : added_) {
      const auto there = fields.find(field.name);
      if (there == fields.end()) continue;
      if (!resumed_) refuse_existing(field);
      work_left_ = work_left_ || *there->second != field;
    }
  }

  enum Phase : uint8_t { kSearch, kFill, kRequire, kPhases };
  size_t phases() const override { return kPhases; }
  bool begin(size_t phase, GraphMutations& t) const override {
    const bool has_defaults = std::ranges::any_of(added_, [](const auto& a) { return !a.second.is_null(); });
    if (phase == kSearch) return resumed_ && !work_left_ && has_defaults;
    if (resumed_ && !work_left_) refuse_existing(added_.front().first);
    LabelSchema schema = current(t);
    for (const auto& [field, value] : added_) {
      const auto there = std::ranges::find(schema.fields, field.name, &SchemaField::name);
      if (phase == kFill && !resumed_) {
        if (there != schema.fields.end()) refuse_existing(field);
        schema.fields.push_back({field.name, field.type, true});
      } else if (phase == kRequire && there != schema.fields.end()) {
        there->optional = field.optional;
      }
    }
    unwrap(t.alter_label_schema(std::move(schema)));
    return has_defaults;
  }
  bool visit(size_t phase, GraphMutations& t, uint64_t id) const override {
    bool changed = false;
    for (const auto& [field, value] : added_) {
      graph::PropertyKeyId key = t.property_key(field.name);
      if (value.is_null() || !get(t, id, key).is_null()) continue;
      work_left_ = true;
      if (phase == kSearch) break;
      set(t, id, key, value);
      changed = true;
    }
    return changed;
  }

 private:
  [[noreturn]] void refuse_existing(const SchemaField& field) const {
    refuse("'" + name_ + "' has a field '" + field.name + "' already");
  }

  std::vector<std::pair<SchemaField, Value>> added_;
  bool resumed_ = false;
  mutable bool work_left_ = false;
};

// The fields stay in the schema, as optional ones, until their values are gone; a last pass removes those written in
// between. A field that the schema no longer has is accepted if such a pass has left values behind.
class DelFields final : public Alteration {
 public:
  DelFields(const graph::Catalog& catalog, const std::vector<Value>& arguments) : Alteration(catalog, arguments) {
    if (arguments[2].type() != ValueType::kList || arguments[2].as_list().empty())
      refuse("The fields to delete are given as a list of names");
    const FieldsByName fields = fields_by_name(after_);
    for (const Value& v : arguments[2].as_list()) {
      std::string field = name_in(v, "A field's name");
      if (!catalog.property_key(field)) existing(fields, field);
      if (!fields.contains(field)) undeclared_.push_back(field);
      if (field == after_.primary) refuse("The primary field '" + field + "' cannot be deleted");
      fields_.insert(std::move(field));
    }
  }

  enum Phase : uint8_t { kSearch, kClear, kUndeclare, kPhases };
  size_t phases() const override { return kPhases; }
  bool begin(size_t phase, GraphMutations& t) const override {
    if (phase == kSearch) return t.view().restriction() != nullptr || !undeclared_.empty();
    if (!undeclared_.empty() && !values_left_) existing({}, undeclared_.front());
    LabelSchema schema = current(t);
    for (SchemaField& field : schema.fields) field.optional = field.optional || deleted(field.name);
    if (phase == kUndeclare) std::erase_if(schema.fields, [&](const SchemaField& f) { return deleted(f.name); });
    unwrap(t.alter_label_schema(std::move(schema)));
    drop_indexes(t);
    return true;
  }
  bool visit(size_t phase, GraphMutations& t, uint64_t id) const override {
    for (const std::string& field : undeclared_) values_left_ = values_left_ || is_left_behind(t, id, field);
    bool changed = false;
    for (const std::string& field : fields_) {
      graph::PropertyKeyId key = t.property_key(field);
      require_visible_property(t.view(), entity, id, key);
      if (phase == kSearch || get(t, id, key).is_null()) continue;
      set(t, id, key, Value());
      changed = true;
    }
    return changed;
  }

 private:
  bool deleted(const std::string& name) const { return fields_.contains(name); }
  // A value that belongs to another of the node's labels is not.
  bool is_left_behind(GraphMutations& t, uint64_t id, const std::string& field) const {
    if (get(t, id, t.property_key(field)).is_null()) return false;
    return entity != EntityKind::kNode || std::ranges::none_of(everything(t).labels(id), [&](graph::LabelId label) {
             const LabelSchema* schema = everything(t).catalog().schema(entity, label);
             return schema == nullptr ||
                    std::ranges::find(schema->fields, field, &SchemaField::name) != schema->fields.end();
           });
  }
  void drop_indexes(GraphMutations& t) const {
    std::vector<std::string> constraints, indexes;
    const graph::Catalog& catalog = everything(t).catalog();
    auto touched = [&](const auto& keys) {
      return std::any_of(keys.begin(), keys.end(),
                         [&](graph::PropertyKeyId k) { return deleted(catalog.property_key_name(k)); });
    };
    for (const auto& c : catalog.constraints())
      if (c.entity == entity && c.label_or_type == label_or_type && touched(c.keys)) constraints.push_back(c.name);
    for (const auto& i : catalog.indexes()) {
      bool owned = std::any_of(catalog.constraints().begin(), catalog.constraints().end(),
                               [&](const auto& c) { return c.backing_index == i.id; });
      if (!owned && i.entity == entity && i.labels_or_types == std::vector<uint32_t>{label_or_type} && touched(i.keys))
        indexes.push_back(i.name);
    }
    for (const std::string& name : constraints) unwrap(t.drop_constraint(name));
    for (const std::string& name : indexes) unwrap(t.drop_index(name));
  }

  std::set<std::string> fields_;
  std::vector<std::string> undeclared_;
  mutable bool values_left_ = false;
};

// The new types apply to writes at once; then existing values are converted. If one cannot be converted, the old schema
// is restored and the error names the value.
class ModFields final : public Alteration {
 public:
  ModFields(const graph::Catalog& catalog, const std::vector<Value>& arguments) : Alteration(catalog, arguments) {
    const FieldsByName fields = fields_by_name(after_);
    for (size_t i = 2; i < arguments.size(); ++i) {
      const graph::List& spec = list_in(arguments[i], 3, "[name, type, optional]");
      SchemaField* field = existing(fields, name_in(spec[0], "A field's name"));
      field->type = to_upper(name_in(spec[1], "A field's type"));
      field->optional = flag_in(spec[2], field->name);
      if (!graph::is_field_type(field->type)) refuse("Field '" + field->name + "': unknown type " + field->type);
      if (field->name == after_.primary && field->optional)
        refuse("The primary field '" + field->name + "' cannot be optional");
      modified_.push_back(*field);
    }
    if (modified_.empty()) refuse("No field was given");
  }

  size_t phases() const override { return 2; }
  bool begin(size_t phase, GraphMutations& t) const override {
    if (phase == 0) return true;  // the first phase only checks whether it is possible
    LabelSchema schema = current(t);
    const FieldsByName fields = fields_by_name(schema);
    for (const SchemaField& field : modified_) *existing(fields, field.name) = field;
    unwrap(t.alter_label_schema(std::move(schema)));
    return true;
  }
  bool visit(size_t phase, GraphMutations& t, uint64_t id) const override {
    bool changed = false;
    for (const SchemaField& field : modified_) {
      graph::PropertyKeyId key = t.property_key(field.name);
      require_visible_property(t.view(), entity, id, key);
      Value old = get(t, id, key), value = old;
      if (value.is_null() && !field.optional)
        refuse("'" + field.name + "' cannot become required: an entity of '" + name_ + "' has no value for it");
      if (!value.is_null() && !converted(field, &value))
        refuse("'" + field.name + "' cannot become " + field.type + ": an entity of '" + name_ + "' has " +
               graph::to_text(old));
      if (phase == 0 || value.is_null() || graph::identical(old, value)) continue;
      set(t, id, key, value);
      changed = true;
    }
    return changed;
  }
  // Only its own fields: others may have been added or deleted meanwhile.
  void give_up(GraphMutations& t) const override {
    LabelSchema schema = current(t);
    const std::vector<SchemaField> changed = schema.fields;
    for (SchemaField& field : schema.fields) {
      if (std::ranges::find(modified_, field) != modified_.end())
        field = *std::ranges::find(before_.fields, field.name, &SchemaField::name);
    }
    if (schema.fields != changed) unwrap(t.alter_label_schema(std::move(schema)));
  }

 private:
  std::vector<SchemaField> modified_;
};

// Deletes all entities with the label, then its schema.
class DeleteLabel final : public BulkChange {
 public:
  DeleteLabel(const graph::Catalog& catalog, const std::vector<Value>& arguments) {
    entity = kind_in(arguments[0]);
    label_or_type = known_token(catalog, entity, name_in(arguments[1], "The label"));
  }
  size_t phases() const override { return 3; }
  bool begin(size_t phase, GraphMutations& t) const override {
    if (phase == 0) return t.view().restriction() != nullptr;
    if (phase == 1) return true;
    if (everything(t).catalog().schema(entity, label_or_type) != nullptr)
      unwrap(t.drop_label_schema(entity, label_or_type));
    return false;
  }
  bool visit(size_t phase, GraphMutations& t, uint64_t id) const override {
    require_wholly_visible(t.view(), entity, id);
    if (phase == 0) return false;
    unwrap(entity == EntityKind::kNode ? t.detach_delete_node(id) : t.delete_relationship(id));
    return true;
  }
  uint64_t entities_at_once() const override { return 200; }
};

template <class Change>
void add_bulk_change(ProcedureRegistry& r, std::string name, std::vector<ProcedureInput> inputs, bool variadic,
                     std::string output, std::string description) {
  ProcedureInfo p;
  p.name = std::move(name);
  p.inputs = std::move(inputs);
  p.variadic = variadic;
  p.outputs = {{std::move(output), "INTEGER"}};
  p.mode = ProcedureMode::kSchema;
  p.server_side = true;
  p.takes_long = true;
  p.description = std::move(description);
  p.bulk_change = [](const graph::Catalog& catalog, const std::vector<Value>& arguments) {
    return std::make_unique<Change>(catalog, arguments);
  };
  p.call = [](const ProcedureCall& call) {
    GraphMutations& t = writer_of(call);
    return make_rows({{Value::integer(run_at_once(Change(everything(t).catalog(), call.arguments), t))}});
  };
  r.add(std::move(p));
}

}  // namespace

void add_alteration_procedures(ProcedureRegistry& r) {
  ProcedureInput kind{"label_type", "STRING", {}}, label{"label_name", "STRING", {}};
  add_bulk_change<AddFields>(
      r, "db.alterLabelAddFields", {kind, label, {"add_field_spec_values", "LIST<ANY>", {}}}, true, "record_affected",
      "Adds fields to a label or relationship type: [name, type, default value, optional] for each.");
  add_bulk_change<DelFields>(r, "db.alterLabelDelFields", {kind, label, {"del_fields", "LIST<ANY>", {}}}, false,
                             "record_affected",
                             "Deletes fields of a label or relationship type, with their values and indexes.");
  add_bulk_change<ModFields>(
      r, "db.alterLabelModFields", {kind, label, {"mod_field_specs", "LIST<ANY>", {}}}, true, "record_affected",
      "Changes the types of fields of a label or relationship type: [name, type, optional] for each.");
  add_bulk_change<DeleteLabel>(r, "db.deleteLabel", {kind, label}, false, "affected",
                               "Deletes a label's schema and everything with the label.");
}

}  // namespace graft::cypher
