// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// The thread that moves packets between the TUN device, the sockets and the data path. A process
// has one loop. It depends on Linux, but not on strongSwan.
#pragma once

#include "sad.h"
#include "udp.h"

struct loop_config {
    const char *device;
    int mtu;
    uint16_t ike_port, nat_port; // 0 lets the kernel choose
    uint16_t nested_port;        // the UDP port of ESP inside the tunnels, or 0
    const char *drop_file;       // receives the drop counters with each report, or NULL
    bool offload;

    // The callbacks run in the loop's thread, and must neither block nor call loop_lock.
    bool (*ike_received)(const struct udp_datagrams *message); // false if it was dropped
    void (*sa_expired)(const struct sa *sa);
    void (*peer_moved)(const struct sa *sa, const struct endpoint *remote);
    void (*report)(const char *message);
};

// Creates the device and the sockets. A socket that cannot be opened is only reported, as by
// strongSwan's own sockets. Call loop_close even after a failure.
bool loop_open(const struct loop_config *config);
void loop_close(void);

// Moves packets until loop_stop is called. Reports the dropped packets at most once a minute.
void loop_run(void);

// The remaining functions are thread-safe.
void loop_stop(void);

// Returns the database for exclusive use, after a wait of at most one batch of packets.
struct sad *loop_lock(void);
void loop_unlock(void);

uint16_t loop_port(bool nat);
bool loop_has_family(bool v6);

// Sends an IKE message at once, regardless of queued data. Returns false and sets errno on failure.
bool loop_send_ike(const struct udp_datagrams *message);
