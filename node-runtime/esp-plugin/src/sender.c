// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "sender.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <time.h>

// A backlog may be what left its socket in one interval, plus MIN_LIMIT. The constant part moves
// the sockets on one link towards equal shares. A link of unknown rate gets BURST_LIMIT.
enum { INTERVAL_MILLIS = 30, MIN_LIMIT = 3000, BURST_LIMIT = 256 << 10, MAX_LIMIT = 2 << 20 };

// A pod may exceed its limits by 128 kbit/s. Traffic outside the tunnels can fill the link's queue,
// and the limits alone would then stop even a pod that sends little.
enum { CREDIT_PER_MILLI = 16, MAX_CREDIT = 8192 };

static int64_t backlog_of(const struct sender_socket *socket) {
    int bytes;
    return ioctl(socket->udp.fd, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

// Returns the socket of the pair, which otherwise takes over the least recently used socket.
static struct sender_socket *borrow(struct sender *sender, int queue,
                                    const struct endpoint *remote) {
    struct sender_socket *oldest = sender->sockets;
    for (struct sender_socket *at = oldest; at < sender->sockets + SENDER_SOCKETS; at++) {
        if (at->queue == queue && endpoint_equals(&at->remote, remote) && at->last_use > 0) {
            return at;
        }
        oldest = at->last_use < oldest->last_use ? at : oldest;
    }
    if (oldest->last_use == 0 &&
        !udp_open_sending(&oldest->udp, sender->shared, remote->address.v6)) {
        return NULL;
    }
    oldest->remote = *remote;
    oldest->queue = queue;
    oldest->tos = -1;
    oldest->limit = backlog_of(oldest) == 0 ? BURST_LIMIT : oldest->limit;
    return oldest;
}

// Only a backlog that lasts a whole interval lowers the limit, so bursts on a fast link do not.
static void adapt_limit(struct sender_socket *socket, int64_t now) {
    int64_t backlog = backlog_of(socket), elapsed = now - socket->interval_start;
    socket->drained += MAX(socket->backlog - backlog, 0);
    socket->least = MIN(socket->least, backlog);
    socket->backlog = backlog;
    if (elapsed < INTERVAL_MILLIS) {
        return;
    }
    int64_t fitting = MIN_LIMIT + socket->drained * INTERVAL_MILLIS / elapsed;
    if (backlog == 0 && (socket->dropped || socket->limit < BURST_LIMIT)) {
        socket->limit *= 2;
    }
    socket->limit = MIN(socket->least > fitting ? fitting : MAX(socket->limit, fitting), MAX_LIMIT);
    socket->interval_start = now;
    socket->least = backlog;
    socket->drained = socket->dropped = 0;
}

size_t sender_send(struct sender *sender, int queue, struct udp_datagrams datagrams) {
    struct sender_socket *socket = borrow(sender, queue, &datagrams.remote);
    if (!socket) {
        return udp_send(sender->shared, &datagrams);
    }
    socket->last_use = ++sender->uses;
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    int64_t now = time.tv_sec * INT64_C(1000) + time.tv_nsec / 1000000;
    adapt_limit(socket, now);

    int64_t size = (int64_t)datagrams.segment_size, *spent = &sender->credit_spent[queue];
    size_t admitted = 0, dropped = 0;
    *spent = MAX(*spent, now * CREDIT_PER_MILLI - MAX_CREDIT);
    for (size_t offset = 0; offset < datagrams.length; offset += datagrams.segment_size) {
        bool fits = socket->backlog + (int64_t)offset < socket->limit;
        if (fits || *spent < now * CREDIT_PER_MILLI) {
            *spent += fits ? 0 : size;
            admitted += datagrams.segment_size;
        } else {
            socket->dropped = true;
            dropped++;
        }
    }
    datagrams.length = MIN(datagrams.length, admitted);
    if (sender->nested) {
        if (socket->tos != datagrams.tos) {
            udp_set_class(&socket->udp, datagrams.remote.address.v6, datagrams.tos,
                          TUN_DATA_PRIORITY + (queue << TUN_QUEUE_SHIFT));
        }
        socket->tos = datagrams.tos;
        datagrams.tos = 0;
    }
    dropped += udp_send(&socket->udp, &datagrams);
    socket->backlog = backlog_of(socket);
    return dropped;
}

void sender_close(struct sender *sender) {
    for (size_t i = 0; i < SENDER_SOCKETS && sender->sockets[i].last_use > 0; i++) {
        udp_close(&sender->sockets[i].udp);
    }
}
