// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.model.IpAddress;

/** Who has sent a query, and the way back. */
public interface DnsClient {
    /**
     * An address that asks.
     *
     * @param own whether it is a pod of this node, or its host; else a stranger, who may be forged
     */
    record Client(IpAddress address, boolean own) {}

    Client client();

    /** Whether it came by TCP. */
    boolean isStream();

    /** Takes the bytes before it returns. */
    void send(byte[] response, int size);
}
