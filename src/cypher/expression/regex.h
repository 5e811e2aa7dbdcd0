#pragma once

// Regular expressions from clients, within the statement's limits. Defined in eval_regex.cc.

#include <re2/re2.h>

#include <memory>
#include <string>
#include <string_view>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// The caller checks ok() for syntax errors. Throws for patterns that could not be interrupted.
std::unique_ptr<re2::RE2> compile_regex(QueryContext& context, const std::string& pattern);
// Whether the whole text matches.
bool matches_regex(QueryContext& context, const re2::RE2& regex, std::string_view text);

}  // namespace graft::cypher
