// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// UDP sockets that send and receive several datagrams as one packet where the kernel can.
#pragma once

#include <sys/socket.h>

#include "ip.h"

struct udp_socket {
    int fd; // nonblocking, or -1
    uint16_t port;
    bool segmentation;
};

// Consecutive datagrams. All but the last have `segment_size` bytes, which is 0 only if `length`
// is.
struct udp_datagrams {
    struct endpoint local, remote;
    uint8_t *data;
    size_t length, segment_size;
    uint8_t tos; // or traffic class; the kernel joins only datagrams in which it is equal
};

enum { UDP_RECEIVE_BATCH = 8 };

struct udp_receiver {
    struct udp_datagrams received[UDP_RECEIVE_BATCH];
    uint8_t buffers[UDP_RECEIVE_BATCH][IP_MAX_LENGTH + 1];
};

// Binds the wildcard address exclusively. With port 0, the kernel chooses. Returns false and sets
// errno on failure.
bool udp_open(struct udp_socket *socket, bool v6, uint16_t port, bool offload);

// Opens a second socket on the same port, which takes over all ESP packets except control packets.
// Their queues in the kernel are thus separate from those of IKE. Fails like udp_open.
bool udp_open_data(struct udp_socket *data, const struct udp_socket *control, bool v6,
                   bool offload);

// Opens a further socket on the port of udp_open_data, which receives nothing. Fails like udp_open.
bool udp_open_sending(struct udp_socket *socket, const struct udp_socket *data, bool v6);

// Sets the TOS and priority of datagrams whose own TOS is 0. Any other resets an IPv4 priority.
void udp_set_class(const struct udp_socket *socket, bool v6, uint8_t tos, int priority);

void udp_close(struct udp_socket *socket);

// Sends without blocking. Returns the number of datagrams that were not sent, and then sets errno.
// The local port is ignored, and the local address can be the wildcard. Thread-safe.
size_t udp_send(const struct udp_socket *socket, const struct udp_datagrams *datagrams);

// Receives without blocking, and returns the number of filled entries of `received`.
size_t udp_receive(const struct udp_socket *socket, struct udp_receiver *receiver);

// Converts from and to a sockaddr_in or sockaddr_in6.
struct endpoint endpoint_from_sockaddr(const struct sockaddr *address);
socklen_t endpoint_to_sockaddr(const struct endpoint *endpoint, struct sockaddr_storage *address);
