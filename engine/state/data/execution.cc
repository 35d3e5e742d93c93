// How a MachineState executes a request of the log: its watched keys, its conditions and its
// commands, within the limits on what one entry adds and answers.
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "consensus/defects.h"
#include "engine/acl/script_permissions.h"
#include "engine/keyspace/undo.h"
#include "engine/requests/errors.h"
#include "engine/requests/large_replies.h"
#include "engine/requests/reply_limit.h"
#include "engine/requests/watch_token.h"
#include "engine/state/data/machine_state.h"
#include "engine/state/data/run_all.h"

namespace synchrodb {
namespace {

bool may_amplify(const CommandSpec& command) {
  return command.has(kAmplifies) || command.group == CommandGroup::kScripting;
}

Reply write_within_limit(const CommandSpec& command, WriteContext& context, Args args) {
  GrowthLimit* const growth = context.growth;
  if (growth == nullptr) return command.write(context, args);
  if (!growth->admits(command)) return growth->refusal();
  Reply reply = command.write(context, args);
  if (may_amplify(command)) growth->free_garbage(context.budget);
  return reply;
}

// EVAL_RO leaves its script for EVALSHA, as EVAL does. It reports a script's mistakes by itself.
void cache_script(WriteContext& context, std::string_view text) {
  if (context.scripts->use_text(text) != nullptr) return;
  const std::array<std::string_view, 3> load{"script", "load", text};
  find_command(load[0])->write(context, load);
}

// An entry holds its messages until it ends. One script publishes a bounded amount, but a pipeline
// may have many scripts.
class MessageLimit {
 public:
  explicit MessageLimit(const std::vector<PublishedRef>& published) : published_(published) {}

  // Called between commands. A script that is undone has taken its messages back by then.
  bool refuses(Args args) {
    constexpr std::size_t kWeightOfMessage = 128;
    for (; counted_ < published_.size(); ++counted_) {
      const PublishedMessage& message = *published_[counted_];
      weight_ += kWeightOfMessage + message.channel.size() + message.text.size();
    }
    if (weight_ <= GrowthLimit::kMaxEntryGrowth / 2) return false;
    const CommandSpec* command = find_command(args[0]);
    return command != nullptr && command->group == CommandGroup::kScripting;
  }

 private:
  const std::vector<PublishedRef>& published_;
  std::size_t counted_ = 0;
  std::size_t weight_ = 0;
};

// What a transaction's commands mean for its GrowthLimit.
struct TransactionTraits {
  bool amplifies = false;   // it has an amplifier or a script
  bool needs_room = false;  // one of its amplifiers is refused while memory is full
  bool undoable = true;     // all that it changes are keys of its own database, and messages
};

TransactionTraits traits_of(const RequestViews& transaction) {
  TransactionTraits traits;
  Args rest(transaction.arguments);
  for (const std::size_t count : transaction.counts) {
    const Args args = rest.first(count);
    rest = rest.subspan(count);
    const CommandSpec* command = find_any_command(args[0]);
    if (command == nullptr || !command->accepts(count)) continue;
    traits.undoable &= command->group != CommandGroup::kScripting;
    if (command->write == nullptr) continue;
    traits.amplifies |= may_amplify(*command);
    traits.needs_room |= command->has(kAmplifies) && command->has(kDenyOom);
    const auto destination = command->hooks.destination;
    traits.undoable &= (command->key_spec_count > 0 || command->group == CommandGroup::kPubSub) &&
                       (destination == nullptr || destination(args).empty());
  }
  return traits;
}

}  // namespace

bool MachineState::is_unchanged(const RequestHead& head, std::string_view name,
                                std::uint64_t seen) {
  const KeyRef key(name);
  const Record* record = writing(head).find(key);  // which removes it if it has expired
  if (record == nullptr && defect(Defect::kWatchMissesVanishedKey)) return true;
  if (!watch_token::is_token(seen)) return (record != nullptr ? record->version : 0) == seen;
  if (feature_level < kWatchAbsentLevel) return false;  // its slot has come from a newer group
  const RemovalHistory& removals = databases.removals();
  if (watch_token::was_absent(seen)) {
    return record == nullptr &&
           removals.last_version(head.database, key.hash) <= watch_token::absent_since(seen);
  }
  if (record == nullptr) return false;
  if (trusts_watch_tokens) return record->version != version();  // unless fields have just expired
  return seen == watch_token::of_present_key(record->version, removals.swaps(head.database));
}

Reply MachineState::run(const RequestHead& head) {
  for (const auto& [key, seen] : views.watched) {
    if (!is_unchanged(head, key, seen)) return Reply::nil_array();
  }
  if (head.transaction) return run_transaction(head);
  if (views.counts.size() != 1) return run_each(head, views);
  WriteContext context = writing(head);
  if (feature_level < kBoundedEntriesLevel) return execute(context, views.arguments);
  growth.begin(head.ceiling, guard != nullptr);
  context.growth = &growth;
  Reply reply = execute(context, views.arguments);
  // What a blocked client has taken is given back from its session.
  return head.waiting == Waiting::kNot ? replies.add_only(std::move(reply), budget)
                                       : std::move(reply);
}

// As in Redis, no transaction is cut short because memory is full. One that would add too much is
// undone as a whole. If that is not possible, it is judged at its beginning, and gets extra room.
Reply MachineState::run_transaction(const RequestHead& head) {
  if (!conditions_hold(writing(head).reading())) return Reply::nil_array();
  const TransactionTraits traits =
      feature_level >= kBoundedEntriesLevel ? traits_of(views) : TransactionTraits{};
  if (traits.needs_room) {
    growth.begin(head.ceiling, guard != nullptr);
    if (growth.is_full()) return error_reply(InternalError::kOutOfMemory);
  }
  if (!traits.amplifies || !traits.undoable) return run_each(head, views, Batch::kUnstoppable);
  Undo undo(databases.at(head.database));
  const std::size_t messages = published.size();
  Reply reply = run_each(head, views, Batch::kUndone);
  if (growth.refusals() > 0) {
    undo.apply(version(), budget);
    published.resize(messages);
    replies.drop(budget);
    discard(reply, budget);
    reply = growth.refusal();
  }
  undo.forget(budget);
  return reply;
}

Reply MachineState::run_each(const RequestHead& head, const RequestViews& commands, Batch batch) {
  const WriteContext context = writing(head);
  std::uint64_t entropy = context.entropy;
  std::size_t position = 0;
  ReplyLimit limit(feature_level);
  MessageLimit messages(published);
  acl::ScriptPermissionsReader permissions(head.permissions);
  growth.begin(head.ceiling, guard != nullptr);
  if (batch == Batch::kUnstoppable) growth.relax();
  return run_all(context.keys, commands, [&](Args args) {
    if (batch == Batch::kUndone && growth.refusals() > 0) return Reply::nil();
    WriteContext each = writing(head);  // SWAPDB may have come before
    each.entropy = entropy;
    if (head.restricted && feature_level >= kUserChangesLevel)
      each.permissions = permissions.next();
    const bool bounded = feature_level >= kBoundedEntriesLevel;
    const std::size_t at = position++;
    if (bounded && messages.refuses(args)) return error_reply(InternalError::kRequestTooHeavy);
    Reply reply = bounded ? run_bounded(each, args, at, batch) : execute(each, args);
    entropy = each.entropy;
    if (bounded || limit.add(bytes_of(reply, budget))) return reply;
    discard(reply, budget);
    return error_reply(InternalError::kReplyLeftOut);
  });
}

Reply MachineState::run_bounded(WriteContext& context, Args args, std::size_t position,
                                Batch batch) {
  const CommandSpec* command = known_command(args[0]);
  if (command == nullptr || !command->accepts(args.size()))
    return replies.add_write(position, execute(command, context, args), budget);
  if (command->write == nullptr && command->read != nullptr &&
      !command->has(kNodeLocal | kScriptText) &&
      command->level_of_call(args.size()) <= feature_level) {
    ++context.entropy;
    return read_bounded(*command, context.reading(), args, position);
  }
  if (batch != Batch::kUnstoppable || may_amplify(*command)) context.growth = &growth;
  return replies.add_write(position, execute(command, context, args), budget);
}

// Every replica takes the same steps until it knows whether the session keeps the reply.
Reply MachineState::read_bounded(const CommandSpec& command, const ReadContext& context, Args args,
                                 std::size_t position) {
  const std::optional<std::size_t> room = replies.room_for_read();
  const auto named_bytes = command.hooks.named_bytes;
  if (room && (named_bytes == nullptr || named_bytes(context, args) <= *room)) {
    ReadContext limited = context;
    limited.most_reply_weight = *room;
    Reply reply = command.read(limited, args);
    if (internal_error_in(reply) != InternalError::kReplyTooHeavy)
      return replies.add_read(position, std::move(reply), budget);
  }
  if (!replies.wants_read()) return replies.add_unkept_read(position, std::nullopt, budget);
  ReadContext limited = context;
  limited.most_reply_weight = EntryReplies::kMaxHeld;
  return replies.add_unkept_read(position, command.read(limited, args), budget);
}

// One that is malformed does not hold.
bool MachineState::conditions_hold(const ReadContext& context) const {
  std::size_t at = 0;
  for (const std::size_t count : views.counts) {
    const Args args = Args(views.arguments).subspan(at, count);
    at += count;
    const CommandSpec* command = known_command(args[0]);
    if (command == nullptr || !command->has(kCondition)) continue;
    if (!command->accepts(count) || command->read(context, args) != Reply::integer(1)) return false;
  }
  return true;
}

// The connection's session has refused bad commands before; but what is in the log may come from a
// newer version or from a client that skipped it, and must have the same outcome everywhere.
Reply MachineState::execute(WriteContext& context, Args args) {
  return execute(known_command(args[0]), context, args);
}

Reply MachineState::execute(const CommandSpec* command, WriteContext& context, Args args) {
  if (command == nullptr) return errors::unknown_command(args);
  if (!command->accepts(args.size()) || command->level_of_call(args.size()) > feature_level)
    return errors::wrong_arity(command->name);
  ++context.entropy;  // two draws of one transaction differ
  if (command->write != nullptr) return write_within_limit(*command, context, args);
  if (command->has(kScriptText) && feature_level >= kBoundedEntriesLevel)
    cache_script(context, args[1]);
  // Memory is not the same on every node, and this reply would be part of the state.
  const bool of_this_node = command->has(kNodeLocal);
  if (command->read != nullptr && !of_this_node) return command->read(context.reading(), args);
  return Reply::error("ERR Command not allowed inside a transaction");
}

}  // namespace synchrodb
