# Divides a layer into a few large translation units, because every unit parses the common headers and instantiates
# their templates again. A unit should have at most about 12,000 lines, which take 2 GB to compile.
#
# A unit is written "LEVEL PATTERN...". The patterns are globs below the layer's folder, without ".cc", and "**" stands
# for all files. A file belongs to the first unit that matches it. The remaining files form one unit of the level `hot`.
#
#   level   for
#   loops   the inner loops of whole-graph queries, which only -O3 vectorises, and the steps of writing one value, which
#           are inlined into each other only within a small unit
#   core    storage, the graph, algorithms and the execution of statements
#   hot     other code on the path of every request or commit
#   warm    code that runs once for each new statement, connection or call
#   cold    code whose speed does not matter
#
# The standard library's assertions turn an index out of range into a crash of the guilty statement, instead of silent
# damage. Only `loops` and `core` cannot afford them.
set(unit_levels loops core hot warm cold)
set(options_of_loops -O3)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # the default budget for inlining runs out, which leaves a call for each row
  list(APPEND options_of_loops --param=inline-unit-growth=200)
endif()
set(options_of_core -O2)
set(options_of_hot -O2 -D_GLIBCXX_ASSERTIONS)
set(options_of_warm -O1 -D_GLIBCXX_ASSERTIONS)
set(options_of_cold -Og -D_GLIBCXX_ASSERTIONS)

if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT GRAFT_SANITIZER)
  set(optimised_build ON)
else()
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()

# Adds the library graft_<layer>, and in an optimised build one more library for each further level.
function(graft_add_units layer sources units)
  set(number 0)
  foreach(unit IN LISTS units ITEMS "hot **")
    string(REGEX MATCHALL "[^ \n]+" patterns "${unit}")
    list(POP_FRONT patterns level)
    if(NOT optimised_build)
      set(level hot)
    endif()
    set(matches ${sources})
    if(NOT patterns STREQUAL "**")
      list(TRANSFORM patterns REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/${layer}/\\1.cc")
      file(GLOB matches ${patterns})
    endif()
    math(EXPR number "${number} + 1")
    foreach(source ${matches})
      if(source IN_LIST sources)
        list(REMOVE_ITEM sources ${source})
        list(APPEND sources_of_${level} ${source})
        set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${layer}_${number})
      endif()
    endforeach()
  endforeach()

  foreach(level ${unit_levels})
    if(NOT sources_of_${level})
      continue()
    endif()
    set(library graft_${layer})
    if(TARGET ${library})
      set(library graft_${layer}_${level})
    endif()
    add_library(${library} STATIC ${sources_of_${level}})
    set_target_properties(${library} PROPERTIES UNITY_BUILD_MODE GROUP LINK_INTERFACE_MULTIPLICITY 4)
    graft_precompile(${library})
    set_property(TARGET graft_${layer} APPEND PROPERTY GRAFT_LIBRARIES_${level} ${library})
    if(optimised_build)
      target_compile_options(${library} PRIVATE ${options_of_${level}})
    endif()
    if(NOT library STREQUAL graft_${layer})  # the units of a layer call one another
      target_link_libraries(${library} PUBLIC graft_${layer})
      target_link_libraries(graft_${layer} PUBLIC ${library})
    endif()
  endforeach()
endfunction()

# Adds the libraries of the dependencies, level by level, to the target's own.
function(graft_inherit_units target)
  foreach(level ${unit_levels})
    set(all)
    foreach(dependency ${target} ${ARGN})
      if(TARGET ${dependency})
        get_property(libraries TARGET ${dependency} PROPERTY GRAFT_LIBRARIES_${level})
        list(APPEND all ${libraries})
      endif()
    endforeach()
    list(REMOVE_DUPLICATES all)
    set_property(TARGET ${target} PROPERTY GRAFT_LIBRARIES_${level} ${all})
  endforeach()
endfunction()

# Of several copies of an inline function the linker keeps the first, so the best optimised libraries come first.
function(graft_link_fastest_first program)
  graft_inherit_units(${program} ${ARGN})
  foreach(level ${unit_levels})
    get_property(libraries TARGET ${program} PROPERTY GRAFT_LIBRARIES_${level})
    target_link_libraries(${program} PRIVATE ${libraries})
  endforeach()
  target_link_libraries(${program} PRIVATE ${ARGN})
endfunction()
