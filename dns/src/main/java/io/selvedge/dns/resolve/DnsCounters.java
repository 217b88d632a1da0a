// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.Rcode;
import io.selvedge.model.EnumNames;

/**
 * Counts the DNS responses and dropped queries since the server started. Only one thread updates
 * the counters. Any thread may read them, but may see slightly old values.
 */
public final class DnsCounters {
  private static final int RCODES = Rcode.values().length;

  private final long[] responses = new long[DnsResponseSource.values().length * RCODES];
  private final long[] drops = new long[DropReason.values().length];

  /** The reasons why a query or connection was dropped or not fully answered. */
  public enum DropReason {
    /** The message is not a DNS query. */
    MALFORMED,
    /**
     * A client that is neither a local pod nor the host sent the query to an address that serves
     * only local clients.
     */
    EXTERNAL,
    RATE,
    /** Too many queries are already waiting for upstream servers. */
    WAITING,
    CONNECTIONS;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  void add(DnsResponseSource origin, Rcode rcode) {
    responses[index(origin, rcode)]++;
  }

  @SuppressWarnings("EnumOrdinal") // used as an array index
  public void add(DropReason reason) {
    drops[reason.ordinal()]++;
  }

  public long of(DnsResponseSource origin, Rcode rcode) {
    return responses[index(origin, rcode)];
  }

  @SuppressWarnings("EnumOrdinal") // used as an array index
  public long of(DropReason reason) {
    return drops[reason.ordinal()];
  }

  @SuppressWarnings("EnumOrdinal") // used as an array index
  private static int index(DnsResponseSource origin, Rcode rcode) {
    return origin.ordinal() * RCODES + rcode.ordinal();
  }
}
