// What the handlers share that read and write: files, pipes and sockets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {

// The arguments of any call that reads or writes.
struct Transfer {
  std::vector<iovec> buffers;
  std::optional<off_t> offset = {};
  int file_flags = 0;     // those of preadv2()
  int message_flags = 0;  // those of recv()
  // The peer's sockaddr, and its size. A call that receives has that size at `name_size_at`.
  Address name = 0;
  std::uint64_t name_size = 0;
  Address name_size_at = 0;
  Address header = 0;  // a msghdr
};

Transfer transfer_of(const Thread& thread);
Transfer transfer_of_message(const Thread& thread, Address header, int flags);

// ---- Waiting.
// Waits for what the thread watches, unless a signal or the socket's `timeout` ends the call.
Attempt wait_to_transfer(const Machine& machine, Thread& thread, Nanoseconds timeout);
// For a blocking pipe or socket of the kernel that is not ready.
Attempt wait_for_file(const Machine& machine, Thread& thread, Fd file, short events);
// The same for a TCP or UDP socket.
Attempt wait_for_socket(const Machine& machine, Thread& thread, const SocketPointer& socket,
                        short events);

// ---- The disk.
// What hands the disk's result to the thread, which then waits. `then` makes the call's of it.
Disk::Done when_done(Machine& machine, Thread& thread,
                     std::function<long(long)> then = std::identity{});
// Writes to any regular file. `done` may be called at once. Throws CallError.
void write_to_file(Machine& machine, const Thread& thread, FileWrite write, Disk::Done done);
// The same for fsync() or fdatasync() of a descriptor.
void sync_file(Machine& machine, const Thread& thread, int descriptor, bool is_of_data,
               Disk::Done done);
// For a sync of a file that is not on the simulated disk.
void record_sync_elsewhere(Machine& machine, const Thread& thread, const Fd& file);
// Throws CallError if O_DIRECT does not allow the transfer.
void check_alignment(const Fd& file, const Transfer& transfer);
// The flags of FileWrite.
int write_flags(const Fd& file, int file_flags);
// How far the thread's process may grow a file. Beyond that, refuse_size() signals it and throws.
off_t size_limit(const Thread& thread);
[[noreturn]] void refuse_size(Machine& machine, const Thread& thread);

// ---- TCP and UDP sockets.
// Sets `socket` and `near` of the thread's call, unless the descriptor is something else.
bool find_socket(Machine& machine, Thread& thread);
Attempt receive_from_socket(Machine& machine, Thread& thread, const Transfer& transfer);
Attempt send_to_socket(Machine& machine, Thread& thread, const Transfer& transfer);
// How many bytes a TCP socket takes now. Throws CallError, and may signal the thread.
std::size_t room_to_send(Machine& machine, const Thread& thread, Socket& socket, int flags);
// Those that can be read now; none at the end. Nothing: they are yet to come. Throws CallError.
std::optional<std::string_view> bytes_to_receive(Socket& socket);
// Tells the record of refusals that a process takes input. Null: it is the standard input.
void note_input(Machine& machine, const Thread& thread, const Socket* socket);
// From a program's sockaddr. Throws CallError if the machine cannot reach it.
Endpoint read_target(Machine& machine, const Thread& thread, const Socket& socket, Address address,
                     std::uint64_t size);
// Fills a buffer whose size the program gives, and gets back.
void put_sized(const Thread& thread, Address buffer, Address size, std::string_view value);
// Throws CallError if a Unix socket's address leads out of the machine.
void check_unix_address(Machine& machine, const Thread& thread, Address address,
                        std::uint64_t size);

// ---- signalfd.
// Makes those of the thread's process readable for which it has signals.
void show_signals(Thread& thread);
// The result of a read. Nothing: the file is no signalfd.
std::optional<long> read_signals(Thread& thread, const struct stat& file,
                                 const std::vector<iovec>& buffers);

}  // namespace synchrodb::supervisor
