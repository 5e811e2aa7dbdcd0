#include "server/statement/keyed_transaction.h"

#include <openssl/evp.h>
#include <openssl/sha.h>
#include <map>
#include <set>

#include "base/check.h"
#include "base/codec.h"
#include "graph/access/owner.h"
#include "graph/history/history_table.h"
#include "graph/read/read_access.h"
#include "graph/write/databases/kept_backlog.h"
#include "replication/members/member_records.h"

namespace graft::server {
namespace {

using graph::WriteCounters;

// Receipts are stored on disk: only ever append to their format and to this list of counters.
constexpr uint8_t kReceiptForm = 1;
constexpr uint64_t WriteCounters::* kReceiptCounters[] = {
    &WriteCounters::nodes_created,         &WriteCounters::nodes_deleted,  &WriteCounters::relationships_created,
    &WriteCounters::relationships_deleted, &WriteCounters::properties_set, &WriteCounters::labels_added,
    &WriteCounters::labels_removed};
constexpr size_t kLeastAnswerBytes = 17;  // digest, counters, end and no rows

// Uses a cryptographic hash, so that a user cannot craft a key that collides with another user's key.
graph::ReceiptId receipt_id(std::string_view identity, std::string_view key) {
  std::string text;
  ByteWriter out(&text);
  out.bytes(identity);
  out.bytes(key);
  unsigned char sum[SHA256_DIGEST_LENGTH];
  // Fetched once, since the look-up is slower than the hash.
  static const EVP_MD* const kSha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  GRAFT_CHECK(EVP_Digest(text.data(), text.size(), sum, nullptr, kSha256, nullptr) == 1);
  graph::ReceiptId id;
  std::memcpy(id.data(), sum, id.size());
  return id;
}

uint8_t format_bits(const ValueFormat& format) {
  uint8_t bits = 0;
  for (const bool has : {format.zones_with_offsets, format.whole_entities, format.element_ids, format.utc_date_times,
                         format.vectors, format.uuids, format.java_zones})
    bits = static_cast<uint8_t>(bits << 1 | (has ? 1 : 0));
  return bits;
}

uint64_t digest_of_word(uint64_t word, uint64_t seed) {
  return checksum64({reinterpret_cast<const char*>(&word), sizeof(word)}, seed);
}

uint64_t digest_of_value(const graph::Value& value, uint64_t seed, std::string* buffer);

// Independent of the entries' order, because the Go driver sends map entries in random order.
uint64_t digest_of_entries(const graph::Map& entries, uint64_t seed, std::string* buffer) {
  uint64_t sum = 0;
  for (const auto& [name, value] : entries) sum += digest_of_value(value, checksum64(name), buffer);
  return digest_of_word(sum, seed);
}

uint64_t digest_of_value(const graph::Value& value, uint64_t seed, std::string* buffer) {
  if (value.type() == graph::ValueType::kMap) return digest_of_entries(value.as_map(), seed, buffer);
  if (value.type() == graph::ValueType::kList) {
    seed = digest_of_word(value.items().size(), ~seed);
    for (const graph::Value& item : value.items()) seed = digest_of_value(item, seed, buffer);
    return seed;
  }
  buffer->clear();
  graph::encode_value(value, buffer);
  return checksum64(*buffer, seed);
}

Error answer_withheld(const std::string& why) {
  return {ErrorCode::kAlreadyCommitted,
          "The transaction with this idempotency key has been committed. Its answer cannot be given, since " + why};
}

Error key_used_otherwise() {
  return {ErrorCode::kAlreadyCommitted,
          "A transaction with this idempotency key has been committed, but with other statements or parameters, so "
          "this one has had no effect. Give other work another key, and compute parameters before the first try."};
}

// Finds the receipts of commits in the history, which records the author's name and not the author's identity.
class CommitReceipts {
 public:
  explicit CommitReceipts(const graph::GraphView& view) : receipts_(view.reader(), view.meta()) {
    for (const auto& [name, user] : graph::all_users(view)) {
      if (user.identity.empty()) continue;
      identities_.emplace(name, user.identity);
      for (const std::string& former : user.former_names) identities_.emplace(former, user.identity);
    }
  }

  // If several users have had the name and used the key, the receipt whose time is nearest belongs to the commit.
  graph::ReceiptId id_of(const std::string& user, std::string_view key, uint64_t time_ms) const {
    const auto distance = [&](const graph::ReceiptId& id) -> uint64_t {
      const std::optional<graph::Receipt> receipt = receipts_.find(id);
      return receipt ? std::max(receipt->time_ms, time_ms) - std::min(receipt->time_ms, time_ms) : UINT64_MAX;
    };
    graph::ReceiptId nearest = receipt_id(user, key);
    for (auto [at, end] = identities_.equal_range(user); at != end; ++at) {
      if (const graph::ReceiptId id = receipt_id(at->second, key); distance(id) <= distance(nearest)) nearest = id;
    }
    return nearest;
  }

 private:
  const graph::ReceiptReader receipts_;
  std::multimap<std::string, std::string> identities_;  // by present and former names
};

}  // namespace

Status admit_with_key(const cypher::PreparedQuery& query, bool alone) {
  const cypher::Effects effects = query.effects();
  if (query.mode() == cypher::QueryMode::kExplain) return {};
  if (effects.changes_records() || effects.has(cypher::Effect::kChangesSchema))
    return Error{ErrorCode::kUnsupported, std::string(kCommandRefusesKey)};
  if (alone && (query.commits_in_batches() || (query.is_server_call() && query.type() != cypher::QueryType::kRead)))
    return Error{ErrorCode::kUnsupported, std::string(kBatchesRefuseKey)};
  return {};
}

Error retryable_with_key(const Error& unknown_outcome) {
  return {ErrorCode::kUnavailable,
          "It is not known whether the transaction has been committed. Run it again with the same idempotency key. The "
          "cause: " +
              unknown_outcome.message,
          {},
          ErrorEffect::kUnknown};
}

KeyedTransaction::KeyedTransaction(const StatementSetting& setting, std::string_view key)
    : services_(*setting.services),
      id_(receipt_id(graph::Owner::of(setting.rights.get(), setting.user).identity, key)),
      value_format_(format_bits(setting.format)),
      read_rules_(setting.read_access() == nullptr ? 0 : setting.read_access()->id()),
      may_write_(setting.rights == nullptr || setting.rights->may_write_anything()) {}

bool KeyedTransaction::covers(const cypher::PreparedQuery& query) {
  return query.effects().needs_graph() && query.mode() != cypher::QueryMode::kExplain &&
         (!query.is_server_call() || query.type() != cypher::QueryType::kRead);
}

// Results that cannot be decoded are treated as not stored.
KeyedTransaction::First KeyedTransaction::decode(std::string_view content) {
  ByteReader in(content);
  if (in.u8() != kReceiptForm) in.fail();
  First first{in.u8(), in.varint(), {}};
  while (in.ok() && !in.done()) {
    Kept kept{in.u64(), {}};
    if (in.done()) first.read_rules = kept.digest;  // older programs ignore this incomplete last answer
    for (const auto counter : kReceiptCounters) kept.answer.counters.*counter = in.varint();
    kept.answer.whole = in.u8() != 0;
    kept.answer.rows = in.bytes();
    if (in.ok()) first.kept.push_back(std::move(kept));
  }
  return first;
}

// A hash of the statement's text and parameters.
static uint64_t digest_of(const Statement& statement) {
  std::string buffer;
  if (!statement.digest)
    statement.digest = digest_of_entries(statement.parameters, checksum64(statement.text), &buffer);
  return *statement.digest;
}

Result<std::optional<FirstAnswer>> KeyedTransaction::first_answer(const graph::GraphTransaction& transaction,
                                                                  const Statement& statement) {
  digest_ = digest_of(statement);
  if (!first_) {
    const std::optional<graph::Receipt> receipt = transaction.receipt(id_);
    if (!receipt) return std::optional<FirstAnswer>();
    if (statements_ != 0) return graph::receipt_conflict();
    first_ = decode(receipt->content);
  }
  if (first_->statements == 0) return answer_withheld("it has been erased.");
  if (statements_ >= first_->statements) return key_used_otherwise();
  if (statements_ >= first_->kept.size()) return answer_not_kept();
  const Kept& kept = first_->kept[statements_];
  if (kept.digest != digest_) return key_used_otherwise();
  if (read_rules_ != 0 && read_rules_ != first_->read_rules && !kept.answer.rows.empty())
    return answer_withheld("the user's privileges for reading have changed.");
  if (first_->value_format == value_format_ || kept.answer.rows.empty()) return std::optional(kept.answer);
  return Error{ErrorCode::kAlreadyCommitted,
               "The transaction with this idempotency key has been committed. Its answer was kept for another kind of "
               "client, and cannot be given to this one."};
}

bool KeyedTransaction::wants_rows() const {
  if (first_ || answered_.size() >= kKeptBytes / kLeastAnswerBytes) return false;
  size_t bytes = 0;
  for (const Answered& earlier : answered_) bytes += earlier.told->kept ? earlier.told->kept->size() : 0;
  return bytes < kKeptBytes;
}

void KeyedTransaction::answered(std::shared_ptr<const Told> told, const WriteCounters& counters) {
  ++statements_;
  if (!first_ && answered_.size() < kKeptBytes / kLeastAnswerBytes)
    answered_.push_back({digest_, std::move(told), counters});
}

Result<std::optional<graph::Receipt>> KeyedTransaction::receipt() const {
  if (first_ && statements_ != first_->statements) return key_used_otherwise();
  if (first_ || statements_ == 0 || !may_write_) return std::optional<graph::Receipt>();
  const env::Duration now = retention_start(services_.clock, services_.replica);
  graph::Receipt receipt{id_, static_cast<uint64_t>(now / std::chrono::milliseconds(1)), {}};
  ByteWriter out(&receipt.content);
  out.u8(kReceiptForm);
  out.u8(value_format_);
  out.varint(statements_);
  for (const Answered& answer : answered_) {
    if (receipt.content.size() >= kKeptBytes) break;
    const Told& told = *answer.told;
    const bool fits = told.kept && receipt.content.size() + told.kept->size() <= kKeptBytes;
    const bool ended = told.ended || (told.all_produced && told.produced.count == told.rows);
    out.u64(answer.digest);
    for (const auto counter : kReceiptCounters) out.varint(answer.counters.*counter);
    out.u8(ended && (fits || told.rows == 0) ? 1 : 0);
    out.bytes(fits ? std::string_view(*told.kept) : std::string_view());
  }
  if (read_rules_ != 0) out.u64(read_rules_);
  return std::optional(std::move(receipt));
}

// A receipt's time only approximates its commit's time, so later receipts are identified by the keys in the commits'
// metadata.
Result<graph::ReceiptFilter> receipts_up_to(const graph::GraphView& present, graph::TxId tx) {
  constexpr uint64_t kClocksDifferMs = 1000;
  const CommitReceipts receipts(present);
  std::set<graph::ReceiptId> later;
  uint64_t until_ms = UINT64_MAX;
  graph::HistoryCursor cursor(present.reader());
  for (bool more = cursor.seek_last(); more && cursor.fragment().tx > tx; more = cursor.previous()) {
    if (cursor.fragment().first_seq != 0) continue;
    graph::CommitSummary summary;
    if (!graph::open_fragment(cursor.fragment(), &summary)) return graph::damaged_history();
    until_ms = cursor.fragment().time_us / 1000 + kClocksDifferMs;
    const graph::CommitAuthor author = graph::decode_origin(summary.origin, cursor.fragment().time_us).author;
    graph::Value metadata;
    if (std::string_view bytes = author.metadata; !graph::decode_value(&bytes, &metadata)) continue;
    const graph::Value* key = metadata.type() == graph::ValueType::kMap ? metadata.find(kIdempotencyKey) : nullptr;
    if (key != nullptr && key->type() == graph::ValueType::kString)
      later.insert(receipts.id_of(author.user, key->as_string(), cursor.fragment().time_us / 1000));
  }
  return graph::ReceiptFilter([later = std::move(later), until_ms](graph::Receipt* receipt) {
    // Of the stored statements, only the triggers have their progress of that moment.
    if (graph::is_backlog_piece(*receipt) ||
        (receipt->time_ms == graph::Receipt::kPermanent && graph::decode_progress(*receipt).separated_at))
      return true;
    return receipt->time_ms <= until_ms && !later.contains(receipt->id);
  });
}

}  // namespace graft::server
