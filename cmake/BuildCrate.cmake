# A script for graft_crate (Cargo.cmake), which sets CARGO, PACKAGE, SOURCE and TARGET_DIR.
# With OUTPUT, it builds the crate and copies the artifact with that file name there. Without, it runs the crate's tests.

# Other build directories share TARGET_DIR, so one lock covers all steps. The lock lies beside that folder, because
# cargo cleans only a folder that it has created itself.
file(LOCK ${TARGET_DIR}.lock)

function(run_cargo command)
  set(options --release --locked --quiet --target-dir ${TARGET_DIR} --manifest-path ${SOURCE}/Cargo.toml)
  # Cargo goes by file times, and would take another checkout's crate for ours.
  execute_process(COMMAND ${CARGO} clean ${options} --package ${PACKAGE} COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${CARGO} ${command} ${options} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

# The crate's files relative to SOURCE, with those that `#[path]` takes from elsewhere.
function(list_sources result)
  file(GLOB_RECURSE sources RELATIVE ${SOURCE} ${SOURCE}/src/*)
  foreach(name ${sources})
    file(STRINGS ${SOURCE}/${name} attributes REGEX "^#\\[path = ")
    cmake_path(GET name PARENT_PATH folder)
    list(TRANSFORM attributes REPLACE ".*\"(.*)\".*" "${folder}/\\1")
    list(APPEND sources ${attributes})
  endforeach()
  set(${result} Cargo.toml Cargo.lock ${sources} PARENT_SCOPE)
endfunction()

# A hash of everything that decides the artifact, but not of the checkout's place.
function(hash_inputs result)
  execute_process(COMMAND ${CARGO} --version --verbose OUTPUT_VARIABLE inputs COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${CMAKE_COMMAND} -E environment OUTPUT_VARIABLE variables)
  string(REGEX MATCHALL "\n(CARGO_|RUST)[^\n]*" variables "\n${variables}")
  list(SORT variables)
  file(SHA256 ${CMAKE_CURRENT_FUNCTION_LIST_FILE} script)
  list_sources(sources)
  foreach(name ${sources})
    file(SHA256 ${SOURCE}/${name} content)
    string(APPEND inputs "${name} ${content}\n")
  endforeach()
  string(SHA256 hash "${script}${inputs}${variables}")
  set(${result} ${hash} PARENT_SCOPE)
endfunction()

if(NOT DEFINED OUTPUT)
  run_cargo(test)
  return()
endif()

hash_inputs(hash)
set(kept ${TARGET_DIR}.artifacts/${hash})
if(NOT EXISTS ${kept})
  run_cargo(build)
  hash_inputs(hash_after)
  if(NOT hash_after STREQUAL hash)
    message(FATAL_ERROR "${SOURCE} was changed while it was being built: build again")
  endif()
  cmake_path(GET OUTPUT FILENAME artifact)
  file(MAKE_DIRECTORY ${TARGET_DIR}.artifacts)
  file(COPY_FILE ${TARGET_DIR}/$ENV{CARGO_BUILD_TARGET}/release/${artifact} ${kept}.unfinished)
  file(RENAME ${kept}.unfinished ${kept})
endif()
execute_process(COMMAND ${CMAKE_COMMAND} -E copy ${kept} ${OUTPUT} COMMAND_ERROR_IS_FATAL ANY)
list_sources(sources)
list(TRANSFORM sources PREPEND ${SOURCE}/)
list(TRANSFORM sources REPLACE " " "\\\\ ")
list(JOIN sources " " sources)
string(REPLACE " " "\\ " target ${OUTPUT})
file(WRITE ${OUTPUT}.d "${target}: ${sources}\n")
