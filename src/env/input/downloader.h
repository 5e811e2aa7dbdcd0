#pragma once

// Downloads over HTTP(S), from listed hosts only.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/clock.h"

namespace graft::env {

class AllowedHosts {
 public:
  // list: [http:// | https://][*.]host[:port], separated by commas or spaces. kInvalidArgument names the wrong entry.
  static Result<AllowedHosts> parse(std::string_view list);
  bool empty() const { return entries_.empty(); }
  // `scheme` must be in lower case, and an IPv6 address in brackets. Host names are compared as text, not resolved.
  bool allows(std::string_view scheme, std::string_view host, int port) const;

 private:
  struct Entry {
    std::string scheme;  // empty: both http and https
    std::string host;    // a leading dot matches all subdomains
    int port = 0;        // 0: the scheme's default
  };
  std::vector<Entry> entries_;
};

struct Download {
  enum Outcome : uint8_t { kDone, kNotAllowed, kTooLarge, kTooSlow, kFailed };
  Outcome outcome = kDone;
  std::string detail;  // kNotAllowed: scheme, host and port; kFailed: the cause
  std::string body;
};

// Thread-safe. Calls block.
class Downloader {
 public:
  struct Request {
    std::string url;
    const AllowedHosts& hosts;    // the URL and each redirect are checked against this list
    uint64_t max_bytes = 0;       // after decompression
    Duration timeout{0};          // for the whole download, including redirects
    std::function<void()> check;  // called every few milliseconds; ends the download by throwing
  };
  virtual ~Downloader() = default;
  virtual Download get(const Request& request) = 0;
};

}  // namespace graft::env
