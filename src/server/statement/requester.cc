#include "server/statement/requester.h"

#include <array>

#include <absl/strings/ascii.h>

#include "base/checksum.h"

namespace graft::server {
namespace {

// Object mappers generate the names of variables and parameters. The key therefore has only a shape's punctuation, and
// the names after a dot, or after a colon outside a map.
uint64_t key_of_shape(std::string_view shape) {
  std::string kept, brackets, dropped;
  kept.reserve(shape.size());
  bool is_quoted = false, keeps_name = false;
  for (const char c : shape) {
    is_quoted ^= c == '`';
    const bool is_name = is_quoted || c == '`' || c == '_' || (!absl::ascii_ispunct(c) && c != ' ');
    if (c == '(' && !is_name) kept += dropped;  // the name of a function
    (!is_name || keeps_name ? kept : dropped) += c;
    if (is_name) continue;
    dropped.clear();
    if (c == '(' || c == '[' || c == '{') brackets += c;
    if ((c == ')' || c == ']' || c == '}') && !brackets.empty()) brackets.pop_back();
    keeps_name = c == '.' || (c == ':' && !brackets.ends_with('{'));
  }
  return checksum64(kept);
}

struct KnownShape {
  uint64_t hash = 0, key = 0;
  std::shared_ptr<const std::string> text;  // a copy, because a tag must not keep a large plan alive
};

// Applications repeat a few statements, so each thread keeps the copies and keys of its recent shapes.
const KnownShape& known_shape(const cypher::StatementShape& shape) {
  thread_local std::array<KnownShape, 64> recent;
  KnownShape& known = recent[shape.hash % recent.size()];
  if (known.text == nullptr || known.hash != shape.hash)
    known = {shape.hash, key_of_shape(shape.text), std::make_shared<const std::string>(shape.text)};
  return known;
}

}  // namespace

replication::StatementTag tag_of(const StatementSetting& setting, const Statement& statement, const Prepared& prepared,
                                 uint64_t number) {
  replication::StatementTag tag{.number = number};
  if (statement.run != nullptr) tag.waits = {statement.run, &statement.run->waits};
  if (prepared == nullptr) return tag;
  const KnownShape& shape = known_shape(prepared->shape());
  tag.shape = shape.text;
  if (number != 0) tag.key = checksum64(setting.user, shape.key + setting.database->number());
  return tag;
}

replication::Requester requester_of(const StatementSetting& setting, const Statement& statement) {
  replication::Requester requester =
      requester_of(setting, statement, statement.canceller, {statement.timeout, statement.timeout_code});
  if (statement.run != nullptr) requester.tag = tag_of(setting, statement, statement.run->prepared);
  return requester;
}

replication::Requester requester_of(const StatementSetting& setting, const Statement& first,
                                    std::shared_ptr<const Canceller> canceller, TimeLimit limit) {
  auto interruption = [canceller = std::move(canceller), weak = first.entry, limit,
                       &clock = setting.services->clock]() -> std::optional<Error> {
    if (std::optional<Error> cancelled = canceller->error()) return cancelled;
    const std::shared_ptr<RunningTransaction> entry = weak.lock();
    if (entry == nullptr) return std::nullopt;
    if (entry->terminated()) return Error{ErrorCode::kTransactionTerminated, Canceller::kTerminatedMessage};
    if (limit.time == env::Duration(0) || clock.monotonic() - entry->origin().monotonic < limit.time)
      return std::nullopt;
    return Error{limit.code,
                 "The transaction reached its timeout while it waited for another one or for the disks, and was rolled "
                 "back. SHOW TRANSACTIONS tells which transactions block others."};
  };
  return {.transaction = first.transaction_number, .interruption = std::move(interruption), .user = setting.identity()};
}

}  // namespace graft::server
