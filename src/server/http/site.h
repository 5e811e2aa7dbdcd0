#pragma once

// A member's HTTP endpoints: the browser page, the manual, the discovery document, its health and its metrics.
// docs/operate/monitoring.md and docs/develop/browser.md describe them.

#include "replication/replica.h"
#include "server/config/config.h"
#include "server/http/http_server.h"
#include "server/http/manual.h"
#include "server/http/metrics.h"
#include "server/http/page.h"

namespace graft::server {

class Site {
 public:
  struct Sources {
    const Config& config;
    const replication::Replica& replica;
    MetricSources metrics;
  };
  Site(Sources sources, Page page, Manual manual)
      : sources_(std::move(sources)), page_(std::move(page)), manual_(std::move(manual)) {}

  // Io role; returns quickly.
  HttpAnswer answer(const env::HttpReader& request, const BaseUrl& base) const;

 private:
  // bolt, http: this member's addresses as seen by the client.
  HttpAnswer discovery(const std::string& bolt, const std::string& http) const;
  HttpAnswer page_file(const env::HttpReader& request, std::string_view name) const;
  HttpAnswer manual_file(const env::HttpReader& request, std::string_view name) const;
  std::string policy() const;
  HttpAnswer leader() const;

  const Sources sources_;
  const Page page_;
  const Manual manual_;
};

}  // namespace graft::server
