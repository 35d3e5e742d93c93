// Registers on libraft 0.15, whose raft_io is implemented by the simulator's host. There are no
// snapshots and no membership changes. With LIBRAFT_IGNORE_339=1 in the environment, the messages
// of that bug are dropped, so that runs go on to find others.
#include <synchrodb_node.h>

#include <array>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bindings/c/libraft/codec.h"

namespace libraft_node {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr unsigned kElectionTimeoutMs = 300;
constexpr unsigned kHeartbeatMs = 100;

const sdb_host* host = nullptr;

// What any node has ever done in this run.
std::map<raft_index, std::string> applied_commands;
std::map<raft_term, raft_id> leaders;

struct Command {
  sdb_request request;
  raft_term term;  // with the request's id, it makes the command unique
};

struct Proposal {
  struct raft_apply apply;
  std::uint64_t request;
};

struct Answer {
  sdb_status status;
  std::int64_t value;
};

struct Node {
  raft server{};
  raft_io io{};
  raft_fsm fsm{};
  raft_io_tick_cb tick = nullptr;
  raft_io_recv_cb receive = nullptr;
  std::int64_t tick_ns = 0;
  raft_index last_written = 0;
  // libraft must not be called back from within its own call.
  std::deque<std::function<void()>> sends;
  std::deque<std::function<void()>> appends;
  std::deque<Proposal> proposals;
  std::array<std::int64_t, SDB_KEYS> registers{};
  Answer answer{};
};

Node& node_of(void* pointer) {
  return *static_cast<Node*>(pointer);
}

void expect_success(int status) {
  if (status != 0) host->fail("libraft-error", raft_strerror(status));
}

// ---- Storage: "vote" has the term and the vote, and each entry is named by its index.

using Vote = std::array<raft_term, 2>;

Vote load_vote() {
  Vote vote{1, 0};
  if (const void* stored = host->load("vote", nullptr))
    std::memcpy(vote.data(), stored, sizeof vote);
  return vote;
}

int store_vote(Vote vote) {
  host->persist("vote", vote.data(), sizeof vote);
  host->sync();
  return 0;
}

void store_entry(raft_index index, const raft_entry& entry) {
  const std::string bytes = encode(entry);
  host->persist(std::to_string(index).c_str(), bytes.data(), bytes.size());
}

void bootstrap(std::uint32_t nodes) {
  raft_configuration members;
  raft_configuration_init(&members);
  std::size_t used = 1 + 8;  // the format and the count; then id, address and role of each
  for (raft_id id = 1; id <= nodes; ++id) {
    const std::string address = std::to_string(id);
    expect_success(raft_configuration_add(&members, id, address.c_str(), RAFT_VOTER));
    used += 8 + address.size() + 1 + 1;
  }
  raft_entry entry{1, RAFT_CHANGE, {}, nullptr};
  expect_success(raft_configuration_encode(&members, &entry.buf));
  // libraft leaves the padding uninitialised.
  std::memset(static_cast<char*>(entry.buf.base) + used, 0, entry.buf.len - used);
  store_entry(1, entry);
  host->sync();
  raft_free(entry.buf.base);
  raft_configuration_close(&members);
}

int load(raft_io* io, raft_term* term, raft_id* voted_for, raft_snapshot** snapshot,
         raft_index* first, raft_entry** entries, std::size_t* count) {
  raft_index& last = node_of(io->impl).last_written;
  std::string bytes;
  std::size_t size = 0;
  while (const void* entry = host->load(std::to_string(last + 1).c_str(), &size)) {
    bytes.append(static_cast<const char*>(entry), size);
    ++last;
  }
  *term = load_vote()[0];
  *voted_for = load_vote()[1];
  *snapshot = nullptr;
  *first = 1;
  *count = last;
  *entries = decode_entries(bytes, last);
  return 0;
}

int append(raft_io* io, raft_io_append* request, const raft_entry* entries, unsigned count,
           raft_io_append_cb done) {
  Node& node = node_of(io->impl);
  for (unsigned i = 0; i < count; ++i) store_entry(++node.last_written, entries[i]);
  node.appends.emplace_back([=] { done(request, 0); });
  host->emit("appending", ("up to index " + std::to_string(node.last_written)).c_str());
  host->start_sync(node.last_written);
  return 0;
}

// From the end, so that a crash leaves no gap.
int truncate_log(raft_io* io, raft_index from) {
  for (raft_index& last = node_of(io->impl).last_written; last >= from; --last) {
    host->erase(std::to_string(last).c_str());
  }
  host->emit("truncated", ("from index " + std::to_string(from)).c_str());
  return 0;
}

// ---- Network.

// canonical/raft#339: when an append completes, a follower answers its current leader. If a new
// term has begun meanwhile it has none, and the message has no address.
bool has_no_receiver(const raft_message& message) {
  if (message.server_id != 0) return false;
  if (std::getenv("LIBRAFT_IGNORE_339") == nullptr) {
    host->fail(
        "unknown-receiver",
        (std::string("sends ") + type_of(message) + " to server 0, which does not exist").c_str());
  }
  return true;
}

int send_message(raft_io* io, raft_io_send* request, const raft_message* message,
                 raft_io_send_cb done) {
  Node& node = node_of(io->impl);
  if (done != nullptr) node.sends.emplace_back([=] { done(request, 0); });
  if (has_no_receiver(*message)) return 0;
  const std::string bytes = encode(*message);
  host->send(static_cast<std::uint32_t>(message->server_id - 1), type_of(*message), bytes.data(),
             bytes.size(), describe(*message).c_str());
  return 0;
}

// ---- The state machine.

void check_agreement(raft_index index, const Command& command) {
  const std::string name =
      "request " + std::to_string(command.request.id) + " of term " + std::to_string(command.term);
  const std::string& first = applied_commands.try_emplace(index, name).first->second;
  if (first == name) return;
  host->fail("state-machine-safety", ("applies " + name + " at index " + std::to_string(index) +
                                      ", where " + first + " was applied")
                                         .c_str());
}

int apply_command(raft_fsm* fsm, const raft_buffer* buffer, void** result) {
  Node& node = node_of(fsm->data);
  Command command{};
  std::memcpy(&command, buffer->base, sizeof command);
  check_agreement(raft_last_applied(&node.server) + 1, command);
  const sdb_request& request = command.request;
  std::int64_t& value = node.registers[request.key];
  const bool mismatch = request.operation == SDB_CAS && value != request.expected;
  if (request.operation != SDB_READ && !mismatch) value = request.value;
  node.answer = {mismatch ? SDB_MISMATCH : SDB_OK, value};
  *result = &node.answer;
  return 0;
}

void on_applied(struct raft_apply* apply, int status, void* result) {
  if (status != 0) return;  // a later leader may still commit it
  const auto* answer = static_cast<const Answer*>(result);
  host->reply(static_cast<Proposal*>(apply->data)->request, answer->status, answer->value);
}

// ---- The plug-in's callbacks.

constexpr std::array<const char*, 4> kRoles{"follower", "candidate", "leader"};
constexpr std::array<const char*, 4> kEvents{"appending", "stored", "truncated"};
constexpr std::array<const char*, 6> kMessages{"request-vote", "vote", "append", "heartbeat",
                                               "append-result"};

void finish_callback(Node& node) {
  for (; !node.sends.empty(); node.sends.pop_front()) node.sends.front()();
  const int state = raft_state(&node.server);
  if (state == RAFT_UNAVAILABLE)
    return host->fail("libraft-shutdown", "libraft has shut itself down");
  host->become(kRoles[static_cast<std::size_t>(state - RAFT_FOLLOWER)], node.server.current_term);
}

void connect_io(Node& node) {
  raft_io& io = node.io;
  io.version = 1;
  io.impl = &node;
  io.init = [](raft_io*, raft_id, const char*) { return 0; };
  io.start = [](raft_io* self, unsigned ms, raft_io_tick_cb tick, raft_io_recv_cb receive) {
    Node& started = node_of(self->impl);
    started.tick = tick;
    started.receive = receive;
    started.tick_ns = ms * kNsPerMs;
    host->set_timer("tick", started.tick_ns);
    return 0;
  };
  io.load = load;
  io.set_term = [](raft_io*, raft_term term) { return store_vote({term, 0}); };
  io.set_vote = [](raft_io*, raft_id id) { return store_vote({load_vote()[0], id}); };
  io.append = append;
  io.truncate = truncate_log;
  io.send = send_message;
  io.time = [](raft_io*) { return static_cast<raft_time>(host->now_ns() / kNsPerMs); };
  io.random = [](raft_io*, int low, int high) {
    return low + static_cast<int>(host->random() % static_cast<unsigned>(high - low));
  };
}

// A node that crashes is not freed: raft_close() would be an orderly shutdown, and the process ends
// with the run.
void* start(const sdb_host* given, std::uint32_t index, std::uint32_t nodes) {
  host = given;
  Node& node = *new Node;
  connect_io(node);
  node.fsm.version = 1;
  node.fsm.data = &node;
  node.fsm.apply = apply_command;
  if (host->load("1", nullptr) == nullptr) bootstrap(nodes);
  const raft_id id = raft_id{index} + 1;
  expect_success(raft_init(&node.server, &node.io, &node.fsm, id, std::to_string(id).c_str()));
  raft_set_snapshot_threshold(&node.server, UINT_MAX);
  raft_set_election_timeout(&node.server, kElectionTimeoutMs);
  raft_set_heartbeat_timeout(&node.server, kHeartbeatMs);
  expect_success(raft_start(&node.server));
  finish_callback(node);
  return &node;
}

void on_message(void* self, std::uint32_t from, const char* /*type*/, const void* bytes,
                std::size_t size) {
  Node& node = node_of(self);
  raft_message message = decode_message({static_cast<const char*>(bytes), size});
  message.server_id = node.server.configuration.servers[from].id;
  message.server_address = node.server.configuration.servers[from].address;
  node.receive(&node.io, &message);
  finish_callback(node);
}

void on_request(void* self, const sdb_request* request) {
  Node& node = node_of(self);
  if (raft_state(&node.server) != RAFT_LEADER) return host->reply(request->id, SDB_REJECTED, 0);
  const Command command{*request, node.server.current_term};
  const raft_buffer buffer{std::memcpy(raft_malloc(sizeof command), &command, sizeof command),
                           sizeof command};
  Proposal& proposal = node.proposals.emplace_back(Proposal{{}, request->id});
  proposal.apply.data = &proposal;
  expect_success(raft_apply(&node.server, &proposal.apply, &buffer, 1, on_applied));
  finish_callback(node);
}

void on_timer(void* self, const char* name) {
  Node& node = node_of(self);
  host->set_timer(name, node.tick_ns);
  node.tick(&node.io);
  finish_callback(node);
}

void on_synced(void* self, std::uint64_t index) {
  Node& node = node_of(self);
  host->emit("stored", ("up to index " + std::to_string(index)).c_str());
  node.appends.front()();
  node.appends.pop_front();
  finish_callback(node);
}

void check_election_safety(void* const* nodes, std::uint32_t count) {
  for (std::uint32_t i = 0; i < count; ++i) {
    if (nodes[i] == nullptr) continue;
    const raft& server = node_of(nodes[i]).server;
    if (server.state != RAFT_LEADER) continue;
    if (leaders.try_emplace(server.current_term, server.id).first->second == server.id) continue;
    host->fail("election-safety",
               ("two leaders in term " + std::to_string(server.current_term)).c_str());
  }
}

constexpr sdb_protocol kProtocol{
    .version = SDB_NODE_VERSION,
    .roles = kRoles.data(),
    .events = kEvents.data(),
    .messages = kMessages.data(),
    .start = start,
    .stop = nullptr,
    .on_message = on_message,
    .on_request = on_request,
    .on_timer = on_timer,
    .on_synced = on_synced,
    .check = check_election_safety,
};

}  // namespace
}  // namespace libraft_node

const sdb_protocol* sdb_plugin() {
  return &libraft_node::kProtocol;
}
