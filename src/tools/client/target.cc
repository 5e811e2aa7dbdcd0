#include "tools/client/target.h"

#include <charconv>
#include <cstdlib>
#include <ranges>

#include "base/user_text.h"
#include "env/host.h"
#include "env/posix/file_system.h"

namespace graft::tools {
namespace {

Error wrong_uri(const std::string& why) { return {ErrorCode::kInvalidArgument, "the URI is wrong: " + why}; }

Result<env::Address> uri_address(std::string_view text) {
  uint16_t port = 7687;
  if (const size_t colon = text.rfind(':'); colon != std::string_view::npos && !text.ends_with(']')) {
    const auto [end, failure] = std::from_chars(text.begin() + colon + 1, text.end(), port);
    if (failure != std::errc() || end != text.end()) return wrong_uri("a port is a number up to 65535");
    text = text.substr(0, colon);
  }
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (!env::is_host(text)) return wrong_uri("a host is a name, an IPv4 address, or an IPv6 address in brackets");
  return env::Address{std::string(text), port};
}

}  // namespace

Result<Uri> parse_uri(std::string_view text) {
  Uri uri;
  if (const size_t end = text.find("://"); end != std::string_view::npos) {
    std::string_view scheme = text.substr(0, end);
    if (scheme.ends_with("+s")) uri.tls = env::ClientTls::kVerified;
    if (scheme.ends_with("+ssc")) uri.tls = env::ClientTls::kAnyCertificate;
    if (uri.tls != env::ClientTls::kOff) scheme = scheme.substr(0, scheme.rfind('+'));
    if (scheme != "neo4j" && scheme != "bolt")
      return wrong_uri("the scheme must be one of neo4j, neo4j+s, neo4j+ssc, bolt, bolt+s, bolt+ssc");
    uri.routing = scheme == "neo4j";
    text.remove_prefix(end + 3);
  }
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.empty()) return wrong_uri("the host is missing");
  if (text.find('@') != std::string_view::npos)
    return wrong_uri("user and password do not belong there: use --user and GRAFT_PASSWORD");
  if (text.find_first_of("/?") != std::string_view::npos)
    return wrong_uri("nothing may follow the port; choose the database with --database");
  for (const auto part : std::views::split(text, ',')) {
    GRAFT_TRY_ASSIGN(env::Address address, uri_address({part.begin(), part.end()}));
    uri.addresses.push_back(std::move(address));
  }
  return uri;
}

Result<std::string> Target::token() const {
  const char* const given = token_variable == nullptr ? nullptr : std::getenv(token_variable);
  std::string text = given == nullptr ? "" : given;
  if (!token_file.empty()) {
    Result<std::string> read = env::PosixFileSystem().read_file(token_file);
    if (!read.ok()) return Error{ErrorCode::kInvalidArgument, "--token-file: " + read.error().message};
    text = std::move(read).value();
    if (is_utf16(text)) return Error{ErrorCode::kInvalidArgument, token_file + " is in UTF-16: save it as UTF-8"};
  }
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  if (text.empty() && !token_file.empty())
    return Error{ErrorCode::kInvalidArgument, token_file + " is empty: put the identity provider's token there"};
  return text;
}

}  // namespace graft::tools
