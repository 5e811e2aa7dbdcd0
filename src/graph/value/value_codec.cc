#include "base/codec.h"
#include "graph/value/made_entities.h"
#include "graph/value/number_array.h"
#include "graph/value/value.h"
#include "graph/value/vector.h"

namespace graft::graph {

namespace {

constexpr size_t kEncodedFloatBytes = 1 + sizeof(double);
constexpr char kFloatTag = static_cast<char>(ValueType::kFloat);

class ValueWriter : public ByteWriter {
 public:
  explicit ValueWriter(std::string* out) : ByteWriter(out), buffer_(*out) {}
  // Appends bytes for the caller to fill.
  char* extend(size_t bytes) {
    buffer_.resize(buffer_.size() + bytes);
    return buffer_.data() + buffer_.size() - bytes;
  }

 private:
  std::string& buffer_;
};

void put(const Value& v, ValueWriter& w);

// A packed list gets the same bytes as any other.
void put_list(const Value& list, ValueWriter& w) {
  w.varint(list.list_size());
  const NumberArray floats = list.packed_floats();
  if (floats.empty()) {
    for (const Value& item : list.items()) put(item, w);
    return;
  }
  floats.for_each([out = w.extend(floats.size * kEncodedFloatBytes)](size_t i, double number) {
    out[i * kEncodedFloatBytes] = kFloatTag;
    std::memcpy(out + i * kEncodedFloatBytes + 1, &number, sizeof(number));
  });
}

void put_path(const Path& path, ValueWriter& w) {
  w.varint(path.relationships.size());
  for (size_t i = 0; i < path.nodes.size(); ++i) {
    w.varint(path.nodes[i]);
    if (i < path.relationships.size()) w.varint(path.relationships[i]);
  }
}

void put_map(const Map& map, ValueWriter& w) {
  w.varint(map.size());
  for (const auto& [key, value] : map) {
    w.bytes(key);
    put(value, w);
  }
}

void put_date_time(const DateTime& t, ValueWriter& w) {
  w.zigzag(t.seconds);
  w.zigzag(t.nanos);
  w.zigzag(t.offset_seconds);
  w.bytes(t.zone);
}

void put_duration(const Duration& d, ValueWriter& w) {
  w.zigzag(d.months);
  w.zigzag(d.days);
  w.zigzag(d.seconds);
  w.zigzag(d.nanos);
}

void put_point(const Point& p, ValueWriter& w) {
  w.varint(p.srid);
  w.f64(p.x);
  w.f64(p.y);
  w.f64(p.z);
}

void put_content(const Value& v, ValueWriter& w) {
  switch (v.type()) {
    case ValueType::kNull: return;
    case ValueType::kBoolean: return w.u8(v.as_boolean() ? 1 : 0);
    case ValueType::kInteger: return w.zigzag(v.as_integer());
    case ValueType::kFloat: return w.f64(v.as_float());
    case ValueType::kString: return w.bytes(v.as_string());
    case ValueType::kBytes: return w.bytes(v.as_bytes());
    case ValueType::kList: return put_list(v, w);
    case ValueType::kMap: return put_map(v.as_map(), w);
    case ValueType::kNode: return w.varint(entity_id(v));
    case ValueType::kRelationship: return w.varint(entity_id(v));
    case ValueType::kPath: return put_path(v.as_path(), w);
    case ValueType::kDate: return w.zigzag(v.as_date().days);
    case ValueType::kLocalTime: return w.zigzag(v.as_local_time().nanos);
    case ValueType::kTime: w.zigzag(v.as_time().nanos); return w.zigzag(v.as_time().offset_seconds);
    case ValueType::kLocalDateTime:
      w.zigzag(v.as_local_date_time().seconds);
      return w.zigzag(v.as_local_date_time().nanos);
    case ValueType::kDateTime: return put_date_time(v.as_date_time(), w);
    case ValueType::kDuration: return put_duration(v.as_duration(), w);
    case ValueType::kPoint: return put_point(v.as_point(), w);
    case ValueType::kVector: w.u8(static_cast<uint8_t>(v.as_vector().type)); return w.bytes(v.as_vector().bytes);
    case ValueType::kUuid: return w.bytes(v.as_uuid());
  }
}

void put(const Value& v, ValueWriter& w) {
  w.u8(static_cast<uint8_t>(v.type()));
  put_content(v, w);
}

// Reads one value; r.ok() turns false on anything that encode_value cannot have written.
class Decoder {
 public:
  explicit Decoder(std::string_view in) : r_(in) {}
  bool ok() const { return r_.ok(); }
  size_t remaining() const { return r_.remaining(); }

  Value value(uint32_t depth) {
    auto type = static_cast<ValueType>(r_.u8());
    switch (type) {
      case ValueType::kNull: return {};
      case ValueType::kBoolean: return Value::boolean(ranged(r_.u8(), 0, 1) != 0);
      case ValueType::kInteger: return Value::integer(r_.zigzag());
      case ValueType::kFloat: return Value::floating(r_.f64());
      case ValueType::kString: return Value::string(r_.bytes());
      case ValueType::kBytes: return Value::bytes(r_.bytes());
      case ValueType::kList: return list(depth + 1);
      case ValueType::kMap: return map(depth + 1);
      case ValueType::kNode: return Value::node(r_.varint());
      case ValueType::kRelationship: return Value::relationship(r_.varint());
      case ValueType::kPath: return path();
      case ValueType::kDate: return Value::date({r_.zigzag()});
      case ValueType::kLocalTime: return Value::local_time({ranged(r_.zigzag(), 0, kNanosPerDay - 1)});
      case ValueType::kTime: return time();
      case ValueType::kLocalDateTime: return local_date_time();
      case ValueType::kDateTime: return date_time();
      case ValueType::kDuration: return duration();
      case ValueType::kPoint: return point();
      case ValueType::kVector: return vector();
      case ValueType::kUuid: return uuid();
    }
    r_.fail();
    return {};
  }

 private:
  static constexpr int64_t kNanosPerDay = 86'400'000'000'000;
  static constexpr int64_t kMaxNanos = 999'999'999;

  int64_t ranged(int64_t v, int64_t low, int64_t high) {
    if (v < low || v > high) r_.fail();
    return v;
  }
  int32_t offset() { return static_cast<int32_t>(ranged(r_.zigzag(), -86'400, 86'400)); }
  int32_t nanos() { return static_cast<int32_t>(ranged(r_.zigzag(), 0, kMaxNanos)); }

  // The number of items that follow: each takes at least a byte, so a larger count than bytes left is malformed.
  size_t count(uint32_t depth) {
    uint64_t n = r_.varint();
    if (n > r_.remaining() || depth > kMaxValueDepth) r_.fail();
    return r_.ok() ? n : 0;
  }
  bool are_floats_next(size_t n) const {
    const std::string_view bytes = ByteReader(r_).raw(n * kEncodedFloatBytes);
    size_t at = 0;
    while (at < bytes.size() && bytes[at] == kFloatTag) at += kEncodedFloatBytes;
    return !bytes.empty() && at == bytes.size();
  }
  Value floats(size_t n) {
    return make_packed_list<double>(n, [bytes = r_.raw(n * kEncodedFloatBytes)](size_t i) {
      double number = 0;
      std::memcpy(&number, bytes.data() + i * kEncodedFloatBytes + 1, sizeof(number));
      return number;
    });
  }
  Value list(uint32_t depth) {
    size_t n = count(depth);
    if (are_floats_next(n)) return floats(n);
    List items;
    items.reserve(n);
    for (size_t i = 0; i < n && r_.ok(); ++i) items.push_back(value(depth));
    return Value::list(std::move(items));
  }
  Value map(uint32_t depth) {
    Map entries;
    size_t n = count(depth);
    for (size_t i = 0; i < n && r_.ok(); ++i) {
      std::string key(r_.bytes());
      entries.emplace_back(std::move(key), value(depth));
    }
    return Value::map(std::move(entries));
  }
  Value path() {
    Path p;
    size_t n = count(0);
    for (size_t i = 0; i < n && r_.ok(); ++i) {
      p.nodes.push_back(r_.varint());
      p.relationships.push_back(r_.varint());
    }
    p.nodes.push_back(r_.varint());
    return Value::path(std::move(p));
  }
  Value time() {
    int64_t n = ranged(r_.zigzag(), 0, kNanosPerDay - 1);
    return Value::time({n, offset()});
  }
  Value local_date_time() {
    int64_t seconds = r_.zigzag();
    return Value::local_date_time({seconds, nanos()});
  }
  Value date_time() {
    DateTime t;
    t.seconds = r_.zigzag();
    t.nanos = nanos();
    t.offset_seconds = offset();
    t.zone = std::string(r_.bytes());
    return Value::date_time(std::move(t));
  }
  Value duration() {
    Duration d;
    d.months = r_.zigzag();
    d.days = r_.zigzag();
    d.seconds = r_.zigzag();
    d.nanos = nanos();
    return Value::duration(d);
  }
  Value point() {
    Point p;
    p.srid = static_cast<uint32_t>(ranged(static_cast<int64_t>(r_.varint()), 0, 0xFFFFFFFF));
    p.x = r_.f64();
    p.y = r_.f64();
    p.z = r_.f64();
    return Value::point(p);
  }
  Value vector() {
    const Vector v{static_cast<CoordinateType>(r_.u8()), r_.bytes()};
    if (!v.is_valid()) r_.fail();
    return r_.ok() ? Value::vector(v) : Value();
  }
  Value uuid() {
    const std::string_view bytes = r_.bytes();
    if (bytes.size() != kUuidBytes) r_.fail();
    return r_.ok() ? Value::uuid(bytes) : Value();
  }

  ByteReader r_;
};

}  // namespace

void encode_value(const Value& v, std::string* out) {
  ValueWriter w(out);
  put(v, w);
}

bool decode_value(std::string_view* in, Value* out) {
  Decoder decoder(*in);
  Value v = decoder.value(0);
  if (!decoder.ok()) return false;
  in->remove_prefix(in->size() - decoder.remaining());
  *out = std::move(v);
  return true;
}

}  // namespace graft::graph
