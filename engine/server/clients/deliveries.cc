#include "engine/server/clients/deliveries.h"

#include <utility>

#include "engine/env/knob.h"

namespace synchrodb {
namespace {

const SizeKnob kPrintedAtOnce{"push-batch-bytes", 16 * 1024, 16};
// What every delivery costs while it waits, whatever it says.
constexpr std::size_t kOverhead = 64;
// How long a message waits for the reply to a command that may be about to come.
constexpr Duration kForReply = milliseconds(2);

std::size_t bytes_of(const std::variant<Delivery, Reply>& message) {
  if (const Reply* reply = std::get_if<Reply>(&message)) return kOverhead + bytes_of(*reply);
  const Delivery& delivery = std::get<Delivery>(message);
  return kOverhead + delivery.message->channel.size() + delivery.message->text.size() +
         (delivery.pattern != nullptr ? delivery.pattern->size() : 0);
}

Reply told(std::variant<Delivery, Reply> waiting) {
  if (Reply* reply = std::get_if<Reply>(&waiting)) return std::move(*reply);
  const Delivery& delivery = std::get<Delivery>(waiting);
  const PublishedMessage& message = *delivery.message;
  if (delivery.pattern != nullptr) {
    return Reply::push({Reply::bulk("pmessage"), Reply::bulk(*delivery.pattern),
                        Reply::bulk(message.channel), Reply::bulk(message.text)});
  }
  return Reply::push({Reply::bulk(message.sharded ? "smessage" : "message"),
                      Reply::bulk(message.channel), Reply::bulk(message.text)});
}

}  // namespace

Deliveries::Deliveries(Host& host, std::shared_ptr<ClientStream> stream, Connection connection)
    : host_(host),
      stream_(std::move(stream)),
      connection_(std::move(connection)),
      news_(host.fibers()),
      written_(host.fibers()) {}

void Deliveries::on_delivery(Delivery delivery) {
  add(std::move(delivery));
}

void Deliveries::push(Reply message) {
  add(std::move(message));
}

void Deliveries::add(Message message) {
  if (ended_) return;
  waiting_bytes_ += bytes_of(message);
  if (waiting_bytes_ > kMaxWaitingBytes) return close("it does not read its messages");
  waiting_.push_back(std::move(message));
  if (const Delivery* delivery = std::get_if<Delivery>(&waiting_.back())) {
    shared_bytes_ += ClientMemory::shared_bytes_of(*delivery->message);
    connection_.memory.hold(*delivery->message);
  }
  count_memory();
  if (fiber_ == nullptr) {
    fiber_ = host_.fibers().spawn("deliveries", [self = shared_from_this()] { self->run(); });
  }
  news_.set();
}

Reply Deliveries::take_oldest() {
  Message message = std::move(waiting_.front());
  waiting_.pop_front();
  waiting_bytes_ -= bytes_of(message);
  if (const Delivery* delivery = std::get_if<Delivery>(&message)) {
    shared_bytes_ -= ClientMemory::shared_bytes_of(*delivery->message);
    if (!ended_) connection_.memory.release_oldest();
  }
  return told(std::move(message));
}

void Deliveries::count_memory() {
  if (ended_) return;
  connection_.memory.set(ClientMemory::Buffer::kMessages,
                         waiting_bytes_ - shared_bytes_ + output_.size());
}

void Deliveries::on_gap() {
  close("its node has missed messages; the client is to subscribe again");
}

void Deliveries::close(const char* why) {
  if (std::exchange(ended_, true)) return;
  connection_.memory.close();
  connection_.close(why);
}

void Deliveries::hold(RespVersion version) {
  held_ = true;
  version_ = version;
}

void Deliveries::release() {
  held_ = false;
  if (!waiting_.empty()) news_.set();
}

std::vector<Reply> Deliveries::take_waiting() {
  std::vector<Reply> messages;
  while (!waiting_.empty()) messages.push_back(take_oldest());
  count_memory();
  return messages;
}

void Deliveries::let_write() {
  while (writing_) written_.wait();
}

void Deliveries::end() {
  if (!std::exchange(ended_, true)) connection_.memory.close();
  if (fiber_ != nullptr) host_.fibers().cancel(fiber_);
}

void Deliveries::run() {
  while (!ended_) {
    while (held_ || waiting_.empty()) news_.wait();
    if (expects_reply_) {
      host_.sleep(kForReply);
      if (held_) continue;
    }
    print_some();
    writing_ = true;
    try {
      write();
    } catch (const ConnectionBroken&) {
      // Whoever reads from the connection learns why.
      if (!std::exchange(ended_, true)) connection_.memory.close();
    }
    writing_ = false;
    written_.set();
    if (!waiting_.empty()) sleep_until(host_.fibers(), host_.turn_began());  // others' turn
  }
  fiber_ = nullptr;
}

void Deliveries::print_some() {
  while (!waiting_.empty() && output_.size() < kPrintedAtOnce) {
    print(take_oldest(), version_, output_);
  }
  count_memory();
}

void Deliveries::write() {
  const std::size_t bytes = output_.size();
  if (bytes > kPrintedAtOnce || !stream_->post(output_)) {
    for (std::string_view rest = output_; !rest.empty();) {
      rest.remove_prefix(stream_->write(rest, kNever).value_or(0));
    }
  }
  output_.clear();
  if (output_.capacity() > 2 * kPrintedAtOnce) output_.shrink_to_fit();
  count_memory();
  if (!ended_) connection_.written(bytes);
}

}  // namespace synchrodb
