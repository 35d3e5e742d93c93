#include "engine/commands/edit.h"

#include <utility>

#include "consensus/defects.h"

namespace synchrodb {

Value& CollectionEdit::write(std::size_t units) {
  if (!writing_) {
    if (record_ == nullptr) {
      record_ = &context_.keys.insert(key_, Value::empty(type_), kNoExpiry, context_.version);
    }
    context_.keys.begin_change(*record_);
    writing_ = true;
  }
  Collection* large = record_->value.large();
  if (large != nullptr && context_.budget != nullptr) {
    const std::size_t bytes = large->bytes_per_element();
    context_.budget->worked(units);
    if (bytes >= WorkBudget::kBytesPerUnit)
      context_.budget->worked_here(bytes / WorkBudget::kBytesPerUnit);
    count_copies(context_.budget, *large, bytes);
  }
  return record_->value;
}

void CollectionEdit::remove() {
  finish();
  erase();
}

void CollectionEdit::finish() {
  if (!std::exchange(writing_, false)) return;
  context_.keys.end_change(*record_, context_.version);
  if (defect(Defect::kEmptiedHashKept) && type_ == Type::kHash) return;
  if (record_->value.is_empty()) erase();
}

void CollectionEdit::erase() {
  context_.keys.erase(key_);
  tell(EventClass::kGeneric, "del");
  record_ = nullptr;
}

Reply store_collection(WriteContext& context, std::string_view name, Value collection,
                       EventClass of, std::string_view event) {
  const KeyRef key(name);
  const auto size = static_cast<std::int64_t>(collection.size());
  if (size > 0) {
    const Record* old = defect(Defect::kStoreKeepsExpiry) ? context.find(key) : nullptr;
    context.put_value(key, std::move(collection), old != nullptr ? old->expiry_ms : kNoExpiry);
    context.tell(of, event, name);
  } else if (const Record* old = context.find(key)) {
    if (defect(Defect::kEmptyStoreKeepsOtherType) && !suits(old, collection.type())) {
      return Reply::integer(0);
    }
    context.keys.erase(key);
    context.tell(EventClass::kGeneric, "del", name);
  }
  return Reply::integer(size);
}

void discard(const ReadContext& context, Value collection) {
  if (Collection* large = collection.large()) free_in_turns(context.budget, *large);
}

}  // namespace synchrodb
