#pragma once

// Blocking HTTP(S) requests to S3, signed with AWS Signature Version 4. One thread at a time.

#include <atomic>
#include <chrono>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/clock.h"

namespace graft::env {

struct AwsCredentials {
  std::string access_key, secret_key;
  std::string session_token;  // empty: none
  bool operator==(const AwsCredentials&) const = default;
};

class AwsClient {
 public:
  struct Options {
    std::string region;
    std::string ca_bundle;                         // a PEM file; empty: the system's
    const std::atomic<bool>* cancelled = nullptr;  // ends a request within about two seconds, and a pause at once
  };
  struct Request {
    const char* method = "GET";
    std::string url;
    std::string_view body;
    std::chrono::seconds stall_timeout{60};  // how long the transfer may stand still
  };
  struct Response {
    long status = 0;
    std::string body;
    Duration retry_after{0};  // the pause that the server asks for
  };

  explicit AwsClient(Options options);
  ~AwsClient();
  AwsClient(const AwsClient&) = delete;
  AwsClient& operator=(const AwsClient&) = delete;

  // Makes one attempt. Without a response: kUnavailable if another attempt may get one, otherwise kIo.
  Result<Response> send(const Request& request, const AwsCredentials& credentials);
  // Like send(), but posts the body as a form and does not sign it. STS is asked for credentials in this way.
  Result<Response> post_form(const Request& request);
  // Like send(), but unsigned and past any proxy: the agent of a container is asked for credentials in this way.
  // `authorization` is the value of that header, or empty.
  Result<Response> get_from_agent(const Request& request, const std::string& authorization);
  // Sleeps between two attempts.
  void pause(Duration duration) const;
  bool is_cancelled() const { return options_.cancelled != nullptr && *options_.cancelled; }

 private:
  void reset(const Request& request);
  Result<Response> perform();

  const Options options_;
  void* const curl_;  // keeps the connection open
};

}  // namespace graft::env
