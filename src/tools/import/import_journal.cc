#include "tools/import/import_journal.h"

#include <set>

#include "base/checksum.h"
#include "base/codec.h"
#include "env/ordered_tasks.h"
#include "env/posix/random.h"
#include "tables/bad_input.h"

namespace graft::tools {
namespace {

using JournalStep = ImportJournal::Step;

// A journal has one header, then the answers, and then the steps. A step is one kNote, or else kStep and finally kDone
// or kWithdrawn. A transaction has a second kStep, which adds its results. Only the last step may be incomplete.
enum class JournalRecord : uint8_t { kHeader = 1, kAnswer, kStep, kDone, kWithdrawn, kNote };

constexpr std::string_view kJournalPrefix = ".lgraph_import-";  // hidden, because a folder's other files are input

std::string journal_record(JournalRecord kind, const std::vector<std::string>& texts = {}) {
  std::string record(1, static_cast<char>(kind));
  for (const std::string& text : texts) ByteWriter(&record).bytes(text);
  return record;
}

std::vector<std::string> texts_of_record(std::string_view record) {
  std::vector<std::string> texts;
  for (ByteReader in(record.substr(1)); in.ok() && !in.done();) texts.emplace_back(in.bytes());
  return texts;
}

std::string record_of_step(JournalRecord kind, const JournalStep& step) {
  const CommitEvidence& evidence = step.evidence;
  std::string record = journal_record(kind, {step.result, evidence.key, evidence.earlier_key});
  ByteWriter out(&record);
  for (const uint64_t number :
       {step.count, step.digest, uint64_t{step.is_refusal}, uint64_t{evidence.is_complete},
        static_cast<uint64_t>(evidence.witness.kind), evidence.witness.id, evidence.witness.digest})
    out.varint(number);
  for (const auto* names : {&evidence.witness.labels, &evidence.witness.keys}) {
    out.varint(names->size());
    for (const std::string& name : *names) out.bytes(name);
  }
  for (const auto& [first, count] : step.nodes) {
    out.varint(first);
    out.varint(count);
  }
  return record;
}

JournalStep step_of_record(std::string_view record) {
  ByteReader in(record.substr(1));
  JournalStep step;
  CommitEvidence& evidence = step.evidence;
  for (std::string* text : {&step.result, &evidence.key, &evidence.earlier_key}) *text = in.bytes();
  step.count = in.varint();
  step.digest = in.varint();
  step.is_refusal = in.varint() != 0;
  evidence.is_complete = in.varint() != 0;
  evidence.witness.kind = static_cast<Witness::Kind>(in.varint());
  evidence.witness.id = in.varint();
  evidence.witness.digest = in.varint();
  for (auto* names : {&evidence.witness.labels, &evidence.witness.keys})
    for (uint64_t count = in.varint(); count != 0 && in.ok(); --count) names->emplace_back(in.bytes());
  while (in.ok() && !in.done()) {
    const graph::NodeId first = in.varint();
    step.nodes.emplace_back(first, in.varint());
  }
  return step;
}

// The header has the options, and then each file's path and checksum.
Result<std::vector<std::string>> journal_header(env::FileSystem& files, const ImportCommand& command) {
  std::vector<std::string> texts{command.options};
  std::string buffer(size_t{1} << 16, '\0');
  for (const std::string& path : std::set(command.inputs.begin(), command.inputs.end())) {
    GRAFT_TRY_ASSIGN(const auto file, files.open(path, env::OpenMode::kRead));
    GRAFT_TRY_ASSIGN(const uint64_t size, file->size());
    uint64_t sum = 0;
    for (uint64_t offset = 0; offset < size; offset += buffer.size()) {
      const size_t bytes = std::min<uint64_t>(buffer.size(), size - offset);
      GRAFT_TRY(file->read_at(offset, buffer.data(), bytes));
      sum = checksum64({buffer.data(), bytes}, sum);
    }
    texts.insert(texts.end(), {path, std::to_string(sum)});
  }
  return texts;
}

Error changed_input(const std::vector<std::string>& before, const std::vector<std::string>& now) {
  const auto place = static_cast<size_t>(std::ranges::mismatch(before, now).in1 - before.begin());
  const size_t path = place - (place + 1) % 2;
  const std::string change =
      before.size() != now.size() || place == 0 ? "files were added or removed" : before[path] + " has changed";
  return bad_input(
      "--resume: {} since the import began. Restore the files, or delete the imported data and import again without "
      "--resume",
      change);
}

std::string new_idempotency_key() {
  env::KernelRandom random;
  return fmt::format("lgraph_import-{:016x}{:016x}", random.next(), random.next());
}

}  // namespace

Result<std::unique_ptr<ImportJournal>> ImportJournal::open(env::FileSystem& files, Client client,
                                                           ImportCommand command) {
  if (command.resumes && !command.merges && !command.obstacle.empty())
    return bad_input("--resume: this import cannot be continued, because {}", command.obstacle);
  std::unique_ptr<ImportJournal> self(new ImportJournal(files, std::move(client), std::move(command)));
  if (self->command_.obstacle.empty()) GRAFT_TRY(self->open_file());
  return self;
}

Status ImportJournal::open_file() {
  path_ = fmt::format("{}{:016x}-{:016x}", kJournalPrefix, checksum64(command_.options), checksum64(command_.uri));
  const Status found = command_.resumes ? find_file_to_resume() : Status();
  if (command_.merges) command_.resumes = false;  // it needs no journal, and only settles the last commit in one
  else GRAFT_TRY(found);
  GRAFT_TRY_ASSIGN(const auto header, journal_header(files_, command_));
  std::vector<std::string> records;
  auto file = JournalFile::open(files_, path_, &records);
  if (!file.ok() && file.error().code == ErrorCode::kUnavailable)
    return bad_input("the same import is running in another process: wait for its end, or stop it");
  if (!file.ok() && command_.resumes) return file.error();
  if (!file.ok()) {
    abandon_after(file.error());
    return {};
  }
  file_ = std::move(*file);
  GRAFT_TRY(read_records(records));
  if (command_.merges) {
    // The probe keeps a commit that is still on its way from arriving after this run has read the keys.
    const Result<bool> outcome = pending_ ? was_committed(client_, pending_->evidence) : false;
    if (!outcome.ok() && outcome.error().code != ErrorCode::kInvalidArgument) return outcome.error();
  } else if (pending_ || !earlier_steps_.empty()) {
    const std::vector<std::string> before = texts_of_record(records.front());
    if (command_.resumes) return before == header ? resume() : changed_input(before, header);
    if (before == header) GRAFT_TRY(check_not_repeated());
  }
  answers_.clear();
  earlier_steps_.clear();
  pending_.reset();
  abandon_after(file_->clear());
  append(journal_record(JournalRecord::kHeader, header));
  // Some file systems cannot sync a directory. The journal then still outlives the process.
  [[maybe_unused]] const Status synced = files_.sync_directory(".");
  return {};
}

// A journal that lacks a step would let --resume store that step again, so such a journal must not stay.
void ImportJournal::abandon_after(const Status& written) {
  if (written.ok()) return;
  command_.obstacle =
      fmt::format("its journal cannot be written to the working directory ({})", written.error().message);
  const bool is_gone = file_ == nullptr || files_.remove(path_).ok() || file_->clear().ok();
  file_ = nullptr;
  fmt::print(stderr, "Warning: --resume {} for this import, because {}.\n",
             is_gone ? "will not work" : "must not be used", escape_controls(command_.obstacle));
}

Status ImportJournal::find_file_to_resume() {
  GRAFT_TRY_ASSIGN(std::vector<std::string> names, files_.list("."));
  if (std::ranges::count(names, path_) != 0) return {};
  std::erase_if(names, [](const std::string& name) { return !name.starts_with(kJournalPrefix); });
  std::string others;
  std::vector<std::string> alike;  // these differ only in the URI
  for (const std::string& name : names) {
    if (name.starts_with(path_.substr(0, path_.rfind('-')))) alike.push_back(name);
    GRAFT_TRY_ASSIGN(const std::string content, files_.read_file(name));
    const std::string_view header = ByteReader(content).bytes();
    if (header.size() > 1) others += "\n  " + escape_controls(abbreviated(texts_of_record(header).front(), 2000));
  }
  if (alike.size() > 1)
    return bad_input("--resume: this import is unfinished on several servers: give the --uri of its first run");
  if (alike.size() == 1) {
    path_ = alike.front();
    return {};
  }
  if (others.empty())
    return bad_input(
        "--resume: the working directory has no journal of an unfinished import. The import has finished, has stored "
        "nothing, or ran in another directory");
  return Error{
      ErrorCode::kInvalidArgument,
      "--resume: the options must be those of the first run. The unfinished imports of this directory have these:" +
          others};
}

Status ImportJournal::read_records(const std::vector<std::string>& records) {
  for (const std::string& record : records) {
    const auto kind = static_cast<JournalRecord>(record[0]);
    if (kind == JournalRecord::kAnswer && record.size() > 1) {
      const std::vector<std::string> texts = texts_of_record(record);
      answers_[texts.front()].assign(texts.begin() + 1, texts.end());
    } else if (kind == JournalRecord::kStep) {
      pending_ = step_of_record(record);
    } else if (kind == JournalRecord::kWithdrawn) {
      pending_.reset();
    } else if (kind == JournalRecord::kNote && !pending_) {
      earlier_steps_.push_back(step_of_record(record));
    } else if (kind == JournalRecord::kDone && pending_) {
      earlier_steps_.push_back(*std::exchange(pending_, std::nullopt));
    } else if (kind != JournalRecord::kHeader) {
      return bad_input("the journal {} is damaged, or another version wrote it: delete that file", path_);
    }
  }
  return {};
}

Status ImportJournal::check_last_commit_is_stored() {
  const auto has_key = [](const Step& step) { return !step.evidence.key.empty(); };
  const auto last = std::find_if(earlier_steps_.rbegin(), earlier_steps_.rend(), has_key);
  if (last == earlier_steps_.rend()) return {};
  GRAFT_TRY_ASSIGN(const bool is_stored, is_still_stored(client_, last->evidence));
  if (is_stored) return {};
  return bad_input(
      "--resume: the database lacks rows that the import has stored, or no longer tells because its idempotencyWindow "
      "has passed. Check --uri. Otherwise delete any imported data, and import again without --resume");
}

Status ImportJournal::resume() {
  if (pending_ && pending_->evidence.key.empty()) return bad_input("--resume: {}", how_to_go_on());
  GRAFT_TRY(check_last_commit_is_stored());  // first, since another database would give a wrong outcome
  if (const std::optional<Step> last = pending_) {
    GRAFT_TRY_ASSIGN(const bool is_committed, settle_pending_step());
    if (is_committed) earlier_steps_.push_back(*last);
    GRAFT_TRY(check_last_commit_is_stored());
  }
  last_key_.clear();  // that receipt may be about to expire
  has_committed_ = !earlier_steps_.empty();
  if (!has_committed_) answers_.clear();
  for (const Step& step : earlier_steps_) earlier_nodes_.insert(step.nodes.begin(), step.nodes.end());
  return {};
}

// Without --resume, the same command would store the rows of its unfinished run again.
Status ImportJournal::check_not_repeated() {
  for (const Step* step :
       {pending_ ? &*pending_ : nullptr, earlier_steps_.empty() ? nullptr : &earlier_steps_.back()}) {
    if (step == nullptr || !step->evidence.witness.exists()) continue;
    GRAFT_TRY_ASSIGN(const WitnessState state, look_at_witness(client_, step->evidence));
    if (state == WitnessState::kSame)
      return bad_input(
          "an unfinished run of this command has stored rows: add --resume to continue it. To store all rows again, "
          "delete the file {} first",
          path_);
  }
  return {};
}

bool ImportJournal::is_node_of_earlier_run(graph::NodeId node) const {
  const auto after = earlier_nodes_.upper_bound(node);
  return after != earlier_nodes_.begin() && node - std::prev(after)->first < std::prev(after)->second;
}

Result<std::vector<std::string>> ImportJournal::recall(const std::string& question,
                                                       const std::function<Result<std::vector<std::string>>()>& ask) {
  if (const auto known = answers_.find(question); known != answers_.end()) return known->second;
  GRAFT_TRY_ASSIGN(std::vector<std::string> texts, ask());
  answers_[question] = texts;
  texts.insert(texts.begin(), question);
  append(journal_record(JournalRecord::kAnswer, texts));
  return answers_[question];
}

std::optional<JournalStep> ImportJournal::take_earlier_step() {
  if (earlier_steps_.empty()) return std::nullopt;
  Step step = std::move(earlier_steps_.front());
  earlier_steps_.pop_front();
  return step;
}

void ImportJournal::append(const std::string& record) {
  if (file_) abandon_after(file_->append(record));
}

void ImportJournal::begin(Step step) {
  GRAFT_CHECK(earlier_steps_.empty() && !pending_);
  append(record_of_step(JournalRecord::kStep, step));
  if (file_) abandon_after(file_->sync());
  pending_ = std::move(step);
}

// The record needs no sync, and may even wait for the next one: if it is lost, the next run asks the server.
void ImportJournal::finish() {
  GRAFT_CHECK(pending_.has_value());
  const Step step = std::exchange(pending_, std::nullopt).value_or(Step());
  has_committed_ = true;
  if (!step.evidence.key.empty()) last_key_ = step.evidence.key;
  [[maybe_unused]] const Status written = file_ ? file_->append(journal_record(JournalRecord::kDone)) : Status();
}

void ImportJournal::note(const Step& step) {
  GRAFT_CHECK(earlier_steps_.empty() && !pending_);
  has_committed_ = has_committed_ || !step.is_refusal;
  append(record_of_step(JournalRecord::kNote, step));
}

void ImportJournal::withdraw() {
  pending_.reset();
  append(journal_record(JournalRecord::kWithdrawn));
}

Result<bool> ImportJournal::settle_pending_step() {
  GRAFT_CHECK(pending_.has_value());
  const CommitEvidence evidence = pending_.value_or(Step()).evidence;
  GRAFT_TRY_ASSIGN(const bool is_committed, was_committed(client_, evidence));
  if (is_committed && !evidence.is_complete)
    return bad_input(
        "the journal lacks the results of the last transaction, probably after a crash of this machine. Delete the "
        "imported data, and import it again");
  if (is_committed) finish();
  else withdraw();
  return is_committed;
}

// The key is synced while the server works, so that no commit is unknown to the journal even after a crash of the
// machine. The results survive the end of the process at once, and reach the disk with the next step.
Status ImportJournal::run_and_record(Step* step, const std::function<Status(Step*)>& work) {
  GRAFT_CHECK(earlier_steps_.empty() && !pending_);
  append(record_of_step(JournalRecord::kStep, *step));
  pending_ = *step;
  env::OrderedTasks<Status> sync(sync_thread_);
  sync.add([this] { return file_ ? file_->sync() : Status(); });
  Status done = work(step);
  if (done.ok()) done = observe_witness(client_, &step->evidence);
  abandon_after(sync.take());
  GRAFT_TRY(done);
  step->evidence.is_complete = true;
  pending_ = *step;
  append(record_of_step(JournalRecord::kStep, *step));
  return {};
}

// Each attempt has a key of its own. The answer of a receipt would not do, since a batch's node ids do not fit into it.
Status ImportJournal::commit(const Step& step, const std::function<Status(Step*)>& work) {
  if (last_key_.empty()) {
    const std::string key = new_idempotency_key();
    GRAFT_TRY(commit_empty_transaction(client_, key));
    last_key_ = key;
  }
  Status unsettled;
  GRAFT_TRY(Client::repeat_until_done([&]() -> Status {
    Step attempt = step;
    attempt.evidence = {.key = new_idempotency_key(), .earlier_key = last_key_};
    Status sent = client_.transaction([&] { return run_and_record(&attempt, work); }, attempt.evidence.key);
    if (!pending_) return sent;
    if (sent.ok()) {
      finish();
      return sent;
    }
    // With a key, the server reports an unknown outcome as a retryable error.
    if (!attempt.evidence.is_complete ||
        (!is_retryable(sent.error().code) && sent.error().code != ErrorCode::kUnknownOutcome)) {
      withdraw();
      return sent;
    }
    const Result<bool> is_committed = settle_pending_step();
    if (!is_committed.ok()) unsettled = is_committed.error();
    return is_committed.ok() && !*is_committed ? sent : Status();
  }));
  return unsettled;
}

std::string ImportJournal::how_to_go_on() const {
  if (command_.merges) return "To continue the import, repeat the command, with or without --resume.";
  const bool is_unknowable = pending_ && pending_->evidence.key.empty();
  if (file_ && !is_unknowable) return "To continue the import, repeat the command in this directory with --resume.";
  return fmt::format(
      "The import cannot be continued, because {}. Delete the imported data before you repeat the command.",
      is_unknowable ? "its last statement may or may not have taken effect" : command_.obstacle);
}

Status ImportJournal::close(Status outcome) {
  if (!outcome.ok() && has_committed()) {
    const ErrorCode code = outcome.error().code;
    const bool is_unknowable = pending_ && pending_->evidence.key.empty();
    // If the server has refused a script's statement, the error already says which statements are stored.
    if (!is_unknowable || is_retryable(code) || code == ErrorCode::kUnknownOutcome)
      outcome = Error{code, outcome.error().message + '\n' + how_to_go_on()};
    if (!is_unknowable) return outcome;
  }
  if (!file_) return outcome;
  if (const Status removed = files_.remove(path_); !removed.ok())
    fmt::print(stderr, "Warning: {}\n", escape_controls(removed.error().message));
  return outcome;
}

}  // namespace graft::tools
