# Part of synchrodb_engine, in batches of its own: nothing else includes lua.hpp.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(synchrodb_scripts OBJECT ${sources})
target_include_directories(synchrodb_scripts SYSTEM PUBLIC ${LUA_INCLUDE_DIR})
target_link_libraries(synchrodb_scripts PUBLIC synchrodb_consensus synchrodb_flat_hash_map
                                               synchrodb_fibers)
# Boost's numbers, and names that Lua's object asks for.
set_source_files_properties(runtime/libc_for_lua.cc runtime/math_for_lua.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
synchrodb_batch(synchrodb_scripts TREES engine/scripting)
