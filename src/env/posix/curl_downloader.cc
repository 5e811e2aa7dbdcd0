#include "env/posix/curl_downloader.h"

#include <curl/curl.h>

#include <charconv>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <new>
#include <utility>

#include "base/version.h"
#include "env/input/content_encoding.h"

namespace graft::env {
namespace {

using Deadline = std::chrono::steady_clock::time_point;

// One request, without following a redirect.
class Transfer {
 public:
  Transfer(const Downloader::Request& request, CURLSH* cookies) : request_(request) {
    if (url_ == nullptr || easy_ == nullptr || multi_ == nullptr) throw std::bad_alloc();
    curl_easy_setopt(easy_.get(), CURLOPT_SHARE, cookies);
    curl_easy_setopt(easy_.get(), CURLOPT_COOKIEFILE, "");  // switches cookies on, without a file
  }
  ~Transfer() { curl_multi_remove_handle(multi_.get(), easy_.get()); }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // *url becomes the target of a redirect, or empty.
  Download run(std::string* url, Deadline deadline) {
    const std::string given = std::exchange(*url, {});
    if (given.find('\0') != std::string::npos || curl_url_set(url_.get(), CURLUPART_URL, given.c_str(), 0) != CURLUE_OK)
      return {Download::kFailed, "the URL is malformed", {}};
    // The connection is made from the same parsed URL, so that no spelling can mean two hosts.
    const std::string scheme = part(CURLUPART_SCHEME), host = part(CURLUPART_HOST), port = part(CURLUPART_PORT);
    int number = 0;
    std::from_chars(port.data(), port.data() + port.size(), number);
    if (!request_.hosts.allows(scheme, host, number))
      return {Download::kNotAllowed, scheme + "://" + host + ":" + port, {}};
    set_options();
    const CURLcode code = perform(deadline);
    if (out_of_memory_) throw std::bad_alloc();
    if (too_large_) return {Download::kTooLarge, {}, {}};
    if (too_slow_) return {Download::kTooSlow, {}, {}};
    if (code != CURLE_OK) return {Download::kFailed, curl_easy_strerror(code), {}};
    long status = 0;
    char* location = nullptr;
    curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(easy_.get(), CURLINFO_REDIRECT_URL, &location);
    if (status / 100 == 3 && location != nullptr) *url = location;
    if (status / 100 != 2) return {Download::kFailed, "the server answered with status " + std::to_string(status), {}};
    return decode_content(std::move(body_), header("Content-Encoding"), request_);
  }

 private:
  std::string part(CURLUPart which) const {
    char* text = nullptr;
    if (curl_url_get(url_.get(), which, &text, CURLU_DEFAULT_PORT) != CURLUE_OK) return {};
    const std::unique_ptr<char, decltype(&curl_free)> owned(text, curl_free);
    return text;
  }

  // Joins the values of all response headers with this name, separated by commas.
  std::string header(const char* name) const {
    std::string list;
    curl_header* line = nullptr;
    for (size_t i = 0; curl_easy_header(easy_.get(), name, i, CURLH_HEADER, -1, &line) == CURLHE_OK; ++i)
      list.append(line->value).push_back(',');
    return list;
  }

  void set_options() {
    CURL* const easy = easy_.get();
    const curl_write_callback receive = [](char* bytes, size_t, size_t count, void* self) -> size_t {
      return static_cast<Transfer*>(self)->append({bytes, count}) ? count : 0;
    };
    curl_easy_setopt(easy, CURLOPT_CURLU, url_.get());
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);  // a cancelled download does not wait for a name lookup
    curl_easy_setopt(easy, CURLOPT_ACCEPT_ENCODING, kAcceptedEncodings);
    curl_easy_setopt(easy, CURLOPT_HTTP_CONTENT_DECODING, 0L);
    const char* const trusted = std::getenv("SSL_CERT_FILE");  // unlike OpenSSL, libcurl does not read it by itself
    if (trusted != nullptr && *trusted != '\0') curl_easy_setopt(easy, CURLOPT_CAINFO, trusted);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, ("Graft/" + std::string(kVersion)).c_str());
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, this);
  }

  // No exception may pass through libcurl.
  bool append(std::string_view bytes) noexcept {
    too_large_ |= body_.size() + bytes.size() > request_.max_bytes;
    try {
      if (!too_large_) body_.append(bytes);
    } catch (const std::bad_alloc&) {
      out_of_memory_ = true;
    }
    return !too_large_ && !out_of_memory_;
  }

  CURLcode perform(Deadline deadline) {
    constexpr int kPollMs = 20;
    if (curl_multi_add_handle(multi_.get(), easy_.get()) != CURLM_OK) return CURLE_FAILED_INIT;
    for (int running = 1; curl_multi_perform(multi_.get(), &running) == CURLM_OK && running != 0;) {
      request_.check();
      too_slow_ = std::chrono::steady_clock::now() >= deadline;
      if (too_slow_ || curl_multi_poll(multi_.get(), nullptr, 0, kPollMs, nullptr) != CURLM_OK) break;
    }
    int queued = 0;
    const CURLMsg* const message = curl_multi_info_read(multi_.get(), &queued);
    return message != nullptr && message->msg == CURLMSG_DONE ? message->data.result : CURLE_RECV_ERROR;
  }

  const Downloader::Request& request_;
  std::string body_;
  bool too_large_ = false, too_slow_ = false, out_of_memory_ = false;
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url_{curl_url(), curl_url_cleanup};
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy_{curl_easy_init(), curl_easy_cleanup};
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{curl_multi_init(), curl_multi_cleanup};
};

}  // namespace

Download CurlDownloader::get(const Request& request) {
  constexpr int kMaxRedirects = 10;
  const Deadline deadline = std::chrono::steady_clock::now() + request.timeout;
  // A redirect may set a cookie for its target. No cookie outlives the download.
  const std::unique_ptr<CURLSH, decltype(&curl_share_cleanup)> cookies(curl_share_init(), curl_share_cleanup);
  if (cookies == nullptr) throw std::bad_alloc();
  curl_share_setopt(cookies.get(), CURLSHOPT_SHARE, CURL_LOCK_DATA_COOKIE);
  std::string url = request.url;
  for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
    Download download = Transfer(request, cookies.get()).run(&url, deadline);
    if (redirects > 0 && download.outcome == Download::kNotAllowed) download.detail += ", to which it redirects,";
    if (url.empty()) return download;
  }
  return {Download::kFailed, "more than " + std::to_string(kMaxRedirects) + " redirects", {}};
}

}  // namespace graft::env
