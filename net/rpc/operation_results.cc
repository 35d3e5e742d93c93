#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

#include "engine/requests/errors.h"
#include "net/rpc/operations.h"

namespace synchrodb::net {
namespace {

using Words = std::vector<std::string>;
using ResultBuilder = wire::OperationResult::Builder;

void refuse_operation(const Reply& error, ResultBuilder out) {
  if (out.hasRefusal()) return;  // it is told of the first command's error
  auto reason = wire::Refusal::Reason::NOT_A_NUMBER;
  if (error.has_error_code("WRONGTYPE")) reason = wire::Refusal::Reason::WRONG_TYPE;
  if (internal_error_in(error) == InternalError::kFeatureGated) {
    reason = wire::Refusal::Reason::UPGRADING;
  }
  auto refusal = out.initRefusal();
  refusal.setReason(reason);
  refusal.setWhy(error.text());
}

// ---- Replies by their form. Each returns false if it is another one.

const std::vector<Reply>* elements_of(const Reply& reply) {
  switch (reply.kind()) {
    case Reply::Kind::kArray:
    case Reply::Kind::kSet:
    case Reply::Kind::kPairs:
      return &reply.elements();
    default:
      return nullptr;
  }
}

bool all_are(const std::vector<Reply>& replies, Reply::Kind kind) {
  return std::all_of(replies.begin(), replies.end(),
                     [kind](const Reply& reply) { return reply.kind() == kind; });
}

bool read_elements(const Reply& reply, ResultBuilder out) {
  if (reply.is_nil()) return true;
  const std::vector<Reply>* found = elements_of(reply);
  if (found == nullptr || !all_are(*found, Reply::Kind::kBulk)) return false;
  auto elements = out.initElements(static_cast<unsigned>(found->size()));
  for (unsigned i = 0; i < elements.size(); ++i) elements.set(i, data_view((*found)[i].text()));
  return true;
}

// Names and values in turn.
bool read_fields(const Reply& reply, ResultBuilder out) {
  const std::vector<Reply>* found = elements_of(reply);
  if (found == nullptr || found->size() % 2 != 0 || !all_are(*found, Reply::Kind::kBulk)) {
    return false;
  }
  auto fields = out.initFields(static_cast<unsigned>(found->size() / 2));
  for (unsigned i = 0; i < fields.size(); ++i) {
    fields[i].setName(data_view((*found)[2 * i].text()));
    fields[i].setValue(data_view((*found)[2 * i + 1].text()));
  }
  return true;
}

bool read_one_field(const std::string& name, const Reply& value, ResultBuilder out) {
  auto field = out.initFields(1)[0];
  field.setName(data_view(name));
  if (value.kind() == Reply::Kind::kInteger) {
    field.setValue(data_view(std::to_string(value.number())));
    return true;
  }
  if (value.kind() != Reply::Kind::kBulk) return false;
  field.setValue(data_view(value.text()));
  return true;
}

// Names and scores in turn.
bool read_members(const Reply& reply, ResultBuilder out) {
  const std::vector<Reply>* found = elements_of(reply);
  if (found == nullptr || found->size() % 2 != 0) return false;
  auto members = out.initMembers(static_cast<unsigned>(found->size() / 2));
  for (unsigned i = 0; i < members.size(); ++i) {
    const Reply& name = (*found)[2 * i];
    const Reply& score = (*found)[2 * i + 1];
    if (name.kind() != Reply::Kind::kBulk || score.kind() != Reply::Kind::kDouble) return false;
    members[i].setName(data_view(name.text()));
    members[i].setScore(score.real_number());
  }
  return true;
}

// ---- Replies that tell of each element that was named: who exists is in the result.

// The names, after the command's own and the key, for which there is something.
std::vector<std::size_t> places_found(const Words& argv, const Reply& reply) {
  std::vector<std::size_t> places;
  const std::vector<Reply>& replies = reply.elements();
  for (std::size_t i = 0; i < replies.size() && i + 2 < argv.size(); ++i) {
    const bool none = replies[i].is_nil() || replies[i] == Reply::integer(0);
    if (!none) places.push_back(i);
  }
  return places;
}

bool read_named_fields(const Words& argv, const Reply& reply, ResultBuilder out) {
  if (reply.kind() != Reply::Kind::kArray) return false;
  const std::vector<std::size_t> places = places_found(argv, reply);
  auto fields = out.initFields(static_cast<unsigned>(places.size()));
  for (unsigned i = 0; i < fields.size(); ++i) {
    const Reply& value = reply.elements()[places[i]];
    if (value.kind() != Reply::Kind::kBulk) return false;
    fields[i].setName(data_view(argv[places[i] + 2]));
    fields[i].setValue(data_view(value.text()));
  }
  return true;
}

bool read_named_elements(const Words& argv, const Reply& reply, ResultBuilder out) {
  if (reply.kind() != Reply::Kind::kArray) return false;
  const std::vector<std::size_t> places = places_found(argv, reply);
  auto elements = out.initElements(static_cast<unsigned>(places.size()));
  for (unsigned i = 0; i < elements.size(); ++i) {
    elements.set(i, data_view(argv[places[i] + 2]));
  }
  return true;
}

bool read_named_members(const Words& argv, const Reply& reply, ResultBuilder out) {
  if (reply.kind() != Reply::Kind::kArray) return false;
  const std::vector<std::size_t> places = places_found(argv, reply);
  auto members = out.initMembers(static_cast<unsigned>(places.size()));
  for (unsigned i = 0; i < members.size(); ++i) {
    const Reply& score = reply.elements()[places[i]];
    if (score.kind() != Reply::Kind::kDouble) return false;
    members[i].setName(data_view(argv[places[i] + 2]));
    members[i].setScore(score.real_number());
  }
  return true;
}

bool read_one_member(const std::string& name, const Reply& score, ResultBuilder out) {
  if (score.kind() != Reply::Kind::kDouble) return false;
  auto member = out.initMembers(1)[0];
  member.setName(data_view(name));
  member.setScore(score.real_number());
  return true;
}

// ---- Pages

// The cursor; what came with it is in `found`.
bool read_page(const Reply& reply, const Reply*& found, ResultBuilder out) {
  ReplyWalk walk(reply);
  const std::string& text = walk.bulk();
  found = &walk.any();
  std::uint64_t cursor = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), cursor);
  out.setCursor(cursor);
  return walk.sound() && walk.left() == 0 && error == std::errc() &&
         end == text.data() + text.size();
}

// ---- Commands

enum class Form : std::uint8_t {
  kSize,
  kChanged,
  kExpires,
  kNothingNew,  // the other commands say it as well
  kElements,
  kMoved,
  kNamedFields,
  kNamedElements,
  kNamedMembers,
  kRank,
  kOneField,
  kOneMember,
  kMembers,
  kPageOfFields,
  kPageOfElements,
};

struct CommandForm {
  std::string_view name;
  Form form;
};
constexpr std::array kForms{
    CommandForm{"HLEN", Form::kSize},
    CommandForm{"LLEN", Form::kSize},
    CommandForm{"SCARD", Form::kSize},
    CommandForm{"ZCARD", Form::kSize},
    CommandForm{"PEXPIRE", Form::kExpires},
    CommandForm{"PEXPIREAT", Form::kExpires},
    CommandForm{"PERSIST", Form::kExpires},
    CommandForm{"HMGET", Form::kNamedFields},
    CommandForm{"HSET", Form::kChanged},
    CommandForm{"HDEL", Form::kChanged},
    CommandForm{"HINCRBY", Form::kOneField},
    CommandForm{"HINCRBYFLOAT", Form::kOneField},
    CommandForm{"HSCAN", Form::kPageOfFields},
    CommandForm{"LPUSH", Form::kNothingNew},
    CommandForm{"RPUSH", Form::kNothingNew},
    CommandForm{"LPOP", Form::kElements},
    CommandForm{"RPOP", Form::kElements},
    CommandForm{"LRANGE", Form::kElements},
    CommandForm{"LTRIM", Form::kNothingNew},
    CommandForm{"LREM", Form::kChanged},
    CommandForm{"LMOVE", Form::kMoved},
    CommandForm{"SADD", Form::kChanged},
    CommandForm{"SREM", Form::kChanged},
    CommandForm{"SMISMEMBER", Form::kNamedElements},
    CommandForm{"SSCAN", Form::kPageOfElements},
    CommandForm{"SPOP", Form::kElements},
    CommandForm{"SUNIONSTORE", Form::kNothingNew},
    CommandForm{"SINTERSTORE", Form::kNothingNew},
    CommandForm{"SDIFFSTORE", Form::kNothingNew},
    CommandForm{"ZADD", Form::kChanged},
    CommandForm{"ZREM", Form::kChanged},
    CommandForm{"ZREMRANGEBYSCORE", Form::kChanged},
    CommandForm{"ZINCRBY", Form::kOneMember},
    CommandForm{"ZMSCORE", Form::kNamedMembers},
    CommandForm{"ZRANK", Form::kRank},
    CommandForm{"ZREVRANK", Form::kRank},
    CommandForm{"ZRANGE", Form::kMembers},
    CommandForm{"ZPOPMIN", Form::kMembers},
    CommandForm{"ZPOPMAX", Form::kMembers},
};

// One operation's replies, of a command each.
class OperationReader {
 public:
  explicit OperationReader(ResultBuilder out) : out_(out) {}

  bool read(const Words& argv, const Reply& reply) {
    if (reply.is_error()) {
      refuse_operation(reply, out_);
      return true;
    }
    const auto* known = std::find_if(kForms.begin(), kForms.end(), [&](const CommandForm& command) {
      return command.name == argv[0];
    });
    return known != kForms.end() && read(known->form, argv, reply);
  }

 private:
  bool read(Form form, const Words& argv, const Reply& reply);
  bool read_number(Form form, const Reply& reply);
  bool read_rank(const Reply& reply);

  ResultBuilder out_;
  unsigned ranked_ = 0;  // members
};

bool OperationReader::read_number(Form form, const Reply& reply) {
  if (reply.kind() != Reply::Kind::kInteger) return false;
  const auto number = static_cast<std::uint64_t>(reply.number());
  if (form == Form::kSize) out_.setSize(number);
  if (form == Form::kChanged) out_.setChanged(number);
  if (form == Form::kExpires) out_.setFound(number > 0);
  return true;
}

// They come in the order of the members, and those who do not exist have none.
bool OperationReader::read_rank(const Reply& reply) {
  if (reply.is_nil()) return true;
  if (reply.kind() != Reply::Kind::kInteger || ranked_ >= out_.getMembers().size()) return false;
  out_.getMembers()[ranked_++].setRank(static_cast<std::uint64_t>(reply.number()));
  return true;
}

bool OperationReader::read(Form form, const Words& argv, const Reply& reply) {
  const Reply* found = nullptr;
  switch (form) {
    case Form::kSize:
    case Form::kChanged:
    case Form::kExpires:
      return read_number(form, reply);
    case Form::kNothingNew:
      return true;
    case Form::kElements:
      return read_elements(reply, out_);
    case Form::kMoved:
      return read_elements(reply.is_nil() ? reply : Reply::array({reply}), out_);
    case Form::kNamedFields:
      return read_named_fields(argv, reply, out_);
    case Form::kNamedElements:
      return read_named_elements(argv, reply, out_);
    case Form::kNamedMembers:
      return read_named_members(argv, reply, out_);
    case Form::kRank:
      return read_rank(reply);
    case Form::kOneField:
      return read_one_field(argv[2], reply, out_);
    case Form::kOneMember:
      return read_one_member(argv[3], reply, out_);
    case Form::kMembers:
      return read_members(reply, out_);
    case Form::kPageOfFields:
      return read_page(reply, found, out_) && read_fields(*found, out_);
    case Form::kPageOfElements:
      return read_page(reply, found, out_) && read_elements(*found, out_);
  }
  return false;
}

// The commands of one operation, from `first` on.
std::size_t end_of_operation(const Commands& commands, std::size_t first) {
  constexpr std::size_t kCommandsOfGet = 3;
  if (commands[first][0] == "GET") return first + kCommandsOfGet;
  if (commands[first][0] == "DEL") return first + 1;
  while (commands[first][0] != kVersionsCommand) ++first;  // which is the last of all others
  return first + 1;
}

std::size_t first_operation(const Commands& commands) {
  std::size_t first = 0;
  while (first < commands.size() && commands[first][0] == kRequireCommand) ++first;
  return first;
}

void read_operation(const Commands& commands, std::size_t first, std::size_t end, ReplyWalk& walk,
                    ResultBuilder out, bool& sound) {
  const Words& argv = commands[first];
  if (argv[0] == "GET") {
    auto record = out.initRecord();
    out.setFound(read_record(walk, record));
    record.setKey(data_view(argv[1]));
  } else if (argv[0] == "SET") {
    out.initRecord().setVersion(read_put(walk));
  } else if (argv[0] == "DEL") {
    out.setFound(walk.integer() > 0);
  } else {
    OperationReader reader(out);
    for (; first + 1 < end; ++first) sound = reader.read(commands[first], walk.any()) && sound;
    const std::uint64_t version = walk.version();
    out.initRecord().setVersion(version);
    out.setFound(out.getFound() || version != 0);
  }
}

}  // namespace

unsigned count_operations(const Commands& commands) {
  unsigned count = 0;
  for (std::size_t at = first_operation(commands); at < commands.size();) {
    at = end_of_operation(commands, at);
    ++count;
  }
  return count;
}

bool read_results(const Commands& commands, ReplyWalk& walk,
                  capnp::List<wire::OperationResult>::Builder out) {
  std::size_t at = first_operation(commands);
  walk.skip_conditions(at);
  bool sound = true;
  for (auto result : out) {
    const std::size_t end = end_of_operation(commands, at);
    read_operation(commands, at, end, walk, result, sound);
    at = end;
  }
  return sound && walk.sound() && walk.left() == 0;
}

bool read_record(ReplyWalk& walk, wire::Record::Builder out) {
  const bool found = !walk.at(Reply::Kind::kNil);
  // A hash or another collection has no such value, and GET answers with an error.
  const bool has_value = found && !walk.at(Reply::Kind::kError);
  if (has_value) {
    out.setValue(data_view(walk.bulk()));
  } else {
    walk.any();
  }
  out.setVersion(walk.version());
  const std::int64_t expiry = walk.integer();
  out.setExpiryMs(found ? expiry : -1);
  return found;
}

std::uint64_t read_put(ReplyWalk& walk) {
  walk.next(Reply::Kind::kStatus);
  return walk.version();
}

}  // namespace synchrodb::net
