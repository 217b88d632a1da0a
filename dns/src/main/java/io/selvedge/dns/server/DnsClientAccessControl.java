// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.netty.buffer.ByteBuf;
import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.resolve.DnsCounters;
import io.selvedge.dns.resolve.DnsReplyChannel;
import io.selvedge.dns.resolve.DnsReplyChannel.Client;
import io.selvedge.dns.resolve.DnsResponder;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which clients may query the DNS server, limits their TCP connections, and passes their
 * queries to the responder. It is shared by all listeners and must be used only on the server's
 * thread.
 */
final class DnsClientAccessControl {
  private static final int CACHED_CLIENTS_MAX = 1_024;

  private final DnsResponder responder;
  private final DnsCounters counts;
  private final DnsQuery query = new DnsQuery();
  private final Map<Bytes, Client> localClients = new HashMap<>();
  private final List<Client> connected = new ArrayList<>();
  private List<Cidr> admitted = List.of();
  private @Nullable Function<IpAddress, @Nullable IpAddress> nodes;

  DnsClientAccessControl(DnsResponder responder, DnsCounters counts) {
    this.responder = responder;
    this.counts = counts;
  }

  /** Sets the prefixes whose addresses are accepted as local clients. */
  void admit(List<Cidr> prefixes) {
    if (!prefixes.equals(admitted)) {
      admitted = prefixes;
      localClients.clear();
    }
  }

  /** Replaces the admitted prefixes as described in {@link DnsServer#admitNodes}. */
  void admitNodes(Function<IpAddress, @Nullable IpAddress> nodeOfAddress) {
    nodes = nodeOfAddress;
    localClients.clear();
  }

  /**
   * Returns the client with the given source address, or null if the listener is only for local
   * clients and the address is not local.
   */
  @Nullable Client client(byte[] address, boolean external) {
    var sender = Bytes.of(address);
    var known = external ? null : localClients.get(sender);
    if (known != null) {
      return known;
    }
    var client = new Client(new IpAddress(sender), !external);
    if (external) {
      return client;
    }
    client = admittedAs(client);
    if (client == null) {
      counts.add(DnsCounters.DropReason.EXTERNAL);
      return null;
    }
    if (localClients.size() == CACHED_CLIENTS_MAX) {
      localClients.clear();
    }
    localClients.put(sender, client);
    return client;
  }

  private @Nullable Client admittedAs(Client client) {
    if (nodes != null) {
      var node = nodes.apply(client.address());
      return node == null ? null : new Client(node, true);
    }
    return client.address().isWithin(admitted) ? client : null;
  }

  /**
   * Registers a TCP connection, or returns false if a connection limit is reached. Local and
   * external clients have separate limits.
   */
  boolean connect(Client client) {
    long ofKind = connected.stream().filter(each -> each.local() == client.local()).count();
    int ofClient = Collections.frequency(connected, client);
    if (ofKind >= FloodLimits.MAX_DNS_CONNECTIONS
        || ofClient >= FloodLimits.MAX_DNS_CLIENT_CONNECTIONS) {
      counts.add(DnsCounters.DropReason.CONNECTIONS);
      return false;
    }
    return connected.add(client);
  }

  void disconnect(Client client) {
    connected.remove(client);
  }

  /** Answers the query in the next {@code size} bytes of the buffer. */
  void answer(ByteBuf bytes, int size, DnsReplyChannel requester) {
    int read = Math.min(size, DnsQuery.SIZE_MAX);
    bytes.getBytes(bytes.readerIndex(), query.bytes(), 0, read);
    answer(read, requester);
  }

  /** Returns the buffer into which a listener writes the next query. */
  byte[] queryBuffer() {
    return query.bytes();
  }

  /** Answers the query in the first {@code size} bytes of {@link #queryBuffer}. */
  void answer(int size, DnsReplyChannel requester) {
    responder.respond(query, size, requester);
  }
}
