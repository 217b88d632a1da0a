// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// The reasons for which the data path drops a packet.
#pragma once

enum drop {
    DROP_NONE,
    DROP_MALFORMED,      // too short, or with inconsistent headers
    DROP_UNKNOWN_SPI,    // inbound, for no installed SA
    DROP_REPLAYED,       // received before, or older than the anti-replay window
    DROP_AUTHENTICATION, // with a wrong integrity check value
    DROP_SELECTOR,       // authentic, but with addresses outside the SA's traffic selectors
    DROP_DUMMY,          // sent only to be discarded (RFC 4303, 2.6)
    DROP_CONGESTION,     // marked as congested on its way, but without support for ECN
    DROP_NO_SA,          // outbound, and outside the traffic selectors of all SAs
    DROP_LOOPED,         // outbound, but sent by this daemon: a peer's address is routed to it
    DROP_EXPIRED,        // for an SA that has no lifetime or sequence numbers left
    DROP_IKE_QUEUE,      // an IKE message for which the daemon's queue has no room
    DROP_OUTPUT,         // refused by OpenSSL or the kernel, usually because a queue is full
    DROP_REASONS
};
