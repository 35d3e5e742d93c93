file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)

add_executable(synchrodb-cli ${sources})
target_link_libraries(synchrodb-cli PRIVATE synchrodb_net CLI11::CLI11 nlohmann_json::nlohmann_json
                                            ${LIBEDIT} ${LIBTINFO} ${LIBBSD} ${LIBMD})

# One batch over the folders that use CLI11, which takes longer to compile than they do.
list(FILTER sources EXCLUDE REGEX "/cmd/cli/transfer/")
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP all)
synchrodb_batch(synchrodb-cli)
