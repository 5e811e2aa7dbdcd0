#pragma once

#include <atomic>
#include <bit>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "graph/value/ids.h"

namespace graft::graph {

class Value;
struct NumberArray;                   // number_array.h
struct Vector;                        // vector.h
enum class CoordinateType : uint8_t;  // vector.h
using List = std::vector<Value>;
// Keys in insertion order; keys are unique. Small maps dominate: lookup is linear up to 16 entries.
using Map = std::vector<std::pair<std::string, Value>>;

enum class ValueType : uint8_t {
  kNull,
  kBoolean,
  kInteger,
  kFloat,
  kString,
  kBytes,
  kList,
  kMap,
  kNode,
  kRelationship,
  kPath,
  kDate,
  kLocalTime,
  kTime,
  kLocalDateTime,
  kDateTime,
  kDuration,
  kPoint,
  kVector,
  kUuid,
};

struct Date {
  int64_t days;
  bool operator==(const Date&) const = default;
};  // since 1970-01-01
struct LocalTime {
  int64_t nanos;
  bool operator==(const LocalTime&) const = default;
};  // since midnight
struct Time {
  int64_t nanos;
  int32_t offset_seconds;
  bool operator==(const Time&) const = default;
};  // local nanos
struct LocalDateTime {
  int64_t seconds;
  int32_t nanos;
  bool operator==(const LocalDateTime&) const = default;
};  // local epoch
struct DateTime {   // an instant with the zone it is shown in
  int64_t seconds;  // UTC since 1970
  int32_t nanos;
  int32_t offset_seconds;
  std::string zone;  // IANA name, or empty when only the offset is known
  bool operator==(const DateTime&) const = default;
};
struct Duration {
  int64_t months, days, seconds;
  int32_t nanos;
  bool operator==(const Duration&) const = default;
};
struct Point {
  uint32_t srid;
  double x, y, z;
};  // srid 7203, 4326 (2 dimensions), 9157, 4979 (3)

struct Path {
  std::vector<NodeId> nodes;                  // one more than relationships
  std::vector<RelationshipId> relationships;  // in traversal order; a relationship may be traversed backwards
};

// The integers first, first + step, ...: all of them fit in 64 bits.
struct IntegerRange {
  int64_t first = 0, step = 1;
  uint64_t count = 0;
  int64_t at(uint64_t i) const {
    return static_cast<int64_t>(static_cast<uint64_t>(first) + i * static_cast<uint64_t>(step));
  }
};

inline constexpr size_t kUuidBytes = 16;
inline constexpr uint32_t kMaxValueDepth = 1000;

// A Cypher value: 16 bytes, cheap to copy (heap parts are shared and immutable, with atomic reference counts). Node,
// relationship and path values hold ids only: labels and properties are read from the current version.
class Value {  // many methods: a constructor and an accessor for each type
 public:
  Value() = default;  // null
  Value(const Value& o) : type_(o.type_), bits_(o.bits_) {
    if (on_heap()) retain();
  }
  Value(Value&& o) noexcept : type_(o.type_), bits_(o.bits_) {
    o.type_ = ValueType::kNull;
    o.bits_ = 0;
  }
  Value& operator=(const Value& o);
  Value& operator=(Value&& o) noexcept {
    std::swap(type_, o.type_);
    std::swap(bits_, o.bits_);
    return *this;
  }
  ~Value() {
    if (on_heap()) release();
  }

  static Value boolean(bool b) { return Value(ValueType::kBoolean, b); }
  static Value integer(int64_t i) { return Value(ValueType::kInteger, static_cast<uint64_t>(i)); }
  static Value floating(double d) { return Value(ValueType::kFloat, std::bit_cast<uint64_t>(d)); }
  static Value string(std::string_view s);
  static Value bytes(std::string_view b);
  static Value list(List l);
  // A list whose items are not built until items() or as_list() asks for them, or it is put into a list or map. That
  // may throw (base/work_meter.h), so call items() before the value leaves its statement.
  static Value range(const IntegerRange& r);
  // A packed list: `size` floats side by side, which the caller writes to *numbers. See number_array.h. A packed list
  // behaves like any other, but items() and as_list() first have to make a Value of each number.
  static Value packed(size_t size, CoordinateType type, char** numbers);
  static Value map(Map m);
  static Value node(NodeId id) { return Value(ValueType::kNode, id); }
  static Value relationship(RelationshipId id) { return Value(ValueType::kRelationship, id); }
  static Value path(Path p);
  static Value date(Date d) { return Value(ValueType::kDate, static_cast<uint64_t>(d.days)); }
  static Value local_time(LocalTime t) { return Value(ValueType::kLocalTime, static_cast<uint64_t>(t.nanos)); }
  static Value time(Time t);
  static Value local_date_time(LocalDateTime t);
  static Value date_time(DateTime t);
  static Value duration(Duration d);
  static Value point(Point p);
  static Value vector(const Vector& v);       // a valid one
  static Value uuid(std::string_view bytes);  // kUuidBytes

  ValueType type() const { return type_; }
  bool is_null() const { return type_ == ValueType::kNull; }
  bool is_number() const { return type_ == ValueType::kInteger || type_ == ValueType::kFloat; }

  // Check type() first; a wrong type is a CHECK.
  bool as_boolean() const { return bits_of(ValueType::kBoolean) != 0; }
  int64_t as_integer() const { return static_cast<int64_t>(bits_of(ValueType::kInteger)); }
  double as_float() const { return std::bit_cast<double>(bits_of(ValueType::kFloat)); }
  double as_number() const { return type_ == ValueType::kInteger ? static_cast<double>(as_integer()) : as_float(); }
  std::string_view as_string() const;
  std::string_view as_bytes() const;
  const List& as_list() const;  // the first call copies the items of a slice: prefer items()
  const Map& as_map() const;
  // These two also CHECK that the entity is not from another graph. For any entity, see entity_id() in made_entities.h.
  NodeId as_node() const;
  RelationshipId as_relationship() const;
  const Path& as_path() const;
  Date as_date() const;
  LocalTime as_local_time() const;
  Time as_time() const;
  LocalDateTime as_local_date_time() const;
  DateTime as_date_time() const;
  Duration as_duration() const;
  Point as_point() const;
  Vector as_vector() const;
  std::string_view as_uuid() const;

  // A value that is not on the heap is its type and 64 bits.
  bool fits_word() const { return !on_heap(); }
  uint64_t word() const { return bits_; }
  static Value from_word(ValueType type, uint64_t word) { return Value(type, word); }

  // Of a list. All but items() take constant time, also for a range.
  std::span<const Value> items() const;
  size_t list_size() const;
  Value list_item(size_t i) const;
  Value slice(size_t begin, size_t end) const;  // begin <= end <= list_size(); a long one shares the list's items
  const IntegerRange* as_range() const;         // null: the list was not made as a range

  // Of any value. A list of floats need not be packed.
  bool is_packed() const;
  NumberArray packed_floats() const;  // empty unless is_packed()

  // The same for all copies of a value that is on the heap; null for other values.
  const void* address() const { return on_heap() ? reinterpret_cast<const void*>(bits_) : nullptr; }

  const Value* find(std::string_view key) const;  // map entry or null

  // Changes the value in place if it has no other owner; otherwise returns false and does nothing. The argument must
  // not be part of the value. A new element may make a list deeper than kMaxValueDepth: the caller has to check.
  bool append(std::string_view text);             // to a string
  bool append(const Value* items, size_t count);  // to a list
  // The map entry, or null. If the map is not shared, the entry is moved out and becomes null there.
  Value take(std::string_view key);

  // Nesting of lists and maps: 0 for anything else, 1 for [1], 2 for [[1]]. Functions here recurse this deep, so code
  // that builds values from outside input (a query, a client) must refuse more than kMaxValueDepth. O(1).
  uint32_t depth() const;
  // Approximate memory beyond the value's own 16 bytes, with all levels of lists and maps. Shared parts, and the items
  // of a range or a packed list, count fully. Takes constant time.
  size_t heap_bytes() const;

 private:
  friend uint64_t hash_equivalent(const Value& v);
  struct Heap;
  struct ListView;
  template <class T>
  struct HeapOf;
  Value(ValueType t, uint64_t bits) : type_(t), bits_(bits) {}
  struct TextHeap;
  static constexpr uint32_t kHeapTypes =  // a bit per ValueType
      1u << static_cast<int>(ValueType::kString) | 1u << static_cast<int>(ValueType::kBytes) |
      1u << static_cast<int>(ValueType::kList) | 1u << static_cast<int>(ValueType::kMap) |
      1u << static_cast<int>(ValueType::kPath) | 1u << static_cast<int>(ValueType::kTime) |
      1u << static_cast<int>(ValueType::kLocalDateTime) | 1u << static_cast<int>(ValueType::kDateTime) |
      1u << static_cast<int>(ValueType::kDuration) | 1u << static_cast<int>(ValueType::kPoint) |
      1u << static_cast<int>(ValueType::kVector) | 1u << static_cast<int>(ValueType::kUuid);
  bool alone() const;  // on the heap, with no other owner
  // A pointer is even. Most date-times are odd words instead (date_time_word.h).
  bool on_heap() const { return ((kHeapTypes >> static_cast<int>(type_)) & ~bits_ & 1) != 0; }
  static Value text(ValueType t, std::string_view s);
  std::string_view text() const;
  uint64_t bits_of(ValueType t) const {
    GRAFT_CHECK(type_ == t);
    return bits_;
  }
  void retain() const;
  void release();
  Heap* header() const { return reinterpret_cast<Heap*>(bits_); }
  ListView* list_view() const;  // null: the list holds its own items
  bool take_over_items();
  template <class T>
  static Value make(ValueType t, T v);
  template <class T>
  const T& heap(ValueType t) const;

  ValueType type_ = ValueType::kNull;
  uint64_t bits_ = 0;  // the value itself, a double's bits, or Heap*
};

// Bit-for-bit sameness of type and content (1 and 1.0 differ; NaN equals NaN). For storage and tests.
bool identical(const Value& a, const Value& b);

// Cypher's equivalence (DISTINCT, grouping, set membership in keys): null equals null, NaN equals NaN, 1 equals 1.0.
bool equivalent(const Value& a, const Value& b);
uint64_t hash_equivalent(const Value& v);  // computed once for a value on the heap

// Cypher's global sort order over all types (orderability); null last, ascending. -1, 0, 1.
int compare_order(const Value& a, const Value& b);

// Cypher's `=`: 1 true, 0 false, -1 null (unknown).
int compare_equal(const Value& a, const Value& b);

enum class Comparison : int8_t { kLess = -1, kEqual = 0, kGreater = 1, kUnordered = 2 /* NaN: all false */, kNull = 3 };
// Cypher's `<`, `<=`, `>` and `>=` (comparability).
Comparison compare(const Value& a, const Value& b);

// Self-describing binary form, the same on every machine: for change sets, long values and spill files. Decoding is
// safe on any input.
void encode_value(const Value& v, std::string* out);
bool decode_value(std::string_view* in, Value* out);  // false: malformed

// Order-preserving byte keys for indexes: compare_order(a, b) < 0  <=>  key(a) < key(b) for storable values.
void encode_index_key(const Value& v, std::string* out);
// The common prefix of the index keys of exactly those strings that start with `prefix`.
void encode_index_string_prefix(std::string_view prefix, std::string* out);

// In Cypher syntax ('text', [1, 2], {a: 1}, 2020-01-01): for messages, EXPLAIN and the shell. Entities print as (id),
// [id].
std::string to_text(const Value& v);
// The UUID that to_text writes as `text`, in either case; null if there is none.
Value parse_uuid(std::string_view text);
std::string_view type_name(ValueType t);  // "Integer", "String", ...; for error messages

}  // namespace graft::graph
