// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// A TUN device with offloads and a separate queue for control packets.
#pragma once

#include <stdbool.h>

// The packet priority that selects the control queue. The agent's firewall sets it for the packets
// between nodes. Its low bits are zero, so that no queuing discipline reorders packets for it.
enum { TUN_CONTROL_PRIORITY = 0x5e1e0000 };

// The descriptors are nonblocking. They read and write frames as described in offload.h.
struct tun {
    int data;
    int control; // -1 if the kernel cannot select a queue; see tun_add_control_queue
    bool tcp_offload;
    bool udp_offload;
};

// Creates the device, which must not exist, and brings it up. Returns false and sets errno on
// failure. Call tun_close in either case.
bool tun_open(struct tun *tun, const char *name, int mtu, bool offload);

// Needs CAP_BPF or CAP_SYS_ADMIN. Returns false and sets errno if the device keeps a single queue.
bool tun_add_control_queue(struct tun *tun, const char *name);

// Removes the device.
void tun_close(struct tun *tun);
