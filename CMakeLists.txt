cmake_minimum_required(VERSION 4.4)
project(graft VERSION 0.11.0 LANGUAGES C CXX)  # set by scripts/version.py

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan would read every file twice
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
# NDEBUG leaves out the libraries' debug code, which the sanitizers' builds keep. Our CHECKs do not depend on it.
# Line tables would take a tenth of the build, and packages strip them. Crash reports need only the symbol table.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_C_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")
set(CMAKE_C_FLAGS_DEBUG "-O0 -g")
set(CMAKE_CXX_FLAGS_QUICK "-O0")
set(CMAKE_C_FLAGS_QUICK "-O0")

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Graft needs GCC 16, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
    "Remove the folder build and run make, which installs that version.")
endif()
# Each new optimiser finds new things to warn of, often wrongly. That must not stop a user's build.
set(tested_compiler OFF)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION MATCHES "^16\\.")
  set(tested_compiler ON)
endif()
option(GRAFT_WERROR "Treat warnings as errors" ${tested_compiler})
set(GRAFT_SANITIZER "" CACHE STRING "Empty, 'address' (with undefined) or 'thread'")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Cargo)
include(GraftLayer)

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  # Without absolute paths, all checkouts on a machine share the cache. Precompiled headers need the sloppiness.
  set(ccache_settings CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime)
  # ccache does not recognise GCC behind a script. It would then rebuild the precompiled headers in each checkout, and
  # with them every object.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    list(APPEND ccache_settings CCACHE_COMPILERTYPE=gcc)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER env ${ccache_settings} ${CCACHE_PROGRAM})
  add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
endif()
find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM)
  add_link_options(-fuse-ld=mold)
endif()

add_compile_options(-Wall -Wextra -Wno-missing-field-initializers -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # GCC spends a tenth of its time on garbage collection unless it may use 1 GB
  add_compile_options(--param=ggc-min-heapsize=1000000)
  # These warnings depend on inlining, and are often wrong about unions and std::string.
  add_compile_options(-Wno-maybe-uninitialized -Wno-restrict)
  add_compile_options(-Wno-cpp)  # Debian's Abseil includes <ciso646>, which warns that it is obsolete
endif()
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")  # members on different processors must compute the same results
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
if(GRAFT_WERROR AND NOT GRAFT_SANITIZER)  # instrumented code draws false warnings
  add_compile_options(-Werror)
endif()
if(GRAFT_SANITIZER STREQUAL "address")
  set(CMAKE_CXX_FLAGS_RELEASE "-Og -g1")  # compiles a third faster than -O1, and runs a quarter slower
  set(CMAKE_C_FLAGS_RELEASE "-Og -g1")
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined -no-pie)  # relocating would take half of a short run
elseif(GRAFT_SANITIZER STREQUAL "thread")
  set(CMAKE_CXX_FLAGS_RELEASE "-O1 -g1")  # -Og would compile hardly faster, and run half as fast
  set(CMAKE_C_FLAGS_RELEASE "-O1 -g1")
  add_compile_options(-fsanitize=thread -Wno-tsan)  # Asio's fences, which TSan does not support, come with mutexes
  add_link_options(-fsanitize=thread)
endif()

find_package(Threads REQUIRED)
enable_testing()
add_subdirectory(src)
include(Shell)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT GRAFT_SANITIZER)  # the other builds are only for development
  include(Manual)
endif()
if(GRAFT_SANITIZER STREQUAL "address")
  add_subdirectory(tests/fuzz)
endif()
if(NOT GRAFT_SANITIZER)  # sanitizer builds are too slow to measure
  add_subdirectory(bench)
  include(Install)
endif()
