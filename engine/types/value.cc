#include "engine/types/value.h"

#include <new>

#include "engine/types/stream.h"

namespace synchrodb {

Value::Value(const Value& other) {
  if (const Collection* large = other.large()) {
    new (&large_) Large{kLarge, large->copy().release()};
  } else if (const Packed* packed = other.packed()) {
    new (&packed_) Packed(*packed);
  } else {
    new (&text_) Text(other.text_);
  }
}

Value& Value::operator=(Value&& other) noexcept {
  if (this == &other) return *this;
  destroy();
  steal(other);
  return *this;
}

void Value::destroy() {
  if (is_large()) {
    delete large_.held;
  } else if (Packed* packed = this->packed()) {
    packed->~Packed();
  } else {
    text_.~Text();
  }
}

Value Value::empty(Type type) {
  switch (type) {
    case Type::kHash:
      return Packed(Packed::Form::kHash);
    case Type::kSet:
      return Packed(Packed::Form::kIntegers);
    case Type::kList:
      return Packed(Packed::Form::kList);
    case Type::kSortedSet:
      return Packed(Packed::Form::kSortedSet);
    case Type::kStream:
      return Value(std::make_unique<Stream>());
    case Type::kString:
      break;
  }
  return Value();
}

std::size_t Value::size() const {
  if (is_text()) return text().size();
  const Packed* small = packed();
  return small != nullptr ? small->size() : large()->size();
}

std::string_view Value::encoding() const {
  const Packed* small = packed();
  switch (type()) {
    case Type::kString:
      return "";
    case Type::kHash:
      return small != nullptr ? "listpack" : "hashtable";
    case Type::kSet:
      return small != nullptr && small->form() == Packed::Form::kIntegers ? "intset" : "hashtable";
    case Type::kList:
      return "quicklist";
    case Type::kSortedSet:
      return small != nullptr ? "listpack" : "skiplist";
    case Type::kStream:
      return "stream";
  }
  return "";
}

Type Value::type() const {
  if (is_text()) return Type::kString;
  const Packed* small = packed();
  return small != nullptr ? small->type() : large()->type();
}

std::size_t Value::heap_bytes() const {
  if (is_text()) return text_.heap_bytes();
  const Packed* small = packed();
  return small != nullptr ? small->heap_bytes() : large()->heap_bytes();
}

}  // namespace synchrodb
