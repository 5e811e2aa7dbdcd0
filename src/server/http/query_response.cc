#include "server/http/query_response.h"

#include <fmt/format.h>

#include <limits>
#include <utility>

#include "graph/value/json_text.h"
#include "server/bolt/summary.h"
#include "server/bolt/value_codec.h"
#include "server/statement/statement.h"

namespace graft::server {
namespace {

using graph::Map;
using graph::Value;
using graph::ValueType;

constexpr size_t kJsonBatchBytes = 256 << 10;
constexpr size_t kMaxJsonRowBytes = 64 << 20;
constexpr size_t kFreeJsonBytes = 2 << 20;  // more is charged to the pool

// "nodes-created" -> "nodesCreated"
std::string camel_case(std::string_view words) {
  std::string name;
  for (size_t i = 0; i < words.size(); ++i) {
    if (words[i] == '-') {
      name += static_cast<char>(words[++i] - 'a' + 'A');
    } else {
      name += words[i];
    }
  }
  return name;
}

// Bolt's plan under the names of the Query API.
Value plan(const Value& bolt) {
  Map map;
  for (const auto& [key, value] : bolt.as_map()) {
    if (key == "children") {
      graph::List children;
      for (const Value& child : value.as_list()) children.push_back(plan(child));
      map.emplace_back(key, Value::list(std::move(children)));
    } else {
      map.emplace_back(key == "args" ? "arguments" : key == "rows" ? "records" : key, value);
    }
  }
  return Value::map(std::move(map));
}

}  // namespace

Value QueryResponse::counters(const Value& metadata, std::string (*rename)(std::string_view)) {
  const Value* stats = metadata.find("stats");
  Map map;
  for (const char* flag : {"contains-updates", "contains-system-updates"})
    map.emplace_back(rename(flag), Value::boolean(stats != nullptr && stats->find(flag) != nullptr));
  for (const std::string_view name : counter_names()) {
    const Value* count = stats == nullptr ? nullptr : stats->find(name);
    map.emplace_back(rename(name), count == nullptr ? Value::integer(0) : *count);
  }
  return Value::map(std::move(map));
}

Value QueryResponse::error_of(std::string_view code, std::string_view message) {
  return Value::map({{"code", Value::string(code)}, {"message", Value::string(failure_text(message))}});
}

void QueryResponse::summarize(const Value& metadata) {
  if (std::exchange(progress_.in_result, false) && contents().counters)
    summary_.emplace_back("counters", counters(metadata, camel_case));
  if (const Value* found = metadata.find("notifications")) summary_.emplace_back("notifications", *found);
  if (const Value* found = metadata.find("plan")) summary_.emplace_back("queryPlan", plan(*found));
  if (const Value* found = metadata.find("profile")) summary_.emplace_back("profiledQueryPlan", plan(*found));
  if (const Value* found = metadata.find("bookmark")) summary_.emplace_back("bookmarks", Value::list({*found}));
  if (const Value* found = metadata.find("type")) summary_.emplace_back("queryType", *found);
}

Status QueryResponse::read(std::string_view answers, Effort effort) {
  const size_t size_before = text_.size();
  const Progress before = progress_;
  const Status status = with_memory_errors([&] { return convert(answers, effort); });
  if (status.ok()) return status;
  // Drop the whole batch, so that the response stays valid JSON.
  text_.resize(size_before);
  text_.shrink_to_fit();
  progress_ = before;
  waiting_.clear();
  return status;
}

Status QueryResponse::convert(std::string_view answers, Effort effort) {
  reader_.set_limit(std::numeric_limits<size_t>::max() / 2);  // our own session's messages
  std::vector<std::string> messages;
  GRAFT_TRY(reader_.feed(answers, &messages));
  for (std::string& message : messages) waiting_bytes_ += waiting_.emplace_back(std::move(message)).size();
  while (has_more() && text_.size() < kJsonBatchBytes) {
    PackReader in(waiting_.front());
    if (static_cast<ReplyTag>(in.next().tag) != ReplyTag::kRecord) {
      GRAFT_TRY(keep_answer(waiting_.front()));
    } else if (effort == Effort::kFull) {
      GRAFT_TRY(append_row(&in, text_.size() + kMaxJsonRowBytes));
    } else if (const size_t start = text_.size(); !append_row(&in, kJsonBatchBytes).ok()) {
      text_.resize(start);
      break;
    }
    waiting_bytes_ -= waiting_.front().size();
    waiting_.pop_front();
  }
  const size_t held = text_.size() + waiting_bytes_;
  if (memory_.resize(held > kFreeJsonBytes ? held : 0)) return {};
  return memory_.refusal("a row of this size");
}

// max_bytes: for all of text_.
Status QueryResponse::append_row(PackReader* in, size_t max_bytes) {
  if (!events_ && progress_.had_rows) text_ += ',';
  GRAFT_TRY(write_row(in, max_bytes));
  if (text_.size() > max_bytes) {
    return Error{
        ErrorCode::kRequestInvalid,
        fmt::format("A row takes more than {} MB: return smaller rows, or use a driver.", kMaxJsonRowBytes >> 20)};
  }
  progress_.had_rows = true;
  return {};
}

Status QueryResponse::write_row(PackReader* in, size_t max_bytes) {
  if (events_) begin_event("Record");
  // A row is a list of values, not a value itself.
  text_ += '[';
  const uint32_t columns = in->next().size;
  for (uint32_t i = 0; i < columns && text_.size() <= max_bytes; ++i) {
    if (i > 0) text_ += ',';
    GRAFT_TRY(append_json(in, form_, max_bytes, &text_));
  }
  text_ += events_ ? "]}\n" : "]";
  return {};
}

Status QueryResponse::keep_answer(std::string_view message) {
  const Result<BoltReply> reply = BoltReply::decode(message);
  if (!reply.ok())
    return Error{ErrorCode::kRequestInvalid, reply.error().message + " Use a driver to get this plan or summary."};
  answers_.push_back(*reply);
  if (const Value* fields = reply->body.find("fields")) {
    begin(*fields);
    progress_ = {.results = progress_.results + 1, .in_result = true};
  } else if (reply->tag == ReplyTag::kSuccess) {
    summarize(reply->body);
  }
  return {};
}

void QueryResponse::begin(const Value& fields) {
  if (events_) {
    begin_event("Header");
    text_ += R"({"fields":)";
    append_value(fields);
    text_ += "}}\n";
  } else {
    text_ += R"({"data":{"fields":)";
    append_value(fields);
    text_ += R"(,"values":[)";
  }
}

void QueryResponse::end(const Map& more) {
  summary_.insert(summary_.end(), more.begin(), more.end());
  if (events_) {
    if (!begun()) begin_event("Header");
    if (!begun()) text_ += "{}}\n";
    begin_event("Summary");
    append_value(Value::map(summary_));
    text_ += "}\n";
    return;
  }
  text_ += begun() ? "]}" : "{";
  append_members(summary_, !begun());
  text_ += '}';
}

void QueryResponse::fail(std::string_view code, std::string_view message) {
  const Value errors = Value::list({error_of(code, message)});
  if (events_) {
    begin_event("Error");
    append_value(errors);
    text_ += "}\n";
    return;
  }
  text_ += begun() ? "]}" : "{";
  append_members({{"errors", errors}}, !begun());
  text_ += '}';
}

void QueryResponse::begin_event(std::string_view name) {
  text_ += R"({"$event":")";
  text_ += name;
  text_ += R"(","_body":)";
}

void QueryResponse::append_value(const Value& value) {
  std::string packed;
  PackWriter writer(&packed);
  encode_value(value, {}, nullptr, &writer);
  PackReader in(packed);
  static_cast<void>(append_json(&in, JsonForm::kPlain, SIZE_MAX, &text_));  // it has been decoded once already
}

void QueryResponse::append_members(const Map& members, bool first) {
  for (const auto& [name, value] : members) {
    if (!std::exchange(first, false)) text_ += ',';
    graph::append_json_string(name, &text_);
    text_ += ':';
    append_value(value);
  }
}

}  // namespace graft::server
