// What becomes of each system call.
//
// Calls that can neither block nor tell anything of the real world pass without a stop. One that
// could block waits in virtual time until it cannot, and then mostly runs unchanged. The others are
// answered here. A call that is in no list fails with ENOSYS. Wherever a handler answers with an
// error that Linux would not give, it records that (refusals.h).
#pragma once

#include <initializer_list>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

struct Machine;

// For the process that is about to become a program. False: errno says why not. With `traced`,
// the calls that would pass stop too, but only for the trace.
bool install_filter(bool traced);

// One attempt at the call at which the thread stands.
Attempt attempt_call(Machine& machine, Thread& thread);

// Makes these calls, which pass otherwise, stop in the thread's process and its later children. It
// executes a call if that is news, and then gives true.
bool stop_at(Thread& thread, std::initializer_list<long> calls);

// ---- The handlers. Each takes the calls that calls.cc lists for it.
using Handler = Attempt(Machine& machine, Thread& thread);

// handlers/transfer_calls.cc
Handler read_call, write_call, getrandom_call;
// handlers/message_calls.cc
Handler many_messages_call;
// handlers/copy_calls.cc
Handler copy_call;
// handlers/aio_calls.cc
Handler aio_setup_call, aio_destroy_call, aio_submit_call, aio_cancel_call, aio_events_call;
// handlers/waiting_calls.cc
Handler epoll_call, poll_call, select_call, sleep_call, yield_call;
// handlers/lock_calls.cc
Handler futex_call, flock_call, record_lock_call, semop_call, semctl_call;
void wake_if_futex_changed(Thread& thread);
// handlers/process_calls.cc
Handler exit_call, exec_call, wait_call;
// handlers/signal_calls.cc
Handler kill_call, pause_call, sigtimedwait_call, signalfd_call, sigaction_call, fcntl_call;
// handlers/socket_calls.cc
Handler socket_call, bind_call, listen_call, connect_call, accept_call, name_call, shutdown_call,
    close_call;
// handlers/option_calls.cc
Handler getsockopt_call, setsockopt_call, ioctl_call;
// handlers/file_calls.cc
Handler open_call, create_call, rename_call, remove_call, chmod_call, chown_call;
// handlers/disk_calls.cc
Handler resize_call, allocate_call, sync_call, msync_call, map_call, protect_call, statfs_call;
// handlers/status_calls.cc
Handler stat_call, access_call, readlink_call, list_call, utime_call, xattr_call;
// handlers/hardware_calls.cc
Handler clock_call, adjtime_call, hardware_call, scheduling_call;

}  // namespace synchrodb::supervisor
