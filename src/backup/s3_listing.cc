#include "backup/s3_listing.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include "backup/s3_location.h"
#include "backup/xml_answer.h"

namespace graft::backup {
namespace {

struct ListPage {
  std::vector<std::string> keys;
  bool is_last = false;
  std::string next_marker, next_token;
};

Result<ListPage> parse_list_page(const std::string& xml, const std::string& prefix) {
  const XmlAnswer answer(xml);
  ListPage page{.keys = answer.texts("ListBucketResult/Contents/Key"),
                .next_marker = answer.text("ListBucketResult/NextMarker"),
                .next_token = answer.text("ListBucketResult/NextContinuationToken")};
  const auto has_prefix = [&](const std::string& key) { return key.starts_with(prefix); };
  if (!answer.has("ListBucketResult") || !std::ranges::all_of(page.keys, has_prefix))
    return Error{ErrorCode::kIo,
                 "the endpoint does not answer like S3: check AWS_ENDPOINT_URL, and that no object in this folder has "
                 "control characters in its name"};
  bool truncated = false;
  const bool is_stated = absl::SimpleAtob(answer.text("ListBucketResult/IsTruncated"), &truncated);
  page.is_last = is_stated ? !truncated : page.keys.empty() && page.next_token.empty();
  return page;
}

// Services differ in how they continue a listing, and ignore the parameters that they do not know. So the ways are
// tried in turn.
class KeyLister {
 public:
  explicit KeyLister(std::string prefix) : prefix_(std::move(prefix)) {}

  Result<std::vector<std::string>> run(const FetchListPage& fetch) {
    for (bool can_continue = true; can_continue;) {
      GRAFT_TRY_ASSIGN(const std::string xml, fetch(query()));
      GRAFT_TRY_ASSIGN(const ListPage page, parse_list_page(xml, prefix_));
      if (starts_over(page)) {
        can_continue = try_next_paging();
        continue;
      }
      for (const std::string& key : page.keys) names_.insert(key.substr(prefix_.size()));
      if (page.is_last) return std::vector<std::string>(names_.begin(), names_.end());
      can_continue = move_past(page);
    }
    return Error{ErrorCode::kIo, fmt::format("the listing is cut off after {} files, and the service continues it by "
                                             "neither start-after, marker nor token. Copy the repository to a "
                                             "directory, or use another service",
                                             names_.size())};
  }

 private:
  enum class Paging : uint8_t { kStartAfter, kMarker, kToken };

  // The query is signed as it is written, so it has to be sorted and encoded here.
  std::string query() const {
    const std::string prefix = percent_encoded(prefix_), after = percent_encoded(after_);
    if (paging_ == Paging::kToken)
      return fmt::format("continuation-token={}&list-type=2&prefix={}", percent_encoded(token_), prefix);
    if (paging_ == Paging::kMarker) return fmt::format("marker={}&prefix={}", after, prefix);
    return fmt::format("list-type=2&prefix={}{}{}", prefix, after.empty() ? "" : "&start-after=", after);
  }

  // Whether the service has ignored where the page was to begin.
  bool starts_over(const ListPage& page) const {
    if (page.keys.empty() || names_.empty()) return false;
    if (paging_ != Paging::kToken) return page.keys.front() <= after_;
    return std::ranges::all_of(page.keys,
                               [this](const std::string& key) { return names_.contains(key.substr(prefix_.size())); });
  }

  bool try_next_paging() {
    if (paging_ == Paging::kToken) return false;
    paging_ = paging_ == Paging::kStartAfter ? Paging::kMarker : Paging::kToken;
    return paging_ == Paging::kMarker || !token_.empty();
  }

  bool move_past(const ListPage& page) {
    token_ = page.next_token;
    if (paging_ != Paging::kToken && std::ranges::is_sorted(page.keys)) {
      const auto plain = std::find_if(page.keys.rbegin(), page.keys.rend(), is_plain_key);
      if (plain != page.keys.rend()) {
        after_ = *plain;
        return true;
      }
      // A page may have only other people's files, or none: in a versioned bucket, deleted files count too.
      const std::string marker = page.keys.empty() ? page.next_marker : page.keys.back();
      if (token_.empty() && marker > after_) {
        after_ = marker;
        paging_ = Paging::kMarker;
        return true;
      }
    }
    paging_ = Paging::kToken;
    return !token_.empty() && used_tokens_.insert(token_).second;
  }

  const std::string prefix_;
  Paging paging_ = Paging::kStartAfter;
  std::string after_;  // all keys up to this one have been listed
  std::string token_;  // of the last page that was accepted
  std::set<std::string> used_tokens_, names_;
};

}  // namespace

Result<std::vector<std::string>> list_s3_keys(const std::string& prefix, const FetchListPage& fetch) {
  return KeyLister(prefix).run(fetch);
}

}  // namespace graft::backup
