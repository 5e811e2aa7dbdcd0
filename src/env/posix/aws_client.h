#pragma once

// Blocking HTTP(S) requests to S3, signed with AWS Signature Version 4 by libcurl. One thread at a time.

#include <atomic>
#include <string>
#include <string_view>

#include "base/result.h"

namespace graft::env {

class AwsClient {
 public:
  struct Options {
    std::string region, access_key, secret_key;
    std::string session_token;                     // empty: none
    std::string ca_bundle;                         // a PEM file; empty: the system's
    const std::atomic<bool>* cancelled = nullptr;  // ends a request within about two seconds
  };
  struct Response {
    long status = 0;
    std::string body;
  };

  explicit AwsClient(Options options);
  ~AwsClient();
  AwsClient(const AwsClient&) = delete;
  AwsClient& operator=(const AwsClient&) = delete;

  // The request must be idempotent: it is retried a few times after failures of the network or the server. body_sha256:
  // in hexadecimal. kIo: there was no response.
  Result<Response> send(const char* method, const std::string& url, std::string_view body,
                        const std::string& body_sha256);

 private:
  bool is_cancelled() const { return options_.cancelled != nullptr && *options_.cancelled; }
  void reset();
  Result<Response> perform();

  const Options options_;
  void* const curl_;  // keeps the connection open
};

}  // namespace graft::env
