// SCAN goes through the slots in their order, so its cursors tell which group to ask.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace synchrodb {

// Where the scan goes on; nothing if the text is no cursor.
std::optional<std::uint16_t> slot_of_cursor(std::string_view text);
// Goes on with the next slot; "0" behind the last.
std::string cursor_behind_slot(std::uint16_t slot);

}  // namespace synchrodb
