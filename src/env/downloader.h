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
  // scheme: in lower case. An IPv6 address has its brackets. Names are compared as text, and not resolved.
  bool allows(std::string_view scheme, std::string_view host, int port) const;

 private:
  struct Entry {
    std::string scheme;  // empty: both
    std::string host;    // with a dot in front: its subdomains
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
    const AllowedHosts& hosts;    // for the URL and for each redirect
    uint64_t max_bytes = 0;       // after decompression
    Duration timeout{0};          // for all of it
    std::function<void()> check;  // called every few milliseconds; ends the download by throwing
  };
  virtual ~Downloader() = default;
  virtual Download get(const Request& request) = 0;
};

}  // namespace graft::env
