# The toolchain of the preset `arm64`: clang, Debian's libraries that .ci/arm64-root unpacks, and the
# C++ library of GCC 16, which `make test-arm64` fetches. Debian has no cross compiler of GCC 16.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_C_COMPILER_TARGET ${CMAKE_LIBRARY_ARCHITECTURE})
set(CMAKE_CXX_COMPILER_TARGET ${CMAKE_LIBRARY_ARCHITECTURE})

cmake_path(SET build NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../../build)
file(GLOB gcc ${build}/conda/arm64/lib/gcc/*/16.*)
set(CMAKE_C_FLAGS_INIT --gcc-install-dir=${gcc})
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${gcc})

set(CMAKE_SYSROOT ${build}/arm64-root)
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig)

# Schemas are compiled by this machine's programs, which have the same version.
set(CAPNP_EXECUTABLE /usr/bin/capnp CACHE FILEPATH "")
set(CAPNPC_CXX_EXECUTABLE /usr/bin/capnpc-c++ CACHE FILEPATH "")
