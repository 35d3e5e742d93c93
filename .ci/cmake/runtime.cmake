# Lets what GCC 16 builds run with the distribution's older libstdc++, so that the Debian package and
# the wheels need no GCC where they are installed.
#
# Everything is linked to the distribution's shared library first. GCC's archive comes last, and
# supplies only the few functions that the shared library lacks. The archive alone would not do: the
# Python modules catch exceptions of Debian's shared libraries, which takes one C++ runtime for both.
# tests/platforms/runtime_test.py checks that nothing with state of its own comes from the archive.
file(GLOB runtimes ${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/libstdc++.so.6.*)
if(runtimes AND NOT SYNCHRODB_SANITIZE AND NOT SYNCHRODB_FUZZ
   AND NOT CMAKE_EXE_LINKER_FLAGS MATCHES "-static-libstdc")
  list(SORT runtimes COMPARE NATURAL)
  list(GET runtimes 0 oldest_runtime)
  string(APPEND CMAKE_CXX_STANDARD_LIBRARIES " ${oldest_runtime}")
  add_link_options("$<$<LINK_LANGUAGE:CXX>:-static-libstdc++;LINKER:--exclude-libs,libstdc++.a>")
  add_library(synchrodb_runtime STATIC ${CMAKE_CURRENT_LIST_DIR}/runtime.cc)
  # Link-time optimization emits calls of these functions after it has dropped unused ones.
  target_compile_options(synchrodb_runtime PRIVATE -fno-lto)
endif()
