// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// A TUN device with offloads, and with separate queues for pods and for control packets.
#pragma once

#include <stdbool.h>

// The packet priority that selects the control queue. The agent's firewall sets it for the packets
// between nodes. Its low bits are zero, so that no queuing discipline reorders packets for it.
enum { TUN_CONTROL_PRIORITY = 0x5e1e0000 };

// The remainder of a packet's source address selects its data queue. The number is prime, so that
// regularly spaced addresses spread. The control queue follows the data queues.
enum { TUN_DATA_QUEUES = 31, TUN_QUEUES, TUN_QUEUE_FRAMES = 256 };

// A packet with the priority TUN_DATA_PRIORITY + (N << TUN_QUEUE_SHIFT) enters data queue N
// instead. A nested tunnel thus keeps its pods apart, although all its packets have one source
// address.
enum { TUN_DATA_PRIORITY = 0x5e1d0000, TUN_QUEUE_SHIFT = 8 };

// The descriptors are nonblocking. They read and write frames as described in offload.h.
struct tun {
    int queues[TUN_QUEUES]; // all but the first are -1 until tun_add_queues succeeds
    bool tcp_offload;
    bool udp_offload;
};

// Creates the device, which must not exist, and brings it up. Returns false and sets errno on
// failure. Call tun_close in either case.
bool tun_open(struct tun *tun, const char *name, int mtu, bool offload);

// Needs CAP_BPF or CAP_SYS_ADMIN. Returns false and sets errno if the device keeps a single queue.
bool tun_add_queues(struct tun *tun, const char *name);

// Removes the device.
void tun_close(struct tun *tun);
