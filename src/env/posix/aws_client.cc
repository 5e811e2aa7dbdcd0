#include "env/posix/aws_client.h"

#include <curl/curl.h>
#include <openssl/evp.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include "env/posix/aws_signature.h"

namespace graft::env {
namespace {

// Empty if OpenSSL does not offer MD5, as in FIPS mode.
std::string md5_of(std::string_view bytes) {
  std::string out(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  auto* const digest = reinterpret_cast<unsigned char*>(out.data());
  out.resize(EVP_Digest(bytes.data(), bytes.size(), digest, &size, EVP_md5(), nullptr) == 1 ? size : 0);
  return out;
}

// Failures that come from the configuration, and so would recur.
bool is_permanent(CURLcode code) {
  return code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT || code == CURLE_WRITE_ERROR ||
         code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ||
         code == CURLE_BAD_FUNCTION_ARGUMENT;
}

}  // namespace

AwsClient::AwsClient(Options options) : options_(std::move(options)), curl_(curl_easy_init()) {
  GRAFT_CHECK(curl_ != nullptr);
}

AwsClient::~AwsClient() { curl_easy_cleanup(curl_); }

void AwsClient::reset(const Request& request) {
  curl_easy_reset(curl_);
  curl_easy_setopt(curl_, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl_, CURLOPT_DEFAULT_PROTOCOL, "https");
  curl_easy_setopt(curl_, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl_, CURLOPT_CONNECTTIMEOUT, 10L);
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_LIMIT, 1024L);  // bytes per second
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_TIME, static_cast<long>(request.stall_timeout.count()));
  curl_easy_setopt(curl_, CURLOPT_URL, request.url.c_str());
  // Unlike OpenSSL, libcurl does not read the variable by itself.
  const char* const trusted = options_.ca_bundle.empty() ? std::getenv("SSL_CERT_FILE") : options_.ca_bundle.c_str();
  if (trusted != nullptr && *trusted != '\0') curl_easy_setopt(curl_, CURLOPT_CAINFO, trusted);
}

Result<AwsClient::Response> AwsClient::perform() {
  using Clock = std::chrono::steady_clock;
  const curl_write_callback receive = [](char* bytes, size_t, size_t count, void* context) -> size_t {
    constexpr size_t kMaxBytes = 1 << 30;
    auto* body = static_cast<std::string*>(context);
    return body->append(bytes, count).size() <= kMaxBytes ? count : 0;
  };
  // A cancelled caller still gets a second for each request, to clean up.
  struct Watch {
    const AwsClient* client;
    Clock::time_point not_before;
  } watch{this, Clock::now() + std::chrono::seconds(1)};
  const curl_xferinfo_callback gives_up = [](void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) -> int {
    const auto* watched = static_cast<const Watch*>(context);
    return watched->client->is_cancelled() && Clock::now() > watched->not_before;
  };
  Response response;
  char reason[CURL_ERROR_SIZE] = "";
  curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, receive);
  curl_easy_setopt(curl_, CURLOPT_WRITEDATA, &response.body);
  curl_easy_setopt(curl_, CURLOPT_XFERINFOFUNCTION, gives_up);
  curl_easy_setopt(curl_, CURLOPT_XFERINFODATA, &watch);
  curl_easy_setopt(curl_, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, reason);
  const CURLcode code = curl_easy_perform(curl_);
  curl_easy_setopt(curl_, CURLOPT_NOPROGRESS, 1L);
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, nullptr);
  if (code != CURLE_OK) {
    return Error{is_permanent(code) ? ErrorCode::kIo : ErrorCode::kUnavailable,
                 reason[0] != '\0' ? reason : curl_easy_strerror(code)};
  }
  curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &response.status);
  curl_off_t retry_after_s = 0;
  curl_easy_getinfo(curl_, CURLINFO_RETRY_AFTER, &retry_after_s);
  response.retry_after = std::chrono::seconds(std::clamp<curl_off_t>(retry_after_s, 0, 3600));
  return response;
}

Result<AwsClient::Response> AwsClient::send(const Request& request, const AwsCredentials& credentials) {
  reset(request);
  HttpHeaders content;
  if (!request.body.empty()) {
    // Buckets with Object Lock refuse uploads without it.
    if (const std::string md5 = md5_of(request.body); !md5.empty()) content["content-md5"] = absl::Base64Escape(md5);
    content["content-type"] = "application/octet-stream";
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, request.body.data());
  }
  GRAFT_TRY_ASSIGN(const HttpHeaders all, sign_s3_request(request, std::move(content), credentials, options_.region));
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(nullptr, curl_slist_free_all);
  for (const auto& [name, value] : all)
    headers.reset(curl_slist_append(headers.release(), fmt::format("{}: {}", name, value).c_str()));
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, request.method);
  return perform();
}

Result<AwsClient::Response> AwsClient::post_form(const Request& request) {
  reset(request);
  curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, request.body.data());
  return perform();
}

Result<AwsClient::Response> AwsClient::get_from_agent(const Request& request, const std::string& authorization) {
  reset(request);
  // libcurl leaves out a header that has no value.
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(
      curl_slist_append(nullptr, ("Authorization: " + authorization).c_str()), curl_slist_free_all);
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl_, CURLOPT_PROXY, "");
  return perform();
}

void AwsClient::pause(Duration duration) const {
  constexpr Duration kStep = std::chrono::milliseconds(100);
  for (; duration > Duration(0) && !is_cancelled(); duration -= kStep)
    std::this_thread::sleep_for(std::min(duration, kStep));
}

}  // namespace graft::env
