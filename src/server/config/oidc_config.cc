#include "server/config/oidc_config.h"

#include <algorithm>
#include <set>

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/user_text.h"
#include "base/utf8.h"
#include "env/input/downloader.h"

namespace graft::server {
namespace {

constexpr std::pair<std::string_view, std::string OidcProvider::*> kOidcTexts[] = {
    {"name", &OidcProvider::name},
    {"issuer", &OidcProvider::issuer},
    {"well_known_discovery_uri", &OidcProvider::discovery_uri},
    {"jwks_uri", &OidcProvider::jwks_uri},
    {"jwks_file", &OidcProvider::jwks_file},
    {"claims.username", &OidcProvider::username_claim},
    {"claims.groups", &OidcProvider::groups_claim},
    {"client_id", &OidcProvider::client_id},
    {"display_name", &OidcProvider::display_name},
    {"scope", &OidcProvider::scope},
    {"token_type", &OidcProvider::token_type},
    {"token_endpoint", &OidcProvider::token_endpoint}};

bool is_plain_word(std::string_view word, std::string_view also) {
  return !word.empty() && word.size() <= 64 && std::ranges::all_of(word, [&](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || also.find(c) != std::string_view::npos;
  });
}

// Accepts a string or a list of strings. Returns an empty vector for any other value.
std::vector<std::string> one_or_more_texts(const nlohmann::json& value) {
  if (value.is_string()) return {value.get<std::string>()};
  if (!value.is_array() || !std::ranges::all_of(value, [](const nlohmann::json& item) { return item.is_string(); }))
    return {};
  return value.get<std::vector<std::string>>();
}

// Parses Neo4j's mapping syntax: "a" = role1, role2; b = role3
nlohmann::json mapping_from_text(const std::string& text) {
  const auto bare = [](absl::string_view part) {
    part = absl::StripAsciiWhitespace(part);
    const bool quoted = part.size() >= 2 && part.front() == '"' && part.back() == '"';
    return std::string(quoted ? part.substr(1, part.size() - 2) : part);
  };
  nlohmann::json mapping = nlohmann::json::object();
  for (const absl::string_view entry : absl::StrSplit(text, ';', absl::SkipWhitespace())) {
    const size_t equals = entry.rfind('=');
    if (equals == absl::string_view::npos) return nullptr;
    for (const absl::string_view role : absl::StrSplit(entry.substr(equals + 1), ','))
      mapping[bare(entry.substr(0, equals))].push_back(bare(role));
  }
  return mapping;
}

// Neo4j's form of parameters: a=1;b=2
nlohmann::json parameters_from_text(const std::string& text) {
  nlohmann::json parameters = nlohmann::json::object();
  for (const absl::string_view entry : absl::StrSplit(text, ';', absl::SkipWhitespace())) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(entry, absl::MaxSplits('=', 1));
    parameters[std::string(absl::StripAsciiWhitespace(parts.first))] =
        std::string(absl::StripAsciiWhitespace(parts.second));
  }
  return parameters;
}

class ProviderReader {
 public:
  explicit ProviderReader(size_t position) : position_(position) {}

  Result<OidcProvider> read(const nlohmann::json& fields) {
    if (!fields.is_object()) {
      return Error{ErrorCode::kInvalidArgument,
                   fmt::format("'oidc[{}]' is no object: give one with name, issuer and audience.", position_)};
    }
    for (const auto& [field, value] : fields.items()) {
      if (field != "claims" || !value.is_object()) {
        GRAFT_TRY(take(field, value));
        continue;
      }
      for (const auto& [claim, name] : value.items()) GRAFT_TRY(take("claims." + claim, name));
    }
    GRAFT_TRY(complete());
    return provider_;
  }

  Error wrong(std::string_view field, std::string_view problem) const {
    return {ErrorCode::kInvalidArgument,
            escape_controls(fmt::format("'oidc[{}].{}' {}.", position_, abbreviated(field, 100), problem))};
  }

 private:
  Status take(const std::string& field, const nlohmann::json& value) {
    if (field == "group_to_role_mapping")
      return take_mapping(value.is_string() ? mapping_from_text(value.get<std::string>()) : value);
    if (field == "params" || field == "token_params")
      return take_parameters(field, value.is_string() ? parameters_from_text(value.get<std::string>()) : value);
    if (field == "required_claims") return take_required_claims(value);
    if (field == "require_role") {
      if (!value.is_boolean()) return wrong(field, "must be true or false");
      provider_.require_role = value.get<bool>();
      return {};
    }
    if (field == "audience") {
      provider_.audiences = one_or_more_texts(value);
      return {};
    }
    for (const auto& [name, member] : kOidcTexts) {
      if (name != field) continue;
      if (!value.is_string() || value.get_ref<const std::string&>().empty())
        return wrong(field, "must be text in quotes, and not empty");
      provider_.*member = value.get<std::string>();
      return {};
    }
    std::string known = "audience, group_to_role_mapping, require_role, required_claims, params, token_params";
    for (const auto& [name, member] : kOidcTexts) known.append(", ").append(name);
    return wrong(field, "is not known: a provider has " + known);
  }

  Status take_mapping(const nlohmann::json& mapping) {
    if (!mapping.is_object())
      return wrong("group_to_role_mapping", R"(must be like {"engineers": ["reader", "editor"]})");
    for (const auto& [group, given] : mapping.items()) {
      const std::vector<std::string> roles = one_or_more_texts(given);
      if (roles.empty() || !std::ranges::all_of(roles, [](const std::string& r) { return is_plain_word(r, "_"); }))
        return wrong("group_to_role_mapping." + group, "must be the name of a role, or a list of names");
      provider_.roles_of_group[group] = roles;
    }
    return {};
  }

  Status take_required_claims(const nlohmann::json& claims) {
    if (!claims.is_object()) return wrong("required_claims", R"(must be like {"hd": "example.com"})");
    for (const auto& [name, given] : claims.items()) {
      const std::vector<std::string> values = given.is_boolean() ? std::vector{given.dump()} : one_or_more_texts(given);
      if (values.empty()) return wrong("required_claims." + name, "must be a text, a list of texts, true or false");
      provider_.required_claims[name] = values;
    }
    return {};
  }

  Status take_parameters(const std::string& field, const nlohmann::json& parameters) {
    constexpr std::string_view kSetByPage[] = {
        "code",  "code_challenge", "code_challenge_method", "code_verifier", "grant_type",
        "nonce", "redirect_uri",   "refresh_token",         "response_type", "state"};
    if (!parameters.is_object()) return wrong(field, R"(must be like {"name": "value"})");
    for (const auto& [name, value] : parameters.items()) {
      const std::string path = fmt::format("{}.{}", field, name);
      if (!value.is_string() || value == "") return wrong(path, "must be text in quotes, and not empty");
      // Settings that are copied from Neo4j have response_type, client_id and scope among the params.
      if (name == "response_type" && value == "code") continue;
      if (std::ranges::count(kSetByPage, name) > 0) return wrong(path, "is set by the page: leave it out");
      if (field == "token_params") provider_.token_params[name] = value.get<std::string>();
      else if (name != "client_id" && name != "scope") provider_.params[name] = value.get<std::string>();
      else GRAFT_TRY(take(name, value));
    }
    return {};
  }

  Status complete() {
    OidcProvider& p = provider_;
    if (!is_plain_word(p.name, "_-"))
      return wrong("name", "is missing or malformed: give a word of letters, digits, _ and -, such as \"corp\"");
    if (p.issuer.empty()) return wrong("issuer", "is missing: give the claim iss of the provider's tokens");
    if (p.audiences.empty() || std::ranges::count(p.audiences, "") > 0)
      return wrong("audience", "is missing or malformed: give the claim aud of tokens for this cluster, or a list");
    if (p.require_role && p.roles_of_group.empty())
      return wrong("require_role", "would refuse everybody: add a group_to_role_mapping");
    if (p.token_type != "access_token" && p.token_type != "id_token")
      return wrong("token_type", R"(must be "access_token" or "id_token")");
    if (!p.jwks_file.empty() && !p.jwks_uri.empty()) return wrong("jwks_file", "and jwks_uri are both set: keep one");
    const bool discovers_keys = p.jwks_uri.empty() && p.jwks_file.empty();
    const bool discovers_at_issuer = p.discovery_uri.empty() && (discovers_keys || !p.client_id.empty());
    for (const auto& [field, url] :
         {std::pair{"issuer", discovers_at_issuer ? p.issuer : ""},
          std::pair{"well_known_discovery_uri", p.discovery_uri}, std::pair{"jwks_uri", p.jwks_uri},
          std::pair{"token_endpoint", p.token_endpoint}}) {
      if (!url.empty() && secure_origin(url).empty())
        return wrong(field, "must be a URL with https; plain http is allowed on loopback only");
    }
    if (discovers_at_issuer)
      p.discovery_uri = p.issuer + (p.issuer.ends_with('/') ? "" : "/") + ".well-known/openid-configuration";
    if (p.display_name.empty()) p.display_name = p.name;
    return {};
  }

  const size_t position_;
  OidcProvider provider_;
};

}  // namespace

Result<std::vector<OidcProvider>> parse_oidc_providers(std::string_view json) {
  const auto shallow = [](int depth, nlohmann::json::parse_event_t, nlohmann::json&) { return depth <= 8; };
  const nlohmann::json list = nlohmann::json::parse(json, shallow, false);
  if (!list.is_array()) {
    return Error{
        ErrorCode::kInvalidArgument,
        R"('oidc' must be a list of providers, such as [{"name": "corp", "issuer": "https://login.example.com", )"
        R"("audience": "graft"}].)"};
  }
  std::vector<OidcProvider> providers;
  std::set<std::string> names;
  for (size_t i = 0; i < list.size(); ++i) {
    ProviderReader reader(i);
    GRAFT_TRY_ASSIGN(providers.emplace_back(), reader.read(list[i]));
    if (!names.insert(providers.back().name).second) return reader.wrong("name", "stands twice: give each its own");
  }
  return providers;
}

std::string secure_origin(std::string_view url) {
  const bool plain = url.starts_with("http://");
  if (!plain && !url.starts_with("https://")) return {};
  const size_t host_at = url.find("//") + 2;
  const std::string_view origin = url.substr(0, url.find_first_of("/?#", host_at));
  const std::string_view authority = origin.substr(host_at);
  if (authority.find_first_of(" ,*;") != std::string_view::npos || !env::AllowedHosts::parse(origin).ok()) return {};
  const std::string_view host = authority.ends_with(']') ? authority : authority.substr(0, authority.rfind(':'));
  const bool loopback = host == "localhost" || host == "[::1]" ||
                        (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos);
  return plain && !loopback ? std::string() : std::string(origin);
}

}  // namespace graft::server
