# Builds src/tools/formats/parquet (Rust) into the imported library graft_parquet.
#
# The Raft core has a Rust runtime of its own, with another allocator. So this library is linked into one object in
# which only its C interface stays visible.
set(parquet_crate ${CMAKE_BINARY_DIR}/parquet/libgraft_parquet.a)
set(parquet_object ${CMAKE_BINARY_DIR}/parquet/graft_parquet.o)
set(parquet_library ${CMAKE_BINARY_DIR}/libgraft_parquet.a)
set(parquet_functions error open read free_reader create write finish free_writer)
list(TRANSFORM parquet_functions PREPEND --undefined=graft_parquet_)
graft_crate(graft_parquet src/tools/formats/parquet ${parquet_crate})
add_custom_command(
  OUTPUT ${parquet_library}
  COMMAND ${CMAKE_LINKER} --relocatable --gc-sections --force-group-allocation --strip-debug ${parquet_functions}
          -o ${parquet_object} ${parquet_crate}
  COMMAND ${CMAKE_OBJCOPY} --wildcard --keep-global-symbol=graft_parquet_* --strip-unneeded
          --remove-section=.llvm* ${parquet_object}
  COMMAND ${CMAKE_AR} rcs ${parquet_library} ${parquet_object}
  DEPENDS ${parquet_crate}
  VERBATIM)
graft_imported_library(graft_parquet ${parquet_library} zstd dl m)
