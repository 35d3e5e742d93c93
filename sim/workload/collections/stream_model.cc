#include "sim/workload/collections/stream_model.h"

#include <iterator>

#include "consensus/assert.h"

namespace synchrodb::sim {
namespace {

constexpr const char* kNoGroupLeaf = "NOGROUP ";

std::int64_t parse_id(const std::string& id) {
  return std::stoll(id.substr(2));
}

std::string id_leaf(std::int64_t id) {
  return "1-" + leaf(id);
}

template <class ById>
std::string erase_ids(ById& by_id, const Argv& argv, std::size_t first) {
  const std::int64_t before = std::ssize(by_id);
  for (std::size_t i = first; i < argv.size(); ++i) by_id.erase(parse_id(argv[i]));
  return leaf(before - std::ssize(by_id));
}

}  // namespace

const std::string& StreamModel::key_of(const Argv& argv) {
  if (argv[0].starts_with("XREAD")) return argv[argv.size() - 2];
  return argv[argv[0] == "XGROUP" ? 2 : 1];
}

std::string StreamModel::execute(const Argv& argv) {
  const std::string& name = argv[0];
  if (name == "XADD") return add(argv);
  if (name == "XLEN") return leaf(std::ssize(entries_));
  if (name == "XDEL") return erase_ids(entries_, argv, 2);
  if (name == "XTRIM") return leaf(trim(argv[2], argv[3]));
  if (name == "XREAD" || name.ends_with("RANGE")) return read(argv);
  if (name == "XGROUP") return manage_group(argv);
  if (group_) return on_group(*group_, argv);
  return name == "XACK" ? "0 " : kNoGroupLeaf;
}

// XADD key [MAXLEN count] id field value
std::string StreamModel::add(const Argv& argv) {
  const std::string& wanted = argv[argv.size() - 3];
  const Id id = wanted == "1-*" ? last_ + 1 : parse_id(wanted);
  if (id <= last_) return "ERR ";
  exists_ = true;
  last_ = id;
  entries_[id] = id_leaf(id) + leaf(argv[argv.size() - 2]) + leaf(argv.back());
  if (argv[2] == "MAXLEN") trim(argv[2], argv[3]);
  return id_leaf(id);
}

std::int64_t StreamModel::trim(const std::string& strategy, const std::string& threshold) {
  const auto too_old = [&] {
    return strategy == "MAXLEN" ? entries_.size() > std::stoull(threshold)
                                : entries_.begin()->first < parse_id(threshold);
  };
  std::int64_t removed = 0;
  for (; !entries_.empty() && too_old(); ++removed) entries_.erase(entries_.begin());
  return removed;
}

// XRANGE key - +, XREVRANGE key + id, XREAD STREAMS key id
std::string StreamModel::read(const Argv& argv) const {
  const std::string& name = argv[0];
  const Id first = name == "XRANGE" ? 0 : parse_id(argv[3]) + (name == "XREAD" ? 1 : 0);
  std::string all;
  for (auto at = entries_.lower_bound(first); at != entries_.end(); ++at) {
    all.insert(name == "XREVRANGE" ? 0 : all.size(), at->second);
  }
  if (name != "XREAD") return all;
  return all.empty() ? kNilLeaf : leaf(key_of(argv)) + all;
}

// XGROUP CREATE key g 0 MKSTREAM, DESTROY key g, SETID key g id, DELCONSUMER key g consumer
std::string StreamModel::manage_group(const Argv& argv) {
  const std::string& action = argv[1];
  if (action == "CREATE") {
    if (group_) return "BUSYGROUP ";
    exists_ = true;
    group_ = Group{};
    return "OK ";
  }
  if (!exists_) return "ERR ";
  if (!group_) return action == "DESTROY" ? "0 " : kNoGroupLeaf;
  if (action == "DESTROY") {
    group_.reset();
    return "1 ";
  }
  if (action == "SETID") {
    group_->delivered = parse_id(argv[4]);
    return "OK ";
  }
  const auto is_theirs = [&](const auto& pending) { return pending.second == argv[4]; };
  return leaf(static_cast<std::int64_t>(std::erase_if(group_->pending, is_theirs)));
}

std::string StreamModel::on_group(Group& group, const Argv& argv) {
  const std::string& name = argv[0];
  if (name == "XACK") return erase_ids(group.pending, argv, 3);
  if (name == "XPENDING") return summarize(group);
  if (name == "XREADGROUP") return read_group(group, argv);
  if (name == "XAUTOCLAIM") return claim_oldest(group, argv);
  SYNCHRODB_ASSERT(name == "XCLAIM", "the model knows every command that is drawn");
  const Id id = parse_id(argv[5]);  // XCLAIM key g consumer 0 id
  if (!entries_.contains(id)) group.pending.erase(id);
  if (!group.pending.contains(id)) return "";
  group.pending[id] = argv[3];
  return entries_.at(id);
}

// XREADGROUP GROUP g consumer COUNT count STREAMS key >
std::string StreamModel::read_group(Group& group, const Argv& argv) {
  std::string all;
  auto at = entries_.upper_bound(group.delivered);
  for (auto count = std::stoll(argv[5]); count > 0 && at != entries_.end(); --count, ++at) {
    group.delivered = at->first;
    group.pending[at->first] = argv[3];
    all += at->second;
  }
  return all.empty() ? kNilLeaf : leaf(key_of(argv)) + all;
}

// XAUTOCLAIM key g consumer 0 0 COUNT count
std::string StreamModel::claim_oldest(Group& group, const Argv& argv) {
  std::string claimed;
  std::string deleted;
  auto at = group.pending.begin();
  for (auto count = std::stoll(argv[7]); count > 0 && at != group.pending.end(); --count) {
    if (entries_.contains(at->first)) {
      claimed += entries_.at(at->first);
      (at++)->second = argv[3];
    } else {
      deleted += id_leaf(at->first);
      at = group.pending.erase(at);
    }
  }
  return (at == group.pending.end() ? "0-0 " : id_leaf(at->first)) + claimed + deleted;
}

std::string StreamModel::summarize(const Group& group) {
  if (group.pending.empty()) return "0 nil nil nil ";
  std::map<std::string, std::int64_t> counts;
  for (const auto& [id, consumer] : group.pending) ++counts[consumer];
  std::string all = leaf(std::ssize(group.pending)) + id_leaf(group.pending.begin()->first) +
                    id_leaf(group.pending.rbegin()->first);
  for (const auto& [consumer, count] : counts) all += leaf(consumer) + leaf(count);
  return all;
}

}  // namespace synchrodb::sim
