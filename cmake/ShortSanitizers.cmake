# The programs of the sanitizers' short tier, in build/short-asan/bin and build/short-tsan/bin. They belong to the release
# build, because linking its objects for the code that is not under test saves much of a cold build.
#
# Uninstrumented code causes no false report of ASan, so ASan takes even the tests' objects from the release build. TSan
# does not see the atomics of such code, so every layer that shares data between threads in this tier is instrumented.
set(short_asan_options -fsanitize=address,undefined -fno-sanitize-recover=all)
set(short_tsan_options -fsanitize=thread)
# ASan's check for a use after return reads thread-local data in most calls. That is slow in a shared library, so a
# static runtime halves the tests' time.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(short_asan_link_options -static-libasan -static-libubsan)
endif()

# Compiles the sources of the targets again, in the same units, as the object library <sanitizer>_<name>.
function(graft_instrument sanitizer name)
  set(copy ${sanitizer}_${name})
  if(TARGET ${copy})
    return()
  endif()
  add_library(${copy} OBJECT EXCLUDE_FROM_ALL)
  foreach(original ${ARGN})
    get_target_property(sources ${original} SOURCES)
    target_sources(${copy} PRIVATE ${sources})
  endforeach()
  foreach(property UNITY_BUILD_MODE UNITY_BUILD_BATCH_SIZE)
    get_property(value TARGET ${ARGV2} PROPERTY ${property})
    set_property(TARGET ${copy} PROPERTY ${property} ${value})
  endforeach()
  target_include_directories(${copy} PRIVATE $<TARGET_PROPERTY:${ARGV2},INCLUDE_DIRECTORIES>)
  target_compile_definitions(${copy} PRIVATE $<TARGET_PROPERTY:${ARGV2},COMPILE_DEFINITIONS>)
  # -Og compiles as fast as -O0, and a quarter faster than -O1. Instrumented code draws false warnings.
  target_compile_options(${copy} PRIVATE ${short_${sanitizer}_options} -Og -g1 -UNDEBUG -D_GLIBCXX_ASSERTIONS -w)
  graft_precompile(${copy})
endfunction()

# graft_short_program(<sanitizer> <program> <target with the program's own objects> <instrumented layers...>)
function(graft_short_program sanitizer program own)
  set(target short_${sanitizer}_${program})
  add_executable(${target} EXCLUDE_FROM_ALL)
  foreach(layer ${ARGN})
    set(libraries graft_${layer})
    foreach(level ${unit_levels})
      get_property(of_level TARGET graft_${layer} PROPERTY GRAFT_LIBRARIES_${level})
      if(graft_${layer}_${level} IN_LIST of_level)
        list(APPEND libraries graft_${layer}_${level})
      endif()
    endforeach()
    graft_instrument(${sanitizer} ${layer} ${libraries})
    target_sources(${target} PRIVATE $<TARGET_OBJECTS:${sanitizer}_${layer}>)
  endforeach()
  # The linker keeps the first copy of an inline function, and takes from the release's libraries only what is missing.
  target_sources(${target} PRIVATE $<TARGET_OBJECTS:${own}>)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  list(REMOVE_ITEM libraries jemalloc)  # sanitizers have their own allocator
  target_link_libraries(${target} PRIVATE ${libraries})
  target_link_options(${target} PRIVATE ${short_${sanitizer}_options} ${short_${sanitizer}_link_options})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${program} LINKER_LANGUAGE CXX
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/short-${sanitizer}/bin)
endfunction()

graft_short_program(asan storage_test storage_test base storage)
graft_short_program(asan graph_test graph_test base storage graph)

foreach(own env_test replication_test lgraph_server_main)
  graft_instrument(tsan ${own} ${own})
endforeach()
set(replica_layers base env storage graph raft replication)
graft_short_program(tsan env_test tsan_env_test base env testing)
graft_short_program(tsan replication_test tsan_replication_test ${replica_layers} testing)
graft_short_program(tsan lgraph_server tsan_lgraph_server_main ${replica_layers} backup cypher server)
