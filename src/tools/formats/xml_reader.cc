#include "tools/formats/xml_reader.h"

#include <expat.h>
#include <unicode/ucnv.h>

#include <memory>

#include "env/input/input_file.h"
#include "tables/bad_input.h"

namespace graft::tools {
namespace {

// Older versions of Expat scan an unfinished tag again for each piece, so pieces are large.
constexpr size_t kXmlPieceBytes = 1 << 20;

std::string_view without_xml_prefix(std::string_view name) { return name.substr(name.rfind(':') + 1); }

// Expat knows only UTF-8, UTF-16 and ISO 8859-1. ICU supplies the other encodings that have one byte for a character.
int describe_xml_encoding(void*, const char* name, XML_Encoding* encoding) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::LocalUConverterPointer converter(ucnv_open(name, &error));
  if (U_FAILURE(error) || ucnv_getMaxCharSize(converter.getAlias()) != 1) return XML_STATUS_ERROR;
  ucnv_setToUCallBack(converter.getAlias(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &error);
  *encoding = {};
  for (int code = 0; code < 256; ++code) {
    const auto byte = static_cast<char>(code);
    UChar character = 0;
    error = U_ZERO_ERROR;
    ucnv_toUChars(converter.getAlias(), &character, 1, &byte, 1, &error);
    encoding->map[code] = U_FAILURE(error) ? -1 : character;
  }
  return XML_STATUS_OK;
}

class XmlStream {
 public:
  XmlStream(const std::string& path, XmlHandler& handler) : path_(path), handler_(handler) {
    GRAFT_CHECK(parser_ != nullptr);
    XML_SetUserData(parser_.get(), this);
    XML_SetUnknownEncodingHandler(parser_.get(), describe_xml_encoding, nullptr);
    XML_SetElementHandler(parser_.get(), on_begin, on_end);
    XML_SetCharacterDataHandler(parser_.get(), on_text);
    XML_SetEntityDeclHandler(parser_.get(), [](void* self, const char*, int, const char*, int, const char*, const char*,
                                               const char*, const char*) { of(self).refuse_entity(); });
    XML_SetSkippedEntityHandler(parser_.get(), [](void* self, const char*, int) { of(self).refuse_entity(); });
  }

  void ignore_declared_encoding() { XML_SetEncoding(parser_.get(), "UTF-8"); }

  Status parse(std::string_view piece, bool last) {
    unreported_bytes_ += piece.size();
    const XML_Status parsed = XML_Parse(parser_.get(), piece.data(), static_cast<int>(piece.size()), last ? 1 : 0);
    GRAFT_TRY(status_);
    if (parsed != XML_STATUS_OK) {
      const XML_Error code = XML_GetErrorCode(parser_.get());
      if (code == XML_ERROR_UNKNOWN_ENCODING)
        return problem("its declared encoding needs --encoding, with the same name");
      const bool cut = last && (code == XML_ERROR_NO_ELEMENTS || code == XML_ERROR_UNCLOSED_TOKEN);
      return problem(cut ? "the XML is cut off" : fmt::format("not valid XML: {}", XML_ErrorString(code)));
    }
    if (unreported_bytes_ <= kLongestXmlPartBytes) return {};
    return problem(fmt::format("a tag or comment is longer than {} MiB", kLongestXmlPartBytes >> 20));
  }

 private:
  static XmlStream& of(void* self) { return *static_cast<XmlStream*>(self); }
  static void on_begin(void* self, const char* name, const char** attributes) {
    XmlStream& stream = of(self);
    stream.report([&]() -> Status {
      if (++stream.depth_ > kDeepestXml)
        return stream.problem(fmt::format("the XML is nested more than {} levels deep", kDeepestXml));
      return stream.handler_.begin({without_xml_prefix(name), stream.line(), attributes});
    });
  }
  static void on_end(void* self, const char* name) {
    --of(self).depth_;
    of(self).report([&] { return of(self).handler_.end(without_xml_prefix(name)); });
  }
  static void on_text(void* self, const char* text, int bytes) {
    of(self).report([&] { return of(self).handler_.text({text, static_cast<size_t>(bytes)}); });
  }
  void refuse_entity() {
    report([&]() -> Status { return problem("the XML has entities of its own, which are not read: write them out"); });
  }

  // Expat may call once more after it has been stopped.
  template <class Event>
  void report(const Event& event) {
    if (!status_.ok()) return;
    unreported_bytes_ = 0;
    status_ = event();
    if (!status_.ok()) XML_StopParser(parser_.get(), XML_FALSE);
  }
  uint64_t line() const { return XML_GetCurrentLineNumber(parser_.get()); }
  Error problem(std::string_view what) const { return bad_input("{}:{}: {}", path_, line(), what); }

  const std::string& path_;
  XmlHandler& handler_;
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser_{XML_ParserCreate(nullptr), XML_ParserFree};
  size_t depth_ = 0, unreported_bytes_ = 0;
  Status status_;
};

}  // namespace

std::optional<std::string> XmlElement::attribute(std::string_view key) const {
  for (const char** pair = attributes; *pair != nullptr; pair += 2)
    if (pair[0] == key) return pair[1];
  return std::nullopt;
}

Status read_xml(env::FileSystem& files, const std::string& path, const std::string& encoding, XmlHandler& handler) {
  GRAFT_TRY_ASSIGN(const auto file, env::InputFile::open(files, path));
  XmlStream stream(path, handler);
  std::string piece;
  if (!encoding.empty()) {
    stream.ignore_declared_encoding();
    GRAFT_TRY(file->read_start_of_text(kXmlPieceBytes, &piece, encoding));
  }
  for (bool more = true; more; piece.clear()) {
    GRAFT_TRY_ASSIGN(more, file->read(kXmlPieceBytes, &piece));
    GRAFT_TRY(stream.parse(piece, !more));
  }
  return {};
}

}  // namespace graft::tools
