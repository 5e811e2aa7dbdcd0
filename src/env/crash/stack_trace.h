#pragma once

#include <string>

namespace graft::env {

// The innermost functions on the calling thread's stack, in one line: "inner() <- outer() <- ...".
std::string stack_trace();

}  // namespace graft::env
