// The checksum at the end of an RDB file or a dump: CRC-64 by the polynomial of Jones, reflected.
#pragma once

#include <boost/crc.hpp>

namespace synchrodb::rdb_file {

using Checksum = boost::crc_optimal<64, 0xad93d23594c935a9, 0, 0, true, true>;

}  // namespace synchrodb::rdb_file
