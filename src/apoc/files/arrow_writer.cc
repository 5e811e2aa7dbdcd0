#include "apoc/files/arrow_writer.h"

#include <flatbuffers/flatbuffers.h>

#include <bit>

#include "base/codec.h"

namespace graft::cypher::apoc {
namespace {

constexpr std::string_view kArrowMagic = "ARROW1";
constexpr int16_t kArrowVersion5 = 4, kArrowDoublePrecision = 2;
constexpr uint8_t kArrowSchemaMessage = 1, kArrowBatchMessage = 3;

void pad_to_eight(std::string* bytes) { bytes->resize((bytes->size() + 7) / 8 * 8); }

class ArrowMetadata {
 public:
  using Offset = flatbuffers::Offset<void>;

  // Takes the table's members in the order of their declaration in the .fbs file. Offset() omits a member.
  template <class... Members>
  Offset table(Members... members) {
    const flatbuffers::uoffset_t start = builder_.StartTable();
    [[maybe_unused]] flatbuffers::voffset_t index = 0;
    (add(flatbuffers::FieldIndexToOffset(index++), members), ...);
    return {builder_.EndTable(start)};
  }

  template <class Struct>
  Offset structs(const std::vector<Struct>& items) {
    const Struct none{};  // FlatBuffers must not get a null pointer
    return builder_.CreateVectorOfStructs(items.empty() ? &none : items.data(), items.size()).Union();
  }

  Offset schema(const std::vector<ArrowField>& all) { return table(/*endianness*/ Offset(), fields(all)); }

  std::string_view finish(Offset root) {
    builder_.Finish(root);
    return {reinterpret_cast<const char*>(builder_.GetBufferPointer()), builder_.GetSize()};
  }

 private:
  void add(flatbuffers::voffset_t at, Offset member) { builder_.AddOffset(at, member); }
  template <class Number>
  void add(flatbuffers::voffset_t at, Number member) {
    builder_.AddElement<Number>(at, member, 0);
  }

  Offset timestamp(const ArrowField& field) {
    constexpr int16_t kMicrosecond = 2, kNanosecond = 3;
    const Offset zone = field.in_utc ? builder_.CreateString("UTC").Union() : Offset();
    return table(field.in_nanoseconds ? kNanosecond : kMicrosecond, zone);
  }

  Offset fields(const std::vector<ArrowField>& all) {
    constexpr uint8_t kSigned = 1, kNullable = 1;
    std::vector<Offset> tables;
    for (const ArrowField& field : all) {
      const Offset name = builder_.CreateString(field.name).Union();
      const Offset children = field.type == ArrowType::kList ? fields({field.item_field()}) : fields({});
      const Offset type = field.type == ArrowType::kInt64       ? table(int32_t{64}, kSigned)
                          : field.type == ArrowType::kDouble    ? table(kArrowDoublePrecision)
                          : field.type == ArrowType::kTimestamp ? timestamp(field)
                                                                : table();
      tables.push_back(
          table(name, kNullable, static_cast<uint8_t>(field.type), type, /*dictionary*/ Offset(), children));
    }
    return builder_.CreateVector(tables).Union();
  }

  flatbuffers::FlatBufferBuilder builder_;
};

// The data of one record batch.
struct ArrowBody {
  struct Node {
    uint64_t length, nulls;
  };
  struct Buffer {
    uint64_t offset, length;
  };

  void add_column(const ArrowField& field, const List& values) {
    nodes.push_back({values.size(), static_cast<uint64_t>(std::ranges::count_if(values, &Value::is_null))});
    add_bitmap(values, [](const Value&) { return true; });
    if (field.type == ArrowType::kBool) return add_bitmap(values, [](const Value& v) { return v.as_boolean(); });
    if (field.type == ArrowType::kUtf8 || field.type == ArrowType::kList) return add_variable_sizes(field, values);
    std::string words;
    for (ByteWriter out(&words); const Value& v : values) {
      if (v.is_null()) out.u64(0);
      else
        out.u64(field.type == ArrowType::kDouble ? std::bit_cast<uint64_t>(v.as_float())
                                                 : std::bit_cast<uint64_t>(v.as_integer()));
    }
    add_buffer(words);
  }

  void add_variable_sizes(const ArrowField& field, const List& values) {
    std::string offsets(sizeof(uint32_t), '\0'), text;
    List items;
    for (const Value& value : values) {
      if (value.type() == ValueType::kString) append(context, value.as_string(), &text);
      else
        for (const Value& item : items_of(value)) push(context, item, &items);
      const size_t end = text.size() + items.size();
      if (end > INT32_MAX) throw_error(ErrorCode::kArgument, "A column of one batch exceeds 2 GB: lower batchSize");
      ByteWriter(&offsets).u32(static_cast<uint32_t>(end));
    }
    add_buffer(offsets);
    if (field.type == ArrowType::kList) add_column(field.item_field(), items);
    else add_buffer(text);
  }

  void add_bitmap(const List& values, bool (*is_set)(const Value&)) {
    std::string bits((values.size() + 7) / 8, '\0');
    for (size_t i = 0; i < values.size(); ++i)
      if (!values[i].is_null() && is_set(values[i])) bits[i / 8] = static_cast<char>(bits[i / 8] | 1 << i % 8);
    add_buffer(bits);
  }

  void add_buffer(std::string_view buffer) {
    buffers.push_back({bytes.size(), buffer.size()});
    append(context, buffer, &bytes);
    pad_to_eight(&bytes);
  }

  QueryContext& context;
  std::vector<Node> nodes{};
  std::vector<Buffer> buffers{};
  std::string bytes{};
};

}  // namespace

ArrowWriter::ArrowWriter(QueryContext& context, std::vector<ArrowField> fields, Format format)
    : context_(context), fields_(std::move(fields)), format_(format), out_(format == Format::kFile ? kArrowMagic : "") {
  size_t schema_bytes = 0;
  for (const ArrowField& field : fields_) schema_bytes += field.name.size() + 256;  // more than a field's metadata
  // A flatbuffer cannot exceed 2 GB, and the library does not check that.
  if (schema_bytes > size_t{1} << 28)
    throw_error(ErrorCode::kArgument, "Too many columns for Arrow: export fewer properties");
  pad_to_eight(&out_);
  ArrowMetadata metadata;
  write_message(metadata.finish(metadata.table(kArrowVersion5, kArrowSchemaMessage, metadata.schema(fields_))), "");
}

void ArrowWriter::write_batch(const std::vector<List>& columns, size_t rows) {
  ArrowBody body{context_};
  for (size_t i = 0; i < fields_.size(); ++i) body.add_column(fields_[i], columns[i]);
  ArrowMetadata metadata;
  const auto nodes = metadata.structs(body.nodes), buffers = metadata.structs(body.buffers);
  const auto message =
      metadata.table(kArrowVersion5, kArrowBatchMessage, metadata.table(rows, nodes, buffers), body.bytes.size());
  batches_.push_back(write_message(metadata.finish(message), body.bytes));
}

void ArrowWriter::finish() {
  write_message("", "");  // marks the end of the stream
  if (format_ == Format::kStream) return;
  ArrowMetadata metadata;
  const auto schema = metadata.schema(fields_), dictionaries = metadata.structs<Block>({}),
             batches = metadata.structs(batches_);
  const std::string_view footer = metadata.finish(metadata.table(kArrowVersion5, schema, dictionaries, batches));
  out_ += footer;
  ByteWriter(&out_).u32(static_cast<uint32_t>(footer.size()));
  out_ += kArrowMagic;
}

std::string ArrowWriter::take_bytes() {
  taken_bytes_ += out_.size();
  return std::exchange(out_, {});
}

ArrowWriter::Block ArrowWriter::write_message(std::string_view metadata, std::string_view body) {
  std::string padded(metadata);
  pad_to_eight(&padded);
  const Block block{taken_bytes_ + out_.size(), 2 * sizeof(uint32_t) + padded.size(), body.size()};
  ByteWriter(&out_).u32(UINT32_MAX);  // the continuation marker
  ByteWriter(&out_).u32(static_cast<uint32_t>(padded.size()));
  out_ += padded;
  append(context_, body, &out_);
  return block;
}

}  // namespace graft::cypher::apoc
