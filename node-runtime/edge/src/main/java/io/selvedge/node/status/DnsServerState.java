// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.server.DnsServer;

/** How far a node's name server is. */
public sealed interface DnsServerState {
    /** It is switched off, or has nowhere to listen. */
    record Off() implements DnsServerState {}

    record Starting() implements DnsServerState {}

    /** It runs, for a cluster of this domain. */
    record Served(DnsServer server, DomainName domain, DnsServer.Condition condition)
            implements DnsServerState {}
}
