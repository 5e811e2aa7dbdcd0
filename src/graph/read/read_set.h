#pragma once

// Serializable explicit transactions: the terms a transaction read are compared with those that others have written
// since. (Optimistic backward validation, as in Kung & Robinson 1981; terms for gaps prevent phantoms. See ADR 0002.)

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/inlined_vector.h>
#include <absl/functional/function_ref.h>

#include "graph/catalog/catalog.h"
#include "graph/value/ids.h"

namespace graft::graph {

// Terms are 64-bit hashes of (kind, ...): a collision costs a needless retry, never a missed conflict.
//   (entity, existence | property key | all properties), (node, labels), (node, direction, type | all
//   types), (start, end, type), (label | all nodes), (type | all relationships), (index, exact value, misses too),
//   (index, range), (name that is not there yet), all names, the list of indexes, (existence of an index),
//   rules: constraints and schemas, system records, (receipt)
// The terms of 64 consecutive entities differ only in their last six bits, and share a word of the set. Terms of index
// values and of pairs of nodes take a word each: a set that is crowded names the whole index or the start node instead.
class TermSet {
 public:
  static constexpr uint32_t kWordBits = 6;
  static constexpr size_t kCrowdedWords = 1 << 20;
  static constexpr size_t kMaxWords = 3 << 19;  // a larger set meets every other

  void add(uint64_t term) { add_word(term >> kWordBits, uint64_t{1} << (term & ((1 << kWordBits) - 1))); }
  void add_word(uint64_t key, uint64_t bits);  // key: the terms without their last bits
  void add_everything();
  bool empty() const { return !everything_ && used_ == 0; }
  bool is_everything() const { return everything_; }
  bool crowded() const { return used_ >= kCrowdedWords; }
  size_t size() const { return size_; }  // grows with each new term
  bool contains(uint64_t term) const;
  bool meets(const TermSet& other) const;
  size_t words() const { return used_; }
  using WordVisitor = absl::FunctionRef<void(uint64_t key, uint64_t bits)>;
  void for_each_word(WordVisitor visit) const;  // visits nothing if is_everything()
  void add(const TermSet& other);
  TermSet without(const TermSet& other) const;
  TermSet take_news();         // at least the terms that were added since the last call
  bool is_consistent() const;  // for GRAFT_DCHECK: every word can be found, and the counts are right
  size_t heap_bytes() const;

 private:
  struct Word {
    uint64_t key = 0, bits = 0;  // no bits: unused
  };
  size_t place_of(uint64_t key) const;  // where it is, or belongs
  void grow();

  // Linear probing: the keys are hashes already, and one cache line answers most look-ups.
  std::vector<Word> words_;
  size_t used_ = 0;
  std::vector<Word> news_;  // kept from the first take_news() on, while they are few
  bool keeps_news_ = false;
  std::array<uint64_t, 8> filter_{};  // a bit for each word: most small sets are told apart without a lookup
  size_t size_ = 0;
  bool everything_ = false;
};

// The terms of a set without their entities and values: which property keys, labels, types and indexes they concern.
// It also covers what another run of the same statement may touch.
class Outline {
 public:
  static constexpr size_t kMaxKinds = 64;  // a larger outline meets every other

  void add(uint64_t kind);
  void add(const Outline& other);
  void add_everything() { everything_ = true; }
  bool meets(const Outline& other) const;

 private:
  bool empty() const { return !everything_ && kinds_.empty(); }

  absl::InlinedVector<uint64_t, 8> kinds_;
  bool everything_ = false;
};

struct IndexRangeRead {
  IndexId index;
  std::string low, high;  // keys in [low, high); high empty: no bound
};

// One read of a statement. The leader learns from these which reads a transaction is going to overwrite.
struct LoggedRead {
  uint64_t term = 0;
  uint64_t kind = 0;        // as in an Outline
  uint64_t wider_term = 0;  // a write of `term` also writes this one, such as "all properties of the node"; 0: none
  std::shared_ptr<const IndexRangeRead> range;  // null unless the read is of a range
  bool found = false;                           // the read is of an index value that has entries
};

enum class NameKind : uint8_t { kLabel, kType, kPropertyKey };

class ReadSet {
 public:
  // Called by GraphView's reads.
  void read_entity(uint64_t id, bool relationship);
  void read_property(uint64_t id, bool relationship, PropertyKeyId key_or_none);  // none: all
  void read_labels(NodeId id);
  void read_adjacency(NodeId id, Direction direction, TypeId type_or_none);
  void read_between(NodeId start, NodeId end, TypeId type);  // relationships of that type from start to end
  void read_label_scan(LabelId label_or_none);
  void read_type_scan(TypeId type_or_none);
  void read_index_value(IndexId index, std::string_view key, bool found = false);
  void read_index_range(IndexId index, std::string_view low, std::string_view high);
  void read_missing_name(NameKind kind, std::string_view name);
  void read_names();    // all names
  void read_indexes();  // the list of indexes
  void read_rules();    // constraints and typed schemas
  void read_system_records();
  void read_receipt(std::string_view id);
  void read_whole_graph();  // conflicts with any write but those of system records
  bool has_read_system_records() const { return system_records_read_; }
  bool has_read_whole_graph() const { return whole_graph_; }
  void add(const ReadSet& other);  // without its increments and its log
  void add(const LoggedRead& read);
  // A branch collects reads that may turn out not to matter. They count only once adopt() has added them.
  ReadSet branch() const;
  void adopt(ReadSet branch);
  ReadSet take();                       // moves everything out but the increments, and empties the log
  void follow(const ReadSet& earlier);  // the reads that were taken before count towards this set's limits

  size_t size() const { return terms_.size() + ranges_.size(); }  // grows with each new read
  size_t heap_bytes() const;
  const Outline& outline() const { return outline_; }
  // As read_property() of one key for each id but kNoId. Ids that follow one another take one step for a word.
  void read_properties(std::span<const uint64_t> ids, bool relationship, PropertyKeyId key);
  const TermSet& terms() const { return terms_; }
  // Visits words of which each conflicting write set has a term, unless one of the two sets is_everything().
  void for_each_word(TermSet::WordVisitor visit) const;

  // A lock reads all of an entity, so that writers wait. An exclusive lock also makes other locks wait, because its
  // owner reserves exclusive_locks() as if it had written them.
  void lock(uint64_t id, bool relationship, bool exclusive);
  bool has_locks() const { return has_locks_; }
  const TermSet& exclusive_locks() const { return exclusive_locks_; }
  // Call for each store into an existing entity's property. Returns whether the store has to count as a write, which a
  // store of the present value need not once that value counts as read.
  bool note_store(uint64_t id, bool relationship, PropertyKeyId key, bool changes_value);

  // For a transaction whose client decides between the statements. From now on new reads are logged, up to a limit for
  // each kind, increments are kept apart, and a store locks its property.
  void make_interactive() { is_interactive_ = true; }
  std::vector<LoggedRead> take_log();

  // An increment reads a number, its counter, only to store a sum in its place. A replay adds to the newer number
  // (GraphMutations::increment_property), so that read is no term, and conflicts only with the counter's removal.
  // begin_increment() concerns the next read of the property, and returns false if that will be a plain read.
  bool begin_increment(uint64_t id, bool relationship, PropertyKeyId key);
  void end_increment() { expected_increment_.property = 0; }
  bool has_increments() const { return !increments_.empty(); }
  bool increments_key(PropertyKeyId key) const;
  TermSet counters() const;  // the terms that the increments so far have written
  void read_counters();      // adds plain reads of them
  bool has_read_index(IndexId index) const;

 private:
  friend bool conflicts(const ReadSet& read, const class WriteSet& written);
  struct Increment {
    uint64_t property = 0, all_properties = 0;  // terms
    PropertyKeyId key = kNoToken;
  };
  bool is_counter(uint64_t property) const;
  bool read(uint64_t term, uint64_t kind);
  bool try_log(uint64_t term, uint64_t kind);
  void read_index(IndexId index);
  void read_whole(uint64_t term);
  void add_lock_term(uint64_t id, bool relationship, bool exclusive);
  bool crowded() const { return earlier_words_ + terms_.words() >= TermSet::kCrowdedWords; }

  TermSet terms_, exclusive_locks_;
  std::vector<IndexRangeRead> ranges_;
  size_t earlier_words_ = 0, earlier_ranges_ = 0;
  Outline outline_;
  IndexId last_index_ = kNoToken;  // of the last read_index()
  std::vector<LoggedRead> log_;
  std::vector<uint64_t> full_kinds_;  // the log takes no more reads of these kinds
  std::vector<Increment> increments_;
  Increment expected_increment_;
  bool is_interactive_ = false, has_locks_ = false;
  bool system_records_read_ = false;
  bool rules_read_ = false;
  bool whole_graph_ = false;
};

// The terms that a change set wrote: old and new values.
class WriteSet {
 public:
  // Call before an entity's first write. Nobody has read it, so its own values stay out of the outline.
  void note_created(uint64_t id, bool relationship) { created_[relationship] = id; }
  void write_entity(uint64_t id, bool relationship);  // created or deleted
  void write_property(uint64_t id, bool relationship, PropertyKeyId key);
  void note_removed(uint64_t id, bool relationship, PropertyKeyId key);  // in addition to write_property()
  void write_labels(NodeId id);
  void write_label(NodeId id, LabelId label);                      // added to an existing node, or removed
  void write_relationship(TypeId type, NodeId start, NodeId end);  // created or deleted: the adjacency of both ends
  void write_label_membership(LabelId label);
  void write_any_node();
  void write_type_membership(TypeId type);
  void write_index_key(IndexId index, std::string_view key, std::span<const size_t> prefix_lengths);
  void write_name(NameKind kind, std::string_view name);  // a new one
  void write_indexes();
  void write_dropped_index(IndexId index);
  void write_rules();
  void write_system_records();
  void write_receipt(std::string_view id);
  void write_history();                     // concerns only transactions that depend on the whole database
  void add_intent(const LoggedRead& read);  // as if the data of that read had been overwritten
  bool overwrites(const LoggedRead& read) const;
  void add(const WriteSet& other);
  void add_locks(const ReadSet& read) { terms_.add(read.exclusive_locks()); }
  void add_terms(const TermSet& terms) { terms_.add(terms); }
  void remove_terms(const TermSet& terms) { terms_ = terms_.without(terms); }
  WriteSet take_news();  // at least the writes since the last call
  bool is_consistent() const { return terms_.is_consistent(); }
  bool has_written_system_records() const { return system_records_written_; }
  void write_everything();
  bool has_written_everything() const { return terms_.is_everything(); }
  bool empty() const { return terms_.empty(); }
  const TermSet& terms() const { return terms_; }
  bool wrote(uint64_t term) const { return terms_.contains(term); }
  bool wrote_entity(uint64_t id, bool relationship) const;           // see write_entity()
  bool may_have_written(IndexId index, std::string_view key) const;  // an entry with these first values
  size_t size() const { return terms_.size(); }
  size_t heap_bytes() const;
  const Outline& outline() const { return outline_; }

 private:
  friend bool conflicts(const ReadSet& read, const WriteSet& written);
  bool wrote_within(const IndexRangeRead& range) const;
  void write_whole(uint64_t term);
  void add_all_but_terms(const WriteSet& other, size_t first_index_key);
  void write_adjacency(NodeId id, Direction direction, TypeId type);

  TermSet terms_;
  struct IndexKeyWritten {
    IndexId index;
    uint32_t end;  // in index_key_bytes_
  };
  std::vector<IndexKeyWritten> index_keys_;
  std::string index_key_bytes_;
  size_t taken_index_keys_ = 0;
  Outline outline_;
  std::array<uint64_t, 2> created_{kNoId, kNoId};  // the last node and relationship
  bool system_records_written_ = false;
  bool index_keys_lost_ = false, has_taken_loss_ = false;
};

// True if `written` changed something that was read.
bool conflicts(const ReadSet& read, const WriteSet& written);

}  // namespace graft::graph
