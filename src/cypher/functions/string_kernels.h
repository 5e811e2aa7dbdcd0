#pragma once

// The kernels (kernel.h) of functions and operators on strings.

#include "cypher/functions/kernel.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher {

bool left_kernel(KernelCall& call);
bool right_kernel(KernelCall& call);
bool substring_kernel(KernelCall& call);
bool length_kernel(KernelCall& call);
bool upper_kernel(KernelCall& call);
bool lower_kernel(KernelCall& call);
bool replace_kernel(KernelCall& call);
bool split_item_kernel(KernelCall& call);
bool to_string_kernel(KernelCall& call);
bool concatenate_kernel(KernelCall& call);  // ||
bool add_strings_kernel(KernelCall& call);  // +, which also joins an integer to a string

template <TrimSide side>
bool trim_kernel(KernelCall& call) {
  return map_words<std::string_view>(call, [](std::string_view text) { return trim(text, side); });
}

}  // namespace graft::cypher
