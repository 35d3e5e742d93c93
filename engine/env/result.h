// Installed under this path since release 0.2.0, for programs that use the C++ client.
#pragma once

#include "engine/base/result.h"
