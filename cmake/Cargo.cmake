# Builds Rust crates. All build directories of a user share cargo's target directories, and so the compiled
# dependencies and artifacts. GRAFT_CARGO_TARGET_DIR, a cache or environment variable, puts them elsewhere.
# The PATH comes first and is searched anew each time, because scripts/toolchain may have replaced an old Rust.
find_program(CARGO_PROGRAM cargo PATHS $ENV{HOME}/.cargo/bin NO_CACHE REQUIRED)

set(cargo_default ${CMAKE_BINARY_DIR}/cargo)
if(DEFINED ENV{GRAFT_CARGO_TARGET_DIR})
  set(cargo_default $ENV{GRAFT_CARGO_TARGET_DIR})
elseif(DEFINED ENV{XDG_CACHE_HOME})
  set(cargo_default $ENV{XDG_CACHE_HOME}/graft/cargo)
elseif(DEFINED ENV{HOME})
  set(cargo_default $ENV{HOME}/.cache/graft/cargo)
endif()
set(GRAFT_CARGO_TARGET_DIR ${cargo_default} CACHE PATH "Where cargo builds")

# graft_crate(<package> <folder> <output>)
# Builds the crate in <folder> and copies the artifact with the file name of <output> there.
# Sets <package>_TEST_COMMAND to the command that runs the crate's tests.
function(graft_crate package folder output)
  set(source ${CMAKE_SOURCE_DIR}/${folder})
  set(target ${GRAFT_CARGO_TARGET_DIR}/${package}/target)  # one per crate, because cargo locks it
  set(settings -DCARGO=${CARGO_PROGRAM} -DPACKAGE=${package} -DSOURCE=${source} -DTARGET_DIR=${target})
  set(script -P ${CMAKE_SOURCE_DIR}/cmake/BuildCrate.cmake)
  file(GLOB_RECURSE inputs CONFIGURE_DEPENDS ${source}/src/*.rs)
  add_custom_command(
    OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} ${settings} -DOUTPUT=${output} ${script}
    DEPENDS ${inputs}
    DEPFILE ${output}.d
    COMMENT "Building ${folder} (Rust)"
    VERBATIM)
  set(${package}_TEST_COMMAND ${CMAKE_COMMAND} ${settings} ${script} PARENT_SCOPE)
endfunction()

# graft_imported_library(<name> <archive> <libraries...>)
# A static library that a custom command builds, and the system libraries it needs.
function(graft_imported_library name archive)
  add_custom_target(${name}_build DEPENDS ${archive})
  add_library(${name} STATIC IMPORTED GLOBAL)
  set_target_properties(${name} PROPERTIES IMPORTED_LOCATION ${archive} INTERFACE_LINK_LIBRARIES "${ARGN}")
  add_dependencies(${name} ${name}_build)
endfunction()

# graft_isolated_crate(<package> <folder> FUNCTIONS <names without "package_"...> [LIBS <libraries...>])
# Builds a crate into the imported library <package>. Each crate has its own Rust runtime and allocator, so the crate is
# linked into one object in which only its C interface stays visible.
function(graft_isolated_crate package folder)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "FUNCTIONS;LIBS")
  set(crate ${CMAKE_BINARY_DIR}/crates/lib${package}.a)
  set(object ${CMAKE_BINARY_DIR}/crates/${package}.o)
  set(library ${CMAKE_BINARY_DIR}/lib${package}.a)
  list(TRANSFORM arg_FUNCTIONS PREPEND --undefined=${package}_)
  graft_crate(${package} ${folder} ${crate})
  add_custom_command(
    OUTPUT ${library}
    COMMAND ${CMAKE_LINKER} --relocatable --gc-sections --force-group-allocation --strip-debug ${arg_FUNCTIONS}
            -o ${object} ${crate}
    COMMAND ${CMAKE_OBJCOPY} --wildcard --keep-global-symbol=${package}_* --strip-unneeded
            --remove-section=.llvm* ${object}
    COMMAND ${CMAKE_AR} rcs ${library} ${object}
    DEPENDS ${crate}
    VERBATIM)
  graft_imported_library(${package} ${library} ${arg_LIBS} dl m)
endfunction()
