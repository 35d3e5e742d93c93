// An administrator gives a user one key after the other, each in place of the last. The user tries
// its key and those that it has lost, at any node, in every way that leads to a key.
#include "sim/base/marks.h"
#include "sim/drills/conversation.h"

namespace synchrodb::sim {
namespace {

class UsersDrill final : public Drill {
 public:
  explicit UsersDrill(DrillSite& site) : site_(site) {}

  void round() override {
    if (!site_.upgraded()) return;
    if (grants_.empty() || site_.random().chance(1, 4)) return grant();
    if (!log_in()) return;
    // The newest grant that the node must know of.
    const Process& node = user_->node();
    std::size_t known = grants_.size();
    while (known > 0 && !grants_[known - 1].binds(node)) --known;
    if (known == 0) return;
    SOMETIMES(!has_applied(node, grants_[known - 1].commits),
              "a user came to a node that was behind");
    const std::size_t lost = known - 1 - site_.random().below(std::min<std::size_t>(known, 3));
    try_key(lost, false);
    if (known == grants_.size()) try_key(known, true);
  }

 private:
  struct Grant {
    Commits commits;                   // of the meta group, when it was acknowledged
    std::vector<std::uint64_t> lives;  // of each machine, then

    bool binds(const Process& node) const {
      return has_applied(node, commits) || node.life() > lives[node.index()];
    }
  };

  // Grant n, from 1, is about key n.
  static std::string key_of(std::size_t grant) { return "{user}" + std::to_string(grant); }
  std::string name() const { return "user" + std::to_string(generation_); }

  // After an unknown outcome, the drill goes on with another user.
  void grant() {
    if (!keep_connected(site_, admin_)) return;
    const std::optional<Reply> reply =
        admin_->ask({"ACL", "SETUSER", name(), "on", ">secret", "+@all", "-@dangerous", "resetkeys",
                     "~" + key_of(grants_.size() + 1)});
    if (served(reply)) {
      Grant& made = grants_.emplace_back(Grant{{site_.commits().front()}, {}});
      for (std::uint32_t i = 0; i < site_.cluster.size(); ++i)
        made.lives.push_back(site_.cluster[i].life());
    }
    if (reply && grants_.size() < kMaxGrants) return;
    if (reply) admin_->ask({"ACL", "DELUSER", name()});
    ++generation_;
    grants_.clear();
    user_.reset();
  }

  // A node that has just started comes first.
  Process* next_node() {
    for (std::uint32_t i = 0; i < site_.cluster.size(); ++i) {
      Process& node = site_.cluster[i];
      if (node.protocol(kMetaGroup) != nullptr && !node.parts()->users->known().confirmed() &&
          node.options().replica.feature_level >= kUsersLevel && site_.random().chance(3, 4))
        return &node;
    }
    const bool stays = user_ != nullptr && user_->open() && site_.random().chance(7, 8);
    return stays ? nullptr : site_.any_node();
  }

  bool log_in() {
    Process* node = next_node();
    if (node == nullptr) return user_ != nullptr && user_->open();
    user_ = std::make_unique<Conversation>(site_, *node);
    const bool knows_user = has_applied(*node, grants_.front().commits);
    user_->send({{"AUTH", name(), "secret"}});
    const std::optional<Reply> reply = user_->receive();
    if (served(reply)) return true;
    if (reply && knows_user) violated("AUTH " + name(), *reply);
    user_.reset();
    return false;
  }

  ClientConnection::Commands way_to(const std::string& key) {
    const Words script{"EVAL", "return redis.call('DEL', ARGV[1])", "0", key};
    const std::vector<ClientConnection::Commands> ways{
        {{"GET", key}},
        {{"DEL", key}},
        {script},
        {{"EVAL_RO", "return redis.call('GET', ARGV[1])", "0", key}},
        {{"MULTI"}, {"DEL", key}, {"EXEC"}},
        {{"MULTI"}, script, {"EXEC"}}};
    return ways[site_.random().below(ways.size())];
  }

  void try_key(std::size_t grant, bool allowed) {
    const ClientConnection::Commands commands = way_to(key_of(grant));
    // A command is queued by the rules that its node has applied.
    if (allowed && !has_applied(user_->node(), grants_.back().commits)) return;
    user_->send(commands);
    std::optional<Reply> reply;
    for (std::size_t i = 0; i < commands.size(); ++i) {
      reply = user_->receive();
      if (!reply) return;
      if (reply->has_elements()) reply = Reply(reply->elements().at(0));
      if (allowed && is_denial(*reply)) violated(spelled(commands[i]), *reply);
    }
    if (!allowed && !reply->is_error()) violated(spelled(commands[commands.size() / 2]), *reply);
  }

  static bool is_denial(const Reply& reply) {
    return reply.is_error() && (reply.text().find("NOPERM") != std::string::npos ||
                                reply.text().find("The user executing") != std::string::npos);
  }

  void violated(const std::string& command, const Reply& reply) const {
    site_.violate("access-control", user_->id(),
                  "answered " + command + " with " + spelled(reply) + ", and " + name() +
                      " has the key " + key_of(grants_.size()));
  }

  static constexpr std::size_t kMaxGrants = 16;

  DrillSite& site_;
  std::unique_ptr<Conversation> admin_;
  std::unique_ptr<Conversation> user_;
  std::uint64_t generation_ = 0;
  std::vector<Grant> grants_;
};

}  // namespace

void add_users_drill(DrillSite& site, DrillList& drills) {
  drills.push_back(std::make_unique<UsersDrill>(site));
}

}  // namespace synchrodb::sim
