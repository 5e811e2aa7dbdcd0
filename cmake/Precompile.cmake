# Parses the libraries' common headers once for each set of compiler options, instead of once in every unit.
#
# The headers are named as system headers, so no path of a checkout enters the precompiled file, and ccache serves that
# file and its users to all checkouts.
set(precompiled_headers
  algorithm array atomic bit charconv chrono cmath deque functional map memory mutex optional set span string string_view
  unordered_map variant vector
  absl/container/btree_map.h absl/container/flat_hash_map.h absl/container/flat_hash_set.h fmt/format.h)
set(precompiled_test_headers random gmock/gmock.h gtest/gtest.h)

# graft_precompile(<target> [TESTS])
# The target's options may still change, so the header is chosen at the end of the folder's CMakeLists.txt.
function(graft_precompile target)
  cmake_language(EVAL CODE "cmake_language(DEFER CALL graft_share_precompiled_header ${target} ${ARGN})")
endfunction()

function(graft_share_precompiled_header target)
  get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
  set(headers ${precompiled_headers})
  if("TESTS" IN_LIST ARGN)
    list(APPEND headers ${precompiled_test_headers})
  endif()
  string(REPLACE "${CMAKE_SOURCE_DIR}" "" key "${options};${headers}")
  string(MD5 key "${key}")
  string(SUBSTRING ${key} 0 8 key)
  set(owner precompiled_${key})
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/empty.cc CONTENT "")
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
    set_target_properties(${owner} PROPERTIES COMPILE_OPTIONS "${options}" UNITY_BUILD OFF)
    target_link_libraries(${owner} PRIVATE fmt::fmt)
    list(TRANSFORM headers REPLACE "(.+)" "<\\1>")
    target_precompile_headers(${owner} PRIVATE ${headers})
  endif()
  target_precompile_headers(${target} REUSE_FROM ${owner})
  target_compile_options(${target} PRIVATE -fpch-preprocess)  # without it, ccache would parse the headers' text again
endfunction()
