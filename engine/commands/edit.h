// The changes that one command makes to the collection of a key. A key comes into being with its
// first element, and goes with its last.
#pragma once

#include <string_view>

#include "engine/commands/context.h"

namespace synchrodb {

// A write to a large collection takes as long as several lookups (WorkBudget).
inline constexpr std::size_t kUnitsPerWrite = 8;
template <class Context>
void count_write(const Context& context) {
  if (context.budget != nullptr) context.budget->worked(kUnitsPerWrite);
}

// As count_write() for pauses, but a script is charged one unit: it may trim or restore millions of
// elements.
inline void count_bulk_write(const WriteContext& context) {
  context.step();
  if (context.budget != nullptr) context.budget->worked_here(kUnitsPerWrite - 1);
}

// For what writes to a collection or a consumer group have copied of its shared pieces.
template <class InPieces>
void count_copies(WorkBudget* budget, InPieces& pieces, std::size_t element_bytes = 0) {
  const std::size_t copied = budget != nullptr ? pieces.take_copied() : 0;
  if (copied == 0) return;
  budget->note_unshared(copied);
  // Beside its bytes, copying an element takes half as long as a lookup.
  budget->worked_here(copied / 2 + copied * element_bytes / WorkBudget::kBytesPerUnit);
}

class CollectionEdit {
 public:
  // At most one at a time for a key.
  CollectionEdit(WriteContext& context, std::string_view key, Type type)
      : context_(context), key_(key), record_(context.find(key_)), type_(type) {}
  ~CollectionEdit() { finish(); }
  CollectionEdit(const CollectionEdit&) = delete;
  CollectionEdit& operator=(const CollectionEdit&) = delete;

  // The key holds another type: nothing else may be asked then.
  bool wrong_type() const { return !suits(record_, type_); }
  // Null: there is no such key.
  const Value* value() const { return record_ != nullptr ? &record_->value : nullptr; }
  // To be changed. Whoever asks for it has a reason: from here on the key counts as written.
  // `units`: what a script is charged for a write to a large collection.
  Value& write(std::size_t units = kUnitsPerWrite);
  // What has happened to the key (WriteContext::tell); before the changes end.
  void tell(EventClass of, std::string_view event) const { context_.tell(of, event, key_.key); }
  // Deletes the key, which is there. Nothing may be asked afterwards.
  void remove();
  // Ends the changes before the object ends; for who needs the key in order then.
  void finish();

 private:
  void erase();

  WriteContext& context_;
  KeyRef key_;
  Record* record_;
  Type type_;
  bool writing_ = false;
};

// Makes the key hold this collection, which is told as `event`, or deletes it if there is no
// element; answers with their number.
Reply store_collection(WriteContext& context, std::string_view key, Value collection, EventClass of,
                       std::string_view event);

// Frees an intermediate result, which may be large, in turns.
void discard(const ReadContext& context, Value collection);

}  // namespace synchrodb
