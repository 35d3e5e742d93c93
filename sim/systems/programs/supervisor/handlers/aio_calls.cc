// Kernel AIO. A read is done at once, and a write or a sync when the disk says so.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxAioEvents = 65'536;  // aio-max-nr
constexpr std::size_t kMaxAioBytes = 256 << 20;

std::shared_ptr<AioContext> context_of(const Machine& machine, const Thread& thread) {
  const auto found = machine.aio.find({thread.process().id, thread.argument(0)});
  if (found == machine.aio.end()) throw CallError{EINVAL};
  return found->second;
}

Transfer transfer_of_request(const Thread& thread, const iocb& request) {
  const bool is_vector =
      request.aio_lio_opcode == IOCB_CMD_PREADV || request.aio_lio_opcode == IOCB_CMD_PWRITEV;
  if (request.aio_offset < 0) throw CallError{EINVAL};
  return {.buffers = is_vector ? thread.read_buffers(request.aio_buf, request.aio_nbytes)
                               : std::vector<iovec>{{reinterpret_cast<void*>(request.aio_buf),
                                                     request.aio_nbytes}},
          .offset = request.aio_offset,
          .file_flags = request.aio_rw_flags};
}

long read_for_request(const Thread& thread, const Fd& file, const Transfer& transfer) {
  std::string bytes(std::min(size_of(transfer.buffers), kMaxAioBytes), '\0');
  const long got =
      result_or_errno(::pread(file.get(), bytes.data(), bytes.size(), transfer.offset.value_or(0)));
  thread.scatter(transfer.buffers, 0, {bytes.data(), static_cast<std::size_t>(std::max(got, 0L))});
  return got;
}

// Throws CallError for a request that is not taken. Other errors are its result.
void begin_request(Machine& machine, const Thread& thread, const iocb& request,
                   const Disk::Done& done) {
  const int descriptor = static_cast<int>(request.aio_fildes);
  const int operation = request.aio_lio_opcode;
  Fd file = thread.borrow(descriptor);
  if (operation == IOCB_CMD_FSYNC || operation == IOCB_CMD_FDSYNC)
    return sync_file(machine, thread, descriptor, operation == IOCB_CMD_FDSYNC, done);
  const bool reads = operation == IOCB_CMD_PREAD || operation == IOCB_CMD_PREADV;
  const bool writes = operation == IOCB_CMD_PWRITE || operation == IOCB_CMD_PWRITEV;
  if ((!reads && !writes) || !S_ISREG(file.status().st_mode)) {
    machine.refusals.record(thread, Refusal::kProbe, "kernel AIO other than on files", EINVAL);
    throw CallError{EINVAL};
  }
  const Transfer transfer = transfer_of_request(thread, request);
  const int flags = write_flags(file, transfer.file_flags);
  if ((flags & O_ACCMODE) == (reads ? O_WRONLY : O_RDONLY)) throw CallError{EBADF};
  try {
    if ((flags & O_DIRECT) != 0) check_alignment(file, transfer);
    if (reads) return done(read_for_request(thread, file, transfer));
    write_to_file(
        machine, thread,
        {std::move(file), flags, transfer.offset, thread.gather(transfer.buffers, 0, kMaxAioBytes)},
        done);
  } catch (const CallError& failure) {
    done(-failure.error);
  }
}

void submit(Machine& machine, const Thread& thread, const std::shared_ptr<AioContext>& context,
            Address address) {
  const auto request = thread.get<iocb>(address);
  if (context->under_way + context->events.size() >= context->capacity) throw CallError{EAGAIN};
  const bool rings = (request.aio_flags & IOCB_FLAG_RESFD) != 0;
  const auto bell =
      std::make_shared<Fd>(rings ? thread.borrow(static_cast<int>(request.aio_resfd)) : Fd());
  begin_request(machine, thread, request, [context, bell, request, address](long result) {
    --context->under_way;
    context->events.push_back({request.aio_data, address, result, 0});
    if (*bell) bell->write_without_waiting(bytes_of(std::uint64_t{1}));
  });
  ++context->under_way;
}

}  // namespace

// libaio looks for a ring of events at the address that is a context's id. It finds zeros there,
// and asks the kernel. Linux gives a context more room than it is asked for.
Attempt aio_setup_call(Machine& machine, Thread& thread) {
  constexpr std::size_t kLeastCapacity = 127;
  const std::size_t events = static_cast<unsigned>(thread.integer(0));
  if (events == 0 || thread.get<Address>(thread.argument(1)) != 0) return thread.answer(-EINVAL);
  if (events > kMaxAioEvents) return thread.answer(-EAGAIN);
  const auto id = static_cast<Address>(or_throw(thread.execute(
      SYS_mmap, {0, kPageBytes, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, ~std::uint64_t{0}})));
  machine.aio[{thread.process().id, id}] =
      std::make_shared<AioContext>(std::max(2 * events, kLeastCapacity));
  thread.put(thread.argument(1), id);
  return thread.answer(0);
}

Attempt aio_destroy_call(Machine& machine, Thread& thread) {
  const auto context = context_of(machine, thread);
  if (context->under_way > 0) {
    thread.watch([context] { return context->under_way == 0; });
    return thread.wait_until({});
  }
  context->is_destroyed = true;
  machine.aio.erase({thread.process().id, thread.argument(0)});
  return thread.answer(thread.execute(SYS_munmap, {thread.argument(0), kPageBytes}));
}

Attempt aio_submit_call(Machine& machine, Thread& thread) {
  const auto context = context_of(machine, thread);
  if (static_cast<long>(thread.argument(1)) < 0) return thread.answer(-EINVAL);
  std::size_t count = 0;
  try {
    for (; count < thread.argument(1); ++count) {
      submit(machine, thread, context,
             thread.get<Address>(thread.argument(2) + count * sizeof(Address)));
    }
  } catch (const CallError&) {
    if (count == 0) throw;
  }
  return thread.answer(static_cast<long>(count));
}

// Linux cannot cancel the requests of a file either.
Attempt aio_cancel_call(Machine& /*machine*/, Thread& thread) {
  return thread.answer(-EINVAL);
}

Attempt aio_events_call(Machine& machine, Thread& thread) {
  const auto context = context_of(machine, thread);
  const std::size_t least = thread.argument(1);
  if (static_cast<long>(least) < 0 || least > thread.argument(2)) return thread.answer(-EINVAL);
  Deadline& deadline = thread.call->deadline;
  if (thread.call->first && thread.argument(4) != 0)
    deadline = machine.clock.after(thread.get_duration(thread.argument(4)));
  if (context->events.size() < least && !machine.clock.passed(deadline)) {
    thread.watch(
        [context, least] { return context->events.size() >= least || context->is_destroyed; });
    if (!thread.is_interrupted()) return thread.wait_until(deadline);
    if (context->events.empty()) return thread.answer(-EINTR);
  }
  std::size_t count = 0;
  for (; count < thread.argument(2) && !context->events.empty(); ++count) {
    thread.put(thread.argument(3) + count * sizeof(io_event), context->events.front());
    context->events.pop_front();
  }
  return thread.answer(static_cast<long>(count));
}

}  // namespace synchrodb::supervisor
