#include "engine/types/collection.h"
#include "engine/types/hash.h"
#include "engine/types/list.h"
#include "engine/types/set.h"
#include "engine/types/sorted_set.h"
#include "engine/types/stream.h"

namespace synchrodb {

std::unique_ptr<Collection> make_collection(std::uint64_t type) {
  switch (static_cast<Type>(std::min<std::uint64_t>(type, 0xff))) {
    case Type::kHash:
      return std::make_unique<LargeHash>();
    case Type::kSet:
      return std::make_unique<LargeSet>();
    case Type::kList:
      return std::make_unique<LargeList>();
    case Type::kSortedSet:
      return std::make_unique<LargeSortedSet>();
    case Type::kStream:
      return std::make_unique<Stream>();
    default:
      return nullptr;
  }
}

}  // namespace synchrodb
