#include "replication/commit/bookmark.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

namespace graft::replication {
namespace {

constexpr std::string_view kBookmarkPrefix = "graft:";

bool parse_bookmark_number(std::string_view text, uint64_t* out) {
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *out);
  return error == std::errc() && end == text.data() + text.size();
}

Error malformed_bookmark(std::string_view text) {
  return Error{ErrorCode::kBookmark,
               fmt::format("'{}' is not a bookmark of this database; one looks like graft:<cluster>:<epoch>:<index>",
                           text.substr(0, 100))};
}

}  // namespace

std::string Position::bookmark() const { return fmt::format("{}{}:{}:{}", kBookmarkPrefix, cluster, epoch, index); }

Result<Position> parse_bookmark(std::string_view text) {
  if (!text.starts_with(kBookmarkPrefix)) return malformed_bookmark(text);
  std::string_view rest = text.substr(kBookmarkPrefix.size());
  size_t first = rest.find(':');
  size_t second = first == std::string_view::npos ? first : rest.find(':', first + 1);
  if (second == std::string_view::npos) return malformed_bookmark(text);
  Position position;
  position.cluster = rest.substr(0, first);
  if (position.cluster.empty() || !parse_bookmark_number(rest.substr(first + 1, second - first - 1), &position.epoch) ||
      !parse_bookmark_number(rest.substr(second + 1), &position.index)) {
    return malformed_bookmark(text);
  }
  return position;
}

Result<raft::LogIndex> newest_bookmark(const std::vector<std::string>& bookmarks, const Position& here) {
  raft::LogIndex newest = 0;
  for (const std::string& text : bookmarks) {
    GRAFT_TRY_ASSIGN(const Position position, parse_bookmark(text));
    if (position.cluster != here.cluster) {
      return Error{ErrorCode::kBookmark,
                   fmt::format("bookmark '{}' is of another cluster than this one ({})", text, here.cluster)};
    }
    if (position.epoch != here.epoch) {
      return Error{ErrorCode::kBookmark,
                   fmt::format("bookmark '{}' is of epoch {}, and the cluster has been restored since then (epoch {}); "
                               "start a new session",
                               text, position.epoch, here.epoch)};
    }
    newest = std::max(newest, position.index);
  }
  return newest;
}

Position Position::not_before(const std::vector<std::string>& bookmarks) const {
  const Result<raft::LogIndex> newest = newest_bookmark(bookmarks, *this);
  return {cluster, epoch, newest.ok() ? std::max(index, *newest) : index};
}

}  // namespace graft::replication
