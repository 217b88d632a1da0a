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
 * What all doors of a server share: who may ask, and how many connections each has. Owned by the
 * server's thread.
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

    /** Who is no stranger from now on. */
    void admit(List<Cidr> prefixes) {
        if (!prefixes.equals(admitted)) {
            admitted = prefixes;
            own.clear();
        }
    }

    /** Null for whom this door is not. */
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

    /** Whether there is room for another connection; strangers take none of that of pods. */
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

    /** Answers the message that has so many of the next bytes. */
    void take(ByteBuf bytes, int size, DnsClient asker) {
        int read = Math.min(size, DnsQuery.SIZE_MAX);
        bytes.getBytes(bytes.readerIndex(), query.bytes(), 0, read);
        take(read, asker);
    }

    /** Where a door lays the next message. */
    byte[] desk() {
        return query.bytes();
    }

    /** Answers the one of so many bytes that lies there. */
    void take(int size, DnsClient asker) {
        responder.respond(query, size, asker);
    }
}
