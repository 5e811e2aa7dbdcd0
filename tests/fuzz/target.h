#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace graft::fuzz {

using Inputs = std::vector<std::string>;

// A crash, a sanitizer's report or a failed EXPECT is a finding.
class Target {
 public:
  virtual ~Target() = default;
  virtual Inputs seeds() = 0;
  virtual void run(std::string_view input) = 0;
};

std::unique_ptr<Target> cypher_target(), regex_target(), fulltext_target();
std::unique_ptr<Target> bolt_target(), http_target(), query_api_target(), websocket_target();
std::unique_ptr<Target> token_target(), keyset_target(), tls_target(), member_target();
std::unique_ptr<Target> import_target();
std::unique_ptr<Target> changes_target(), pages_target(), backup_target();

// Collects string literals as seeds from the files below `folder` whose names end in `ending`. A literal stands between
// two `quote`s on one line, or between triple quotes.
Inputs literals_of_tests(const std::string& folder, const std::string& ending, std::string_view quote);

// Removes and returns the first byte, by which a target chooses among `count` readers.
inline size_t take_choice(std::string_view* input, size_t count) {
  if (input->empty()) return 0;
  const size_t choice = static_cast<unsigned char>(input->front()) % count;
  input->remove_prefix(1);
  return choice;
}

inline std::string with_choice(size_t choice, std::string_view input) {
  return static_cast<char>(choice) + std::string(input);
}

// Removes and returns the text before the first `separator`.
inline std::string take_until(std::string_view* input, char separator) {
  std::string part(input->substr(0, input->find(separator)));
  input->remove_prefix(std::min(part.size() + 1, input->size()));
  return part;
}

}  // namespace graft::fuzz
