#include "env/posix/aws_client.h"

#include <curl/curl.h>

#include <chrono>
#include <memory>
#include <thread>
#include <utility>

namespace graft::env {

AwsClient::AwsClient(Options options) : options_(std::move(options)), curl_(curl_easy_init()) {
  GRAFT_CHECK(curl_ != nullptr);
}

AwsClient::~AwsClient() { curl_easy_cleanup(curl_); }

void AwsClient::reset() {
  curl_easy_reset(curl_);
  curl_easy_setopt(curl_, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl_, CURLOPT_DEFAULT_PROTOCOL, "https");
  curl_easy_setopt(curl_, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl_, CURLOPT_CONNECTTIMEOUT, 10L);
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_LIMIT, 1024L);  // bytes per second
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_TIME, 30L);
  curl_easy_setopt(curl_, CURLOPT_AWS_SIGV4, ("aws:amz:" + options_.region + ":s3").c_str());
  curl_easy_setopt(curl_, CURLOPT_USERNAME, options_.access_key.c_str());
  curl_easy_setopt(curl_, CURLOPT_PASSWORD, options_.secret_key.c_str());
  if (!options_.ca_bundle.empty()) curl_easy_setopt(curl_, CURLOPT_CAINFO, options_.ca_bundle.c_str());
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
  if (code != CURLE_OK) return Error{ErrorCode::kIo, reason[0] != '\0' ? reason : curl_easy_strerror(code)};
  curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &response.status);
  return response;
}

Result<AwsClient::Response> AwsClient::send(const char* method, const std::string& url, std::string_view body,
                                            const std::string& body_sha256) {
  reset();
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(
      curl_slist_append(nullptr, ("x-amz-content-sha256: " + body_sha256).c_str()), curl_slist_free_all);
  if (!options_.session_token.empty())
    curl_slist_append(headers.get(), ("x-amz-security-token: " + options_.session_token).c_str());
  if (!body.empty()) {
    curl_slist_append(headers.get(), "content-type: application/octet-stream");
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, body.data());
  }
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, method);
  curl_easy_setopt(curl_, CURLOPT_URL, url.c_str());
  for (auto pause = std::chrono::milliseconds(200);; pause *= 2) {
    Result<Response> response = perform();
    const bool answered = response.ok() && response->status < 500 && response->status != 429;
    if (answered || is_cancelled() || pause > std::chrono::seconds(2)) return response;
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace graft::env
