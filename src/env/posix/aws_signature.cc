#include "env/posix/aws_signature.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <ctime>
#include <memory>
#include <vector>

namespace graft::env {

namespace {

using Sha256 = std::vector<unsigned char>;

std::string hex_of(const Sha256& hash) { return fmt::format("{:02x}", fmt::join(hash, "")); }

std::string sha256_hex(std::string_view text) {
  Sha256 hash(SHA256_DIGEST_LENGTH);
  GRAFT_CHECK(EVP_Digest(text.data(), text.size(), hash.data(), nullptr, EVP_sha256(), nullptr) == 1);
  return hex_of(hash);
}

Sha256 hmac_sha256(const std::vector<unsigned char>& key, std::string_view text) {
  Sha256 hash(SHA256_DIGEST_LENGTH);
  GRAFT_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                   reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data(), nullptr) != nullptr);
  return hash;
}

// Returns an empty text if the URL has no such part.
std::string url_part(CURLU* url, CURLUPart part) {
  char* text = nullptr;
  if (curl_url_get(url, part, &text, CURLU_NO_DEFAULT_PORT) != CURLUE_OK) return {};
  const std::unique_ptr<char, void (*)(void*)> owner(text, curl_free);
  return text;
}

std::string current_aws_time() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  gmtime_r(&now, &utc);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday, utc.tm_hour,
                     utc.tm_min, utc.tm_sec);
}

}  // namespace

Result<HttpHeaders> sign_s3_request(const AwsClient::Request& request, HttpHeaders headers,
                                    const AwsCredentials& credentials, const std::string& region) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> url(curl_url(), curl_url_cleanup);
  if (const CURLUcode code = curl_url_set(url.get(), CURLUPART_URL, request.url.c_str(), CURLU_DEFAULT_SCHEME))
    return Error{ErrorCode::kIo,
                 fmt::format("the URL is not valid ({}): check AWS_ENDPOINT_URL", curl_url_strerror(code))};
  const std::string port = url_part(url.get(), CURLUPART_PORT), body_hash = sha256_hex(request.body);
  const std::string time = current_aws_time();
  headers["host"] = url_part(url.get(), CURLUPART_HOST) + (port.empty() ? "" : ":" + port);
  headers["x-amz-content-sha256"] = body_hash;
  headers["x-amz-date"] = time;
  if (!credentials.session_token.empty()) headers["x-amz-security-token"] = credentials.session_token;

  std::string names, lines;
  for (const auto& [name, value] : headers) {
    names += (names.empty() ? "" : ";") + name;
    lines += fmt::format("{}:{}\n", name, value);
  }
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, url_part(url.get(), CURLUPART_PATH),
                  url_part(url.get(), CURLUPART_QUERY), lines, names, body_hash);

  const std::vector<std::string> scope = {time.substr(0, time.find('T')), region, "s3", "aws4_request"};
  const std::string secret = "AWS4" + credentials.secret_key;
  std::vector<unsigned char> key(secret.begin(), secret.end());
  for (const std::string& part : scope) key = hmac_sha256(key, part);
  const std::string signed_text =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, fmt::join(scope, "/"), sha256_hex(canonical));
  headers["authorization"] =
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", credentials.access_key,
                  fmt::join(scope, "/"), names, hex_of(hmac_sha256(key, signed_text)));
  return headers;
}

}  // namespace graft::env
