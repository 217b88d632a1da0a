// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.netty.buffer.ByteBuf;
import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.resolve.DnsClient;
import io.selvedge.dns.resolve.DnsClient.Client;
import io.selvedge.dns.resolve.DnsCounts;
import io.selvedge.dns.resolve.Responder;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which clients may query the DNS server, limits their TCP connections, and passes their queries to the responder. It is shared by all listeners and must be used only on the server's thread.
 */
final class ClientAdmission {
    private static final int KNOWN_MAX = 1_024;

    private final Responder responder;
    private final DnsCounts counts;
    private final DnsQuery query = new DnsQuery();
    private final Map<Bytes, Client> own = new HashMap<>();
    private final List<Client> connected = new ArrayList<>();
    private List<Cidr> admitted = List.of();

    ClientAdmission(Responder responder, DnsCounts counts) {
        this.responder = responder;
        this.counts = counts;
    }

    /**
     * Sets the prefixes whose addresses are accepted as local clients.
     */
    void admit(List<Cidr> prefixes) {
        if (!prefixes.equals(admitted)) {
            admitted = prefixes;
            own.clear();
        }
    }

    /**
     * Returns the client with the given source address, or null if the listener is only for local clients and the address is not local.
     */
    @Nullable Client client(byte[] address, boolean open) {
        var sender = Bytes.of(address);
        var known = open ? null : own.get(sender);
        if (known != null) {
            return known;
        }
        var client = new Client(new IpAddress(sender), !open);
        if (open) {
            return client;
        }
        if (admitted.stream().noneMatch(prefix -> prefix.contains(client.address()))) {
            counts.add(DnsCounts.Shed.STRANGER);
            return null;
        }
        if (own.size() == KNOWN_MAX) {
            own.clear();
        }
        own.put(sender, client);
        return client;
    }

    /**
     * Registers a TCP connection, or returns false if a connection limit is reached. Local and external clients have separate limits.
     */
    boolean connect(Client client) {
        long ofKind = connected.stream().filter(each -> each.own() == client.own()).count();
        int ofClient = Collections.frequency(connected, client);
        if (ofKind >= FloodLimits.MAX_DNS_CONNECTIONS
                || ofClient >= FloodLimits.MAX_DNS_CLIENT_CONNECTIONS) {
            counts.add(DnsCounts.Shed.CONNECTIONS);
            return false;
        }
        return connected.add(client);
    }

    void disconnect(Client client) {
        connected.remove(client);
    }

    /**
     * Answers the query in the next {@code size} bytes of the buffer.
     */
    void take(ByteBuf bytes, int size, DnsClient asker) {
        int read = Math.min(size, DnsQuery.SIZE_MAX);
        bytes.getBytes(bytes.readerIndex(), query.bytes(), 0, read);
        take(read, asker);
    }

    /**
     * Returns the buffer into which a listener writes the next query.
     */
    byte[] desk() {
        return query.bytes();
    }

    /**
     * Answers the query in the first {@code size} bytes of {@link #queryBuffer}.
     */
    void take(int size, DnsClient asker) {
        responder.respond(query, size, asker);
    }
}
