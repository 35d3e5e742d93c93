add_executable(synchrodb-server address_space.cc main.cc)
target_link_libraries(synchrodb-server PRIVATE synchrodb_net)
# As Redis' server has it: a store of many small values lives on its allocator. Sanitizers bring
# their own.
if(NOT SYNCHRODB_SANITIZE)
  target_link_libraries(synchrodb-server PRIVATE ${LIBJEMALLOC})
  target_sources(synchrodb-server PRIVATE calloc.cc)
  target_link_options(synchrodb-server PRIVATE LINKER:--wrap=calloc)
endif()
