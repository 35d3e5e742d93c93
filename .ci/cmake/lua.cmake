# Lua 5.1 of Debian as scripts on keys need it: the same result on every node (engine/scripting/).
#
# What the archive asks of the C library is renamed to functions of ours (libc_for_lua.cc), which know
# no locale and no processor's own way to round, and count what they copy. Everything but Lua's API
# becomes local, so that the object also goes into the Python module.
find_library(LIBLUA "liblua5.1-c++.a" REQUIRED)
# Of the GNU binutils, whatever the compiler is: others lack what is asked of them here.
find_program(GNU_LINKER NAMES ${CMAKE_LIBRARY_ARCHITECTURE}-ld.bfd ld.bfd REQUIRED)
find_program(GNU_OBJCOPY NAMES ${CMAKE_LIBRARY_ARCHITECTURE}-objcopy objcopy PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
find_path(LUA_INCLUDE_DIR lua.hpp PATH_SUFFIXES lua5.1 REQUIRED)

# Makes the object and names it in the variable `object`. `symbols`: pairs of names, as for objcopy.
function(synchrodb_lua_object object symbols)
  set(made ${CMAKE_CURRENT_BINARY_DIR}/lua.o)
  add_custom_command(
    OUTPUT ${made}
    COMMAND ${GNU_LINKER} -r --force-group-allocation -o ${made}.whole -u lua_newstate
            -u luaL_openlib -u luaopen_base
            -u luaopen_math -u luaopen_string -u luaopen_table ${LIBLUA}
    COMMAND ${GNU_OBJCOPY} --redefine-syms=${symbols} --wildcard -G "lua_*" -G "luaL_*"
            -G "luaopen_*" ${made}.whole ${made}
    DEPENDS ${LIBLUA} ${symbols}
    COMMENT "Renaming what Lua asks of the C library"
    VERBATIM)
  set_source_files_properties(${made} PROPERTIES EXTERNAL_OBJECT ON GENERATED ON)
  set(${object} ${made} PARENT_SCOPE)
endfunction()
