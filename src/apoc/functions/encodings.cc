// APOC's functions for Base64, URLs, character sets, digests and UUIDs.
#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <unicode/ucnv.h>

#include <memory>

#include "apoc/functions/helpers.h"
#include "base/utf8.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/unicode.h"
#include "cypher/regex/regex_search.h"
#include "env/percent_encoding.h"

namespace graft::cypher::apoc {
namespace {

// Bytes that are not UTF-8 become U+FFFD.
Value decoded_text(QueryContext& context, std::string_view bytes) {
  std::string out;
  context.room_for(2 * bytes.size());
  for (size_t at = 0; at < bytes.size();) {
    context.tick();
    const std::string_view next = bytes.substr(at, U8_MAX_LENGTH);
    const auto* units = reinterpret_cast<const uint8_t*>(next.data());
    int32_t used = 0;
    UChar32 c = 0;
    U8_NEXT_OR_FFFD(units, used, static_cast<int32_t>(next.size()), c);  // NOLINT(bugprone-*): ICU's macro
    append_utf8(static_cast<uint32_t>(c), &out);
    at += static_cast<size_t>(used);
  }
  return Value::string(out);
}

template <bool for_url>
Value base64_encode(QueryContext& context, Arguments args) {
  context.room_for(4 * args[0].as_string().size());
  std::string out = absl::Base64Escape(std::string(args[0].as_string()));
  if (for_url)
    for (char& c : out) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return Value::string(out);
}

template <bool for_url>
std::string base64_bytes(QueryContext& context, std::string_view text) {
  context.room_for(2 * text.size());
  std::string bytes;
  const std::string input(text);
  if (!(for_url ? absl::WebSafeBase64Unescape(input, &bytes) : absl::Base64Unescape(input, &bytes)))
    throw_error(ErrorCode::kArgument, "'" + abbreviated(text, 200) + "' is not Base64" + (for_url ? " for URLs" : ""));
  return bytes;
}
template <bool for_url>
Value base64_decode(QueryContext& context, Arguments args) {
  return decoded_text(context, base64_bytes<for_url>(context, args[0].as_string()));
}

// As in HTML forms: a space is +.
Value url_encode(QueryContext& context, Arguments args) {
  std::string out;
  for (const char c : args[0].as_string()) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = absl::ascii_isalnum(byte) || std::string_view(".-*_").find(c) != std::string_view::npos;
    append(context, plain ? std::string(1, c) : c == ' ' ? "+" : fmt::format("%{:02X}", byte), &out);
  }
  return Value::string(out);
}

Value url_decode(QueryContext& context, Arguments args) {
  std::string text(args[0].as_string());
  std::ranges::replace(text, '+', ' ');
  const std::optional<std::string> bytes = env::strictly_percent_decoded(text);
  if (!bytes) throw_error(ErrorCode::kArgument, "In an encoded URL, % must be followed by two hexadecimal digits");
  return decoded_text(context, *bytes);
}

// A character that the set lacks becomes a question mark.
// convert: ICU's ucnv_fromAlgorithmic, which reads UTF-8, or the like.
template <class Convert>
std::string recoded(QueryContext& context, std::string_view text, std::string_view charset, Convert convert) {
  const std::string name = abbreviated(charset, UCNV_MAX_CONVERTER_NAME_LENGTH);
  const auto is_plain = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  UErrorCode status = U_ZERO_ERROR;
  const bool is_name = !name.empty() && std::ranges::all_of(name, is_plain);  // ICU would take a path too
  const icu::LocalUConverterPointer converter(is_name ? ucnv_open(name.c_str(), &status) : nullptr);
  if (converter.isNull() != 0)
    throw_error(ErrorCode::kArgument, "'" + name + "' is not a character set such as UTF-8 or ISO-8859-1");
  ucnv_setSubstString(converter.getAlias(), u"?", 1, &status);
  constexpr size_t kMostBytesPerByte = 5;
  if (text.size() > INT32_MAX / kMostBytesPerByte / 2) throw_error(ErrorCode::kArgument, "The text is too long");
  room_for_many(context, text.size(), kMostBytesPerByte);
  std::string out(text.size() * kMostBytesPerByte + 16, '\0');
  const int32_t size = convert(converter.getAlias(), UCNV_UTF8, out.data(), static_cast<int32_t>(out.size()),
                               text.data(), static_cast<int32_t>(text.size()), &status);
  if (U_FAILURE(status)) throw_error(ErrorCode::kArgument, "The text cannot be converted with " + name);
  out.resize(static_cast<size_t>(size));
  return out;
}
std::string in_charset(QueryContext& context, Arguments args) {
  return to_charset(context, args[0].as_string(), string_at(args, 1, "UTF-8"));
}
Value text_byte_count(QueryContext& context, Arguments args) { return count_value(in_charset(context, args).size()); }
Value text_bytes(QueryContext& context, Arguments args) {
  List out;
  for (const char c : in_charset(context, args)) push(context, Value::integer(static_cast<unsigned char>(c)), &out);
  return Value::list(std::move(out));
}

// Like java_text(), but at every depth null is empty, a byte array is a list, and keys are sorted.
std::string digested_text(QueryContext& context, const Value& value) {
  const auto item = [&](const Value& v) {
    if (v.is_null()) return Value::string("");
    if (v.type() == ValueType::kString) return v;
    if (v.type() == ValueType::kList || v.type() == ValueType::kBytes) return bytes_as_list(context, v);
    if (v.type() != ValueType::kMap) return Value::string(java_text(context, v));
    Map entries = v.as_map();
    sort_stably(context, &entries, [](const auto& a, const auto& b) { return a.first < b.first; });
    return Value::map(std::move(entries));
  };
  return nested_text(context, value, {", ", [](const std::string& key) { return key + "="; }, item});
}

// Computes the digest of the values' concatenated texts.
template <const EVP_MD* (*algorithm)()>
Value util_digest(QueryContext& context, Arguments args) {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  bool ok = state != nullptr && EVP_DigestInit_ex(state.get(), algorithm(), nullptr) == 1;
  for (const Value& item : args[0].items()) {
    context.tick();
    const std::string text = digested_text(context, item);
    ok = ok && EVP_DigestUpdate(state.get(), text.data(), text.size()) == 1;
  }
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (!ok || EVP_DigestFinal_ex(state.get(), digest, &size) != 1)
    throw_error(ErrorCode::kUnsupported, "The system's OpenSSL does not offer this digest");
  return Value::string(absl::BytesToHexString({reinterpret_cast<const char*>(digest), size}));
}

Value create_uuid(QueryContext& context, Arguments) { return builtin_function("randomUUID")->call(context, {}); }

Value uuid_hex_to_base64(QueryContext&, Arguments args) {
  std::string text(args[0].as_string().substr(0, 40));
  if (text.size() == 2 * graph::kUuidBytes)
    for (const size_t dash : {8, 13, 18, 23}) text.insert(dash, "-");
  const Value uuid = graph::parse_uuid(text);
  if (uuid.is_null())
    throw_error(ErrorCode::kArgument, "'" + abbreviated(args[0].as_string(), 200) + "' is not a UUID");
  return Value::string(absl::StrReplaceAll(absl::Base64Escape(std::string(uuid.as_uuid())), {{"=", ""}}));
}

Value uuid_base64_to_hex(QueryContext& context, Arguments args) {
  const std::string bytes = base64_bytes<false>(context, args[0].as_string());
  if (bytes.size() != graph::kUuidBytes) throw_error(ErrorCode::kArgument, "A UUID in Base64 has 22 characters");
  return Value::string(graph::to_text(Value::uuid(bytes)));
}

Value create_uuid_base64(QueryContext& context, Arguments args) {
  const Value uuid = create_uuid(context, args);
  return uuid_hex_to_base64(context, {&uuid, 1});
}

// The parts of RFC 3986, decoded. Null for a text that is not an absolute URL.
Value data_url(QueryContext& context, Arguments args) {
  const std::string_view text = args[0].as_string();
  const RegexMatches parts =
      find_matches(context, text,
                   R"(^([a-zA-Z][-+.a-zA-Z0-9]*):(?://(?:([^/?#@]*)@)?)"
                   R"((\[[^/?#]*\]|[^/?#:]+)?(?::(\d{1,9})?)?)?(/[^?#]*|)(?:\?([^#]*))?(?:#([^#]*))?\z)");
  if (parts.size() == 0 || find_matches(context, text, R"([\s"<>\\^`{|}]|%(?!\p{XDigit}{2}))").size() > 0) return {};
  const auto decoded = [&](std::optional<std::string_view> part) {
    if (!part) return Value();
    return call_function(context, "apoc.text.urldecode",
                         {Value::string(absl::StrReplaceAll(std::string(*part), {{"+", "%2B"}}))});
  };
  const auto part = [&](size_t number) { return decoded(parts.group(0, number)); };
  const Value path = part(5), query = part(6);
  return Value::map({{"protocol", part(1)},
                     {"user", part(2)},
                     {"host", part(3)},
                     {"port", call_function(context, "toInteger", {part(4)})},
                     {"path", path},
                     {"file", query.is_null() ? path : add(add(path, Value::string("?")), query)},
                     {"query", query},
                     {"anchor", part(7)}});
}

}  // namespace

std::string to_charset(QueryContext& context, std::string_view text, std::string_view charset) {
  const bool marked = to_upper(charset) == "UTF-16";  // Java's is big-endian, after a byte order mark
  const std::string bytes = recoded(context, text, marked ? "UTF-16BE" : charset, ucnv_fromAlgorithmic);
  return marked && !bytes.empty() ? "\xFE\xFF" + bytes : bytes;
}

Value from_charset(QueryContext& context, std::string_view bytes, std::string_view charset) {
  const auto convert = [](UConverter* from, UConverterType to, auto... rest) {
    return ucnv_toAlgorithmic(to, from, rest...);
  };
  return Value::string(recoded(context, bytes, charset, convert));
}

void add_encoding_functions(FunctionTable& table) {
  add_functions(
      table, "String",
      {{"text.base64Encode(text :: STRING) :: STRING", base64_encode<false>, "A text in Base64."},
       {"text.base64Decode(text :: STRING) :: STRING", base64_decode<false>, "The text that Base64 stands for."},
       {"text.base64UrlEncode(url :: STRING) :: STRING", base64_encode<true>, "A text in Base64 for URLs."},
       {"text.base64UrlDecode(url :: STRING) :: STRING", base64_decode<true>,
        "The text that Base64 for URLs stands for."},
       {"text.urlencode(text :: STRING) :: STRING", url_encode, "A text as part of a URL's query; a space is +."},
       {"data.url(url :: STRING) :: MAP", data_url, "The protocol, host, path and other parts of a URL."},
       {"text.urldecode(text :: STRING) :: STRING", url_decode, "The text that a part of a URL stands for."},
       {"text.bytes(text :: STRING, charset = UTF-8 :: STRING) :: LIST<ANY>", text_bytes,
        "The bytes of a text, from 0 to 255."},
       {"text.byteCount(text :: STRING, charset = UTF-8 :: STRING) :: INTEGER", text_byte_count,
        "The number of bytes of a text."},
       {"util.md5(values :: LIST<ANY>) :: STRING", util_digest<EVP_md5>, "The MD5 digest of the values' texts."},
       {"util.sha1(values :: LIST<ANY>) :: STRING", util_digest<EVP_sha1>, "The SHA-1 digest of the values' texts."},
       {"util.sha256(values :: LIST<ANY>) :: STRING", util_digest<EVP_sha256>,
        "The SHA-256 digest of the values' texts."},
       {"util.sha384(values :: LIST<ANY>) :: STRING", util_digest<EVP_sha384>,
        "The SHA-384 digest of the values' texts."},
       {"util.sha512(values :: LIST<ANY>) :: STRING", util_digest<EVP_sha512>,
        "The SHA-512 digest of the values' texts."},
       {"create.uuid() :: STRING", create_uuid, "A random UUID.", kChanges},
       {"create.uuidBase64() :: STRING", create_uuid_base64, "A random UUID in Base64.", kChanges},
       {"create.uuidHexToBase64(uuid :: STRING) :: STRING", uuid_hex_to_base64, "A UUID in Base64."},
       {"create.uuidBase64ToHex(base64Uuid :: STRING) :: STRING", uuid_base64_to_hex,
        "A UUID from Base64, in its usual form."}});
}

}  // namespace graft::cypher::apoc
