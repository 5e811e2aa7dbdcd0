#include "server/bolt/value_codec.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <unordered_map>

#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include "base/work_meter.h"
#include "cypher/query.h"
#include "env/printable.h"
#include "graph/read/entity_reader.h"
#include "graph/read/resolved_entity.h"
#include "graph/value/calendar.h"
#include "graph/value/element_id.h"
#include "graph/value/number_array.h"
#include "graph/value/vector.h"

namespace graft::server {
namespace {

using graph::Value;
using graph::ValueType;

constexpr int64_t kNanosPerSecond = 1'000'000'000;
constexpr int64_t kNanosPerDay = 86'400 * kNanosPerSecond;
constexpr int32_t kLongestOffset = 18 * 3600;
constexpr int64_t kSecondsPerDay = 86'400;
constexpr std::string_view kCoordinateMarkers = "\xC8\xC9\xCA\xCB\xC6\xC1";  // by graph::CoordinateType

Error malformed(std::string message) { return Error{ErrorCode::kRequestInvalid, std::move(message)}; }

// ---- writing ----

class Encoder {
 public:
  Encoder(const ValueFormat& format, graph::EntityReader* entities, const graph::MadeEntities* made, PackWriter* out)
      : format_(format),
        entities_(entities),
        view_(entities == nullptr ? nullptr : &entities->view()),
        made_(made),
        out_(*out) {}

  void write(const Value& v) {
    switch (v.type()) {
      case ValueType::kNull: return out_.null();
      case ValueType::kBoolean: return out_.boolean(v.as_boolean());
      case ValueType::kInteger: return out_.integer(v.as_integer());
      case ValueType::kFloat: return out_.floating(v.as_float());
      case ValueType::kString: return text(v.as_string());
      case ValueType::kBytes: return out_.bytes(v.as_bytes());
      case ValueType::kList:
        WorkMeter::steps(v.list_size());
        out_.list_header(v.list_size());
        if (v.is_packed()) return out_.floats(v.packed_floats());
        for (const Value& item : v.items()) write(item);
        return;
      case ValueType::kMap:
        WorkMeter::steps(v.as_map().size());
        out_.map_header(v.as_map().size());
        for (const auto& [key, item] : v.as_map()) {
          out_.string(key);
          write(item);
        }
        return;
      case ValueType::kNode: return node(graph::entity_id(v));
      case ValueType::kRelationship: return relationship(graph::entity_id(v));
      case ValueType::kPath: return path(v.as_path());
      case ValueType::kPoint: return point(v.as_point());
      case ValueType::kVector: return format_.vectors ? vector(v.as_vector()) : write(graph::vector_as_list(v));
      case ValueType::kUuid: return format_.uuids ? out_.uuid(v.as_uuid()) : out_.string(graph::to_text(v));
      default: return temporal(v);
    }
  }

 private:
  void text(std::string_view text) {
    constexpr size_t kBytesPerStep = 256;
    if (text.size() >= kBytesPerStep) WorkMeter::steps(text.size() / kBytesPerStep);
    out_.string(text);
  }

  void properties(graph::EntityKind kind, uint64_t id) {
    const graph::Catalog& catalog = view_->catalog();
    const std::span<const graph::StoredProperty> list = entities_->properties(kind, id);
    out_.map_header(list.size());
    for (const auto& [key, value] : list) {
      out_.string(catalog.property_key_name(key));
      if (const std::optional<std::string_view> string = value.text()) text(*string);
      else write(value.decode());
    }
  }

  // Stored entities are written straight from the pages, and only the others through ResolvedEntity.
  bool is_virtual_or_foreign(uint64_t id) const {
    return made_ != nullptr && (made_->graph_of(id) != nullptr || made_->find(id) != nullptr);
  }
  graph::ResolvedEntity resolve(graph::EntityKind kind, uint64_t id) const { return {view_, made_, kind, id}; }

  // Drivers merge the entities of a result that have one element id, so an entity of the past gets its moment too.
  std::string element_id(graph::EntityKind kind, uint64_t id) const {
    const graph::ResolvedEntity entity = resolve(kind, id);
    if (made_ == nullptr || entity.is_virtual()) return entity.element_id();
    const std::string& moment = entity.foreign_graph() != nullptr ? entity.foreign_graph()->moment : made_->own_moment;
    return moment.empty() ? entity.element_id() : entity.element_id() + "@" + moment;
  }

  void resolved_content(graph::EntityKind kind, uint64_t id) {
    const graph::ResolvedEntity entity = resolve(kind, id);
    write(kind == graph::EntityKind::kNode ? entity.labels() : entity.type());
    write(Value::map(entity.properties()));
  }

  void node(graph::NodeId id) {
    const bool resolved = is_virtual_or_foreign(id);
    const bool exists = resolved || (view_ != nullptr && view_->node_exists(id));
    const bool marked = format_.whole_entities && !exists;
    out_.structure_header(marked ? 5 : format_.element_ids ? 4 : 3, 'N');
    out_.integer(static_cast<int64_t>(id));
    if (resolved) {
      resolved_content(graph::EntityKind::kNode, id);
    } else if (exists) {
      const std::span<const graph::LabelId> labels = entities_->labels(id);
      out_.list_header(labels.size());
      for (graph::LabelId label : labels) out_.string(view_->catalog().label_name(label));
      properties(graph::EntityKind::kNode, id);
    } else {
      out_.list_header(0);
      out_.map_header(0);
    }
    if (format_.element_ids) out_.string(element_id(graph::EntityKind::kNode, id));
    if (marked) out_.boolean(true);
  }

  graph::RelationshipRecord record(graph::RelationshipId id) const {
    if (is_virtual_or_foreign(id)) return resolve(graph::EntityKind::kRelationship, id).record();
    return view_ == nullptr ? graph::RelationshipRecord{} : view_->relationship(id);
  }

  void type_and_properties(graph::RelationshipId id, const graph::RelationshipRecord& r) {
    if (is_virtual_or_foreign(id)) {
      resolved_content(graph::EntityKind::kRelationship, id);
    } else if (r.type == graph::kNoToken) {
      out_.string("");
      out_.map_header(0);
    } else {
      out_.string(view_->catalog().type_name(r.type));
      properties(graph::EntityKind::kRelationship, id);
    }
  }

  void relationship(graph::RelationshipId id) {
    const graph::RelationshipRecord r = record(id);
    const bool with_ends = format_.whole_entities && (r.type != graph::kNoToken || is_virtual_or_foreign(id));
    out_.structure_header(with_ends ? 10 : format_.element_ids ? 8 : 5, 'R');
    out_.integer(static_cast<int64_t>(id));
    out_.integer(static_cast<int64_t>(r.start));
    out_.integer(static_cast<int64_t>(r.end));
    type_and_properties(id, r);
    if (format_.element_ids) {
      out_.string(element_id(graph::EntityKind::kRelationship, id));
      out_.string(element_id(graph::EntityKind::kNode, r.start));
      out_.string(element_id(graph::EntityKind::kNode, r.end));
    }
    if (!with_ends) return;
    node(r.start);
    node(r.end);
  }

  void unbound_relationship(graph::RelationshipId id, const graph::RelationshipRecord& r) {
    out_.structure_header(format_.element_ids ? 4 : 3, 'r');
    out_.integer(static_cast<int64_t>(id));
    type_and_properties(id, r);
    if (format_.element_ids) out_.string(element_id(graph::EntityKind::kRelationship, id));
  }

  // Distinct nodes, distinct relationships, then the walk as indices into them: relationships from 1, negative when
  // walked against their direction; nodes from 0, the first one left out.
  void path(const graph::Path& p) {
    std::vector<graph::NodeId> nodes;
    std::vector<graph::RelationshipId> relationships;
    std::unordered_map<uint64_t, size_t> node_index, relationship_index;
    auto index_of = [](auto& index, auto& list, uint64_t id) {
      const auto [at, added] = index.try_emplace(id, list.size());
      if (added) list.push_back(id);
      return at->second;
    };
    std::vector<int64_t> walk;
    if (!p.nodes.empty()) index_of(node_index, nodes, p.nodes.front());
    std::vector<graph::RelationshipRecord> records;
    for (size_t i = 0; i < p.relationships.size() && i + 1 < p.nodes.size(); ++i) {
      const auto at = static_cast<int64_t>(index_of(relationship_index, relationships, p.relationships[i]));
      if (records.size() < relationships.size()) records.push_back(record(p.relationships[i]));
      const bool forwards = records[static_cast<size_t>(at)].start == p.nodes[i];
      walk.push_back(forwards ? at + 1 : -(at + 1));
      walk.push_back(static_cast<int64_t>(index_of(node_index, nodes, p.nodes[i + 1])));
    }
    out_.structure_header(3, 'P');
    out_.list_header(nodes.size());
    for (graph::NodeId id : nodes) node(id);
    out_.list_header(relationships.size());
    for (size_t i = 0; i < relationships.size(); ++i) unbound_relationship(relationships[i], records[i]);
    out_.list_header(walk.size());
    for (int64_t i : walk) out_.integer(i);
  }

  void point(const graph::Point& p) {
    const bool three = p.srid == 9157 || p.srid == 4979;
    out_.structure_header(three ? 4 : 3, three ? 'Y' : 'X');
    out_.integer(p.srid);
    out_.floating(p.x);
    out_.floating(p.y);
    if (three) out_.floating(p.z);
  }

  void vector(const graph::Vector& v) {
    WorkMeter::steps(v.dimension());
    out_.structure_header(2, 'V');
    out_.bytes(kCoordinateMarkers.substr(static_cast<size_t>(v.type), 1));
    out_.bytes(v.bytes);
  }

  void date_time(const graph::DateTime& t) {
    if (format_.zones_with_offsets && !t.zone.empty()) {
      graph::DateTime with_offset = t;
      with_offset.zone = {};
      out_.structure_header(2, 'z');
      date_time(with_offset);
      return out_.string(t.zone);
    }
    const int64_t seconds = format_.utc_date_times ? t.seconds : t.seconds + t.offset_seconds;
    // A driver fails on a name that its language does not know.
    const bool zoned =
        !t.zone.empty() && (format_.java_zones ? cypher::is_java_zone_id(t.zone) : cypher::is_iana_zone_id(t.zone));
    const uint8_t tag = format_.utc_date_times ? (zoned ? 'i' : 'I') : (zoned ? 'f' : 'F');
    out_.structure_header(3, tag);
    out_.integer(seconds);
    out_.integer(t.nanos);
    if (zoned) {
      out_.string(t.zone);
    } else {
      out_.integer(t.offset_seconds);
    }
  }

  void temporal(const Value& v) {
    switch (v.type()) {
      case ValueType::kDate: out_.structure_header(1, 'D'); return out_.integer(v.as_date().days);
      case ValueType::kLocalTime: out_.structure_header(1, 't'); return out_.integer(v.as_local_time().nanos);
      case ValueType::kTime:
        out_.structure_header(2, 'T');
        out_.integer(v.as_time().nanos);
        return out_.integer(v.as_time().offset_seconds);
      case ValueType::kLocalDateTime:
        out_.structure_header(2, 'd');
        out_.integer(v.as_local_date_time().seconds);
        return out_.integer(v.as_local_date_time().nanos);
      case ValueType::kDateTime: return date_time(v.as_date_time());
      case ValueType::kDuration: {
        const graph::Duration d = v.as_duration();
        out_.structure_header(4, 'E');
        out_.integer(d.months);
        out_.integer(d.days);
        out_.integer(d.seconds);
        return out_.integer(d.nanos);
      }
      default: GRAFT_CHECK(false);
    }
  }

  const ValueFormat& format_;

  graph::EntityReader* entities_;
  const graph::GraphView* view_;
  const graph::MadeEntities* made_;
  PackWriter& out_;
};

// ---- reading ----

class Decoder {
 public:
  Decoder(PackReader* in, DecodeLimits* limits) : in_(*in), limits_(*limits) {}

  Result<Value> read() {
    const PackItem item = in_.next();
    switch (item.type) {
      case PackType::kNull: return Value();
      case PackType::kBoolean: return Value::boolean(item.boolean);
      case PackType::kInteger: return Value::integer(item.integer);
      case PackType::kFloat: return Value::floating(item.floating);
      case PackType::kString:
        if (!is_valid_utf8(item.text)) return malformed("The message holds text that is not valid UTF-8.");
        return Value::string(item.text);
      case PackType::kBytes: return Value::bytes(item.text);
      case PackType::kUuid: return Value::uuid(item.text);
      case PackType::kInvalid:
        return malformed("The message is malformed: it ends too early or holds an unknown marker.");
      default: break;
    }
    if (limits_.depth == 0) return malformed("The message's values are nested too deeply.");
    --limits_.depth;
    Result<Value> value = item.type == PackType::kList  ? list(item.size)
                          : item.type == PackType::kMap ? map(item.size)
                                                        : structure(item);
    ++limits_.depth;
    return value;
  }

 private:
  Result<Value> list(uint32_t size) {
    if (Value floats; in_.read_floats(size, &floats)) return floats;
    graph::List items;
    items.reserve(std::min<size_t>(size, in_.remaining()));
    for (uint32_t i = 0; i < size; ++i) {
      GRAFT_TRY_ASSIGN(Value item, read());
      items.push_back(std::move(item));
    }
    return Value::list(std::move(items));
  }

  Result<Value> map(uint32_t size) {
    graph::Map entries;
    entries.reserve(std::min<size_t>(size, in_.remaining()));
    constexpr uint32_t kFewKeys = 8;  // searched without a hash table
    constexpr uint32_t kUsualKeys = 64;
    absl::flat_hash_set<std::string_view> seen(size > kFewKeys ? 2 * std::min(size, kUsualKeys) : 0);
    const auto is_new = [&](std::string_view key) {
      if (size > kFewKeys) return seen.insert(key).second;
      return std::ranges::none_of(entries, [&](const auto& entry) { return entry.first == key; });
    };
    for (uint32_t i = 0; i < size; ++i) {
      const PackItem key = in_.next();
      if (key.type != PackType::kString) return malformed("The message is malformed: a map key is not text.");
      if (!is_valid_utf8(key.text)) return malformed("The message holds a map key that is not valid UTF-8.");
      if (!is_new(key.text)) return malformed(fmt::format("The message repeats the map key '{}'.", key.text));
      GRAFT_TRY_ASSIGN(Value item, read());
      entries.emplace_back(key.text, std::move(item));
    }
    return Value::map(std::move(entries));
  }

  // The fields of a structure that are integers, floats or, where text is not null, one string at the end.
  Result<Value> structure(const PackItem& item) {
    if (item.tag == 'V' && item.size == 2) return vector();
    std::vector<PackItem> fields;
    for (uint32_t i = 0; i < item.size; ++i) {
      fields.push_back(in_.next());
      const PackType type = fields.back().type;
      if (type != PackType::kInteger && type != PackType::kFloat && type != PackType::kString) {
        return type == PackType::kInvalid ? malformed("The message is malformed: a structure ends too early.")
                                          : not_allowed(item.tag);
      }
    }
    switch (item.tag) {
      case 'D':
      case 't': return one_number(item.tag, fields);
      case 'T':
      case 'd': return two_numbers(item.tag, fields);
      case 'I':
      case 'F': return offset_date_time(item.tag == 'I', fields);
      case 'i':
      case 'f': return zoned_date_time(item.tag == 'i', fields);
      case 'E': return duration(fields);
      case 'X':
      case 'Y': return point(item.tag, fields);
      default: return not_allowed(item.tag);
    }
  }

  Result<Value> vector() {
    const PackItem marker = in_.next(), data = in_.next();
    const graph::Vector v{static_cast<graph::CoordinateType>(kCoordinateMarkers.find(marker.text)), data.text};
    if (marker.type != PackType::kBytes || marker.text.size() != 1 || data.type != PackType::kBytes || !v.is_valid())
      return malformed(
          fmt::format("A vector must have 1 to {} finite coordinates of a known type.", graph::kMaxVectorDimensions));
    return Value::vector(v);
  }

  static Error not_allowed(uint8_t tag) {
    if (tag == 'N' || tag == 'R' || tag == 'r' || tag == 'P') {
      return malformed("A node, relationship or path cannot be a parameter: pass its element id or its properties.");
    }
    return malformed(fmt::format("The message holds a structure of unknown kind (tag 0x{:02X}).", tag));
  }

  static bool integers(const std::vector<PackItem>& fields, size_t count) {
    if (fields.size() < count) return false;
    for (size_t i = 0; i < count; ++i) {
      if (fields[i].type != PackType::kInteger) return false;
    }
    return true;
  }

  static bool in_range(int64_t v, int64_t low, int64_t high) { return v >= low && v <= high; }
  static Error bad_temporal() { return malformed("A temporal value is malformed or out of range."); }

  static Result<Value> one_number(uint8_t tag, const std::vector<PackItem>& f) {
    if (f.size() != 1 || !integers(f, 1)) return bad_temporal();
    if (tag == 'D') {
      if (!in_range(f[0].integer, first_day(), last_day())) return bad_temporal();
      return Value::date({f[0].integer});
    }
    if (!in_range(f[0].integer, 0, kNanosPerDay - 1)) return bad_temporal();
    return Value::local_time({f[0].integer});
  }

  static Result<Value> two_numbers(uint8_t tag, const std::vector<PackItem>& f) {
    if (f.size() != 2 || !integers(f, 2)) return bad_temporal();
    if (tag == 'T') {
      if (!in_range(f[0].integer, 0, kNanosPerDay - 1) || !in_range(f[1].integer, -kLongestOffset, kLongestOffset))
        return bad_temporal();
      return Value::time({f[0].integer, static_cast<int32_t>(f[1].integer)});
    }
    if (!valid_moment(f[0].integer, f[1].integer)) return bad_temporal();
    return Value::local_date_time({f[0].integer, static_cast<int32_t>(f[1].integer)});
  }

  // The bounds of the supported year range.
  static int64_t first_day() { return graph::days_from_civil(-graph::kMaxYear, 1, 1); }
  static int64_t last_day() { return graph::days_from_civil(graph::kMaxYear, 12, 31); }
  static bool valid_moment(int64_t local_seconds, int64_t nanos) {
    return in_range(local_seconds, first_day() * kSecondsPerDay, (last_day() + 1) * kSecondsPerDay - 1) &&
           in_range(nanos, 0, kNanosPerSecond - 1);
  }

  // The year range applies to local time, so an instant may lie outside it by as much as its offset.
  static bool valid_in_some_zone(int64_t seconds, int64_t nanos) {
    return valid_moment(seconds < 0 ? seconds + kLongestOffset : seconds - kLongestOffset, nanos);
  }

  static Result<Value> offset_date_time(bool utc, const std::vector<PackItem>& f) {
    if (f.size() != 3 || !integers(f, 3) || !valid_in_some_zone(f[0].integer, f[1].integer) ||
        !in_range(f[2].integer, -kLongestOffset, kLongestOffset)) {
      return bad_temporal();
    }
    const auto offset = static_cast<int32_t>(f[2].integer);
    if (!valid_moment(f[0].integer + (utc ? offset : 0), 0)) return bad_temporal();
    const int64_t seconds = utc ? f[0].integer : f[0].integer - offset;
    return Value::date_time({seconds, static_cast<int32_t>(f[1].integer), offset, ""});
  }

  static Result<Value> zoned_date_time(bool utc, const std::vector<PackItem>& f) {
    if (f.size() != 3 || !integers(f, 2) || f[2].type != PackType::kString ||
        !valid_in_some_zone(f[0].integer, f[1].integer)) {
      return bad_temporal();
    }
    const std::optional<cypher::Zone> zone = cypher::find_zone(f[2].text);
    if (!zone) return unknown_zone(f[2].text);
    const std::optional<int32_t> offset = zone->name.empty() ? zone->offset_seconds
                                          : utc              ? cypher::named_offset_at_instant(zone->name, f[0].integer)
                                                             : cypher::named_offset_at_local(zone->name, f[0].integer);
    if (!offset) return unknown_zone(f[2].text);
    if (!valid_moment(f[0].integer + (utc ? *offset : 0), 0)) return bad_temporal();
    const int64_t seconds = utc ? f[0].integer : f[0].integer - *offset;
    return Value::date_time({seconds, static_cast<int32_t>(f[1].integer), *offset, zone->name});
  }

  static Error unknown_zone(std::string_view id) {
    return malformed(
        fmt::format("A date-time names the time zone '{}', which is not known here: use an offset or a name such as "
                    "Europe/Stockholm.",
                    env::printable(id, 100)));
  }

  // Whole seconds among the nanoseconds are carried over, and the rest counts forwards.
  static Result<Value> duration(const std::vector<PackItem>& f) {
    if (f.size() != 4 || !integers(f, 4)) return bad_temporal();
    const int64_t rest = f[3].integer % kNanosPerSecond;
    int64_t seconds = 0;
    if (__builtin_add_overflow(f[2].integer, graph::floor_div(f[3].integer, kNanosPerSecond), &seconds))
      return bad_temporal();
    const auto nanos = static_cast<int32_t>(rest < 0 ? rest + kNanosPerSecond : rest);
    return Value::duration({f[0].integer, f[1].integer, seconds, nanos});
  }

  static Result<Value> point(uint8_t tag, const std::vector<PackItem>& f) {
    const size_t dimensions = tag == 'X' ? 2 : 3;
    if (f.size() != dimensions + 1 || f[0].type != PackType::kInteger) return malformed("A point is malformed.");
    double coordinates[3] = {0, 0, 0};
    for (size_t i = 0; i < dimensions; ++i) {
      if (f[i + 1].type != PackType::kFloat) return malformed("A point's coordinate is not a float.");
      coordinates[i] = f[i + 1].floating;
    }
    const int64_t srid = f[0].integer;
    const bool known = dimensions == 2 ? srid == 7203 || srid == 4326 : srid == 9157 || srid == 4979;
    if (!known) return malformed(fmt::format("A point's spatial reference {} is not known.", srid));
    return Value::point({static_cast<uint32_t>(srid), coordinates[0], coordinates[1], coordinates[2]});
  }

  PackReader& in_;
  DecodeLimits& limits_;
};

}  // namespace

void encode_value(const Value& value, const ValueFormat& format, graph::EntityReader* entities, PackWriter* out,
                  const graph::MadeEntities* made) {
  Encoder(format, entities, made, out).write(value);
}

Result<Value> decode_value(PackReader* in, DecodeLimits* limits) { return Decoder(in, limits).read(); }

}  // namespace graft::server
