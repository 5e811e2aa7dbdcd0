# Compiles each layer's help.ini, and the help entries of the manual, into graft_procedure_help.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
file(GLOB help_files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/*/help.ini ${CMAKE_SOURCE_DIR}/docs/cypher/*.md
  ${CMAKE_SOURCE_DIR}/docs/reference/commands.md)
set(help_source ${CMAKE_BINARY_DIR}/procedure_help.cc)
add_custom_command(
  OUTPUT ${help_source}
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/cmake/procedure_help.py ${help_source} ${help_files}
  DEPENDS ${CMAKE_SOURCE_DIR}/cmake/procedure_help.py ${help_files}
  COMMENT "Collecting the help entries"
  VERBATIM)
add_library(graft_procedure_help STATIC ${help_source})
target_include_directories(graft_procedure_help PRIVATE ${CMAKE_SOURCE_DIR}/src)
