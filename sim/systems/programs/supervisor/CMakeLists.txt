# synchrodb-supervisor, with the code that it maps into programs.
set(guest ${CMAKE_CURRENT_SOURCE_DIR}/guest)
set(freestanding -std=gnu23 -O2 -s -fPIC -shared -nostdlib -fno-stack-protector
                 -fno-asynchronous-unwind-tables -Wl,--build-id=none,--hash-style=both)
add_custom_command(OUTPUT vdso.so DEPENDS ${guest}/vdso.c ${guest}/vdso.lds ${guest}/clock_page.h
  COMMAND ${CMAKE_C_COMPILER} ${freestanding} -Wl,-T,${guest}/vdso.lds,-soname,linux-vdso.so.1
          ${guest}/vdso.c -o vdso.so)
add_custom_command(OUTPUT random_device.so DEPENDS ${guest}/random_device.c
  COMMAND ${CMAKE_C_COMPILER} ${freestanding} ${guest}/random_device.c -o random_device.so)

execute_process(COMMAND ${CMAKE_C_COMPILER} -E -dM -include sys/syscall.h -x c /dev/null
                OUTPUT_VARIABLE macros COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "__NR_[a-z0-9_]+ [0-9]+" call_names "${macros}")
list(SORT call_names)
list(TRANSFORM call_names REPLACE "__NR_(.+) (.+)" "{\\2, \"\\1\"}")
list(JOIN call_names ", " call_names)
configure_file(guest/embedded.cc.in embedded.cc @ONLY)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
# ccache does not cache a file that has .incbin, so it is in no batch.
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
  OBJECT_DEPENDS "${CMAKE_CURRENT_BINARY_DIR}/vdso.so;${CMAKE_CURRENT_BINARY_DIR}/random_device.so")

file(GLOB sources CONFIGURE_DEPENDS *.cc code/*.cc gdb/*.cc handlers/*.cc network/*.cc threads/*.cc)
add_executable(synchrodb-supervisor ${sources} ${embedded} ../frames.cc)
find_library(ZYDIS_LIBRARY Zydis REQUIRED)
target_link_libraries(synchrodb-supervisor PRIVATE synchrodb_options nlohmann_json::nlohmann_json
                                                   ${ZYDIS_LIBRARY})
synchrodb_batch(synchrodb-supervisor)
