// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// Sends data, and keeps its backlog in the host's queuing disciplines short. Each pair of a pod and
// a peer borrows a socket, because the kernel counts the unsent bytes of each socket. Packets are
// dropped, not held, so they stay in the order of their sequence numbers. Not thread-safe.
#pragma once

#include "tun.h"
#include "udp.h"

enum { SENDER_SOCKETS = 64 };

// Sizes are in the kernel's unit, which includes its overhead. Times are monotonic milliseconds.
struct sender_socket {
    struct udp_socket udp; // opened on first use
    struct endpoint remote;
    int queue, tos;
    bool dropped; // in the current interval, like `least` and `drained`
    int64_t last_use, interval_start, limit, backlog, least, drained;
};

// Serves one address family. Start with zeroed memory.
struct sender {
    const struct udp_socket *shared; // from udp_open_data; used if no socket can be opened
    bool nested;                     // whether packets enter another tunnel; see TUN_DATA_PRIORITY
    int64_t uses, credit_spent[TUN_DATA_QUEUES];
    struct sender_socket sockets[SENDER_SOCKETS];
};

// Sends the datagrams from a data queue of the device. Returns the number of dropped datagrams.
size_t sender_send(struct sender *sender, int queue, struct udp_datagrams datagrams);
void sender_close(struct sender *sender);
