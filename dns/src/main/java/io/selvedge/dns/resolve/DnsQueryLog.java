// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.Rcode;
import io.selvedge.model.IpAddress;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records the most recent DNS responses, but only while a reader keeps polling the log. Must be
 * used only on the responder's thread.
 */
public final class DnsQueryLog {
  private static final int ENTRIES_MAX = 500;
  private static final long WATCH_MILLIS = 3_000;

  private final DnsResolverIo io;
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private boolean watched;
  private long until;
  private long next;

  /**
   * One logged DNS response.
   *
   * @param number a sequence number that increases by one per response, so that a reader can detect
   *     missed entries
   * @param question the question; null if it could not be parsed
   */
  public record Entry(
      long number,
      IpAddress client,
      boolean tcp,
      @Nullable DnsQuestion question,
      Rcode rcode,
      DnsResponseSource origin) {}

  DnsQueryLog(DnsResolverIo io) {
    this.io = io;
  }

  /**
   * Returns the entries from the given sequence number on, and enables logging for the next three
   * seconds.
   */
  public List<Entry> from(long number) {
    expire();
    watched = true;
    until = io.millis() + WATCH_MILLIS;
    return entries.stream().filter(each -> each.number() >= number).toList();
  }

  void add(DnsQuery query, DnsReplyChannel requester, Rcode rcode, DnsResponseSource origin) {
    expire();
    if (watched) {
      entries.addLast(
          new Entry(
              next++,
              requester.client().address(),
              requester.isTcp(),
              query.question(),
              rcode,
              origin));
      if (entries.size() > ENTRIES_MAX) {
        entries.removeFirst();
      }
    }
  }

  private void expire() {
    if (watched && io.millis() > until) {
      watched = false;
      entries.clear();
    }
  }
}
