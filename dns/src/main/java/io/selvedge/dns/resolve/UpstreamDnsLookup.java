// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuery.QuestionWithFlags;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.resolve.UpstreamServers.Upstream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves one question through the upstream DNS servers. When a server fails or is slow, the next
 * one is queried, and the first answer from any of them is used.
 */
final class UpstreamDnsLookup {
  /** Also applies on a slow link, where a longer interval would leave too few attempts. */
  static final long RETRY_MILLIS = 700;

  /**
   * The overall timeout of an upstream lookup. It is shorter than the five seconds that pod
   * resolvers wait.
   */
  static final long TIMEOUT_MILLIS = 4_500;

  private final QuestionWithFlags request;
  private final List<Upstream> remaining;
  private final DnsResolverIo io;
  private final Consumer<DnsResponse> onTruncated;
  private final Consumer<@Nullable DnsResponse> done;
  private final List<DnsResolverIo.Cancellable> operations = new ArrayList<>();
  private final Map<Upstream, Long> waitingSince = new HashMap<>();
  private final Set<Upstream> queriedOverTcp = new HashSet<>();
  private int attempt;

  /** The most useful response so far that is not a complete answer. */
  private @Nullable DnsResponse fallback;

  /**
   * Prepares a lookup without starting it.
   *
   * @param onTruncated receives a truncated answer if the complete answer takes long to arrive; the
   *     lookup continues
   * @param done receives the complete answer, or else a truncated answer, or else an error
   *     response, or null if no server responded
   */
  UpstreamDnsLookup(
      QuestionWithFlags request,
      List<Upstream> upstreams,
      DnsResolverIo io,
      Consumer<DnsResponse> onTruncated,
      Consumer<@Nullable DnsResponse> done) {
    this.request = request;
    this.remaining = new ArrayList<>(upstreams);
    this.io = io;
    this.onTruncated = onTruncated;
    this.done = done;
  }

  void start() {
    operations.add(io.schedule(TIMEOUT_MILLIS, () -> finish(fallback)));
    queryNext();
  }

  private void queryNext() {
    operations.add(io.schedule(RETRY_MILLIS, this::queryNext));
    var upstream = remaining.get(attempt++ % remaining.size());
    if (!queriedOverTcp.contains(upstream)) {
      // Some routers drop queries with EDNS, so a repeated query has none.
      boolean repeated = waitingSince.putIfAbsent(upstream, io.millis()) != null;
      sendQuery(upstream, false, request.dnssec() || (!repeated && upstream.acceptsEdns()));
    }
  }

  private void sendQuery(Upstream upstream, boolean tcp, boolean edns) {
    int id = (int) io.random() & 0xffff;
    var responded = new AtomicBoolean();
    operations.add(
        io.sendQuery(
            upstream.address(),
            tcp,
            DnsQuery.write(id, request, edns),
            bytes -> {
              var response = bytes == null ? null : DnsResponse.parse(bytes);
              if ((bytes == null || (response != null && matches(response, id)))
                  && !responded.getAndSet(true)) {
                onResponse(upstream, response, tcp, edns);
              }
            }));
  }

  /**
   * Returns whether a response matches the query (RFC 5452, section 9.1). A response that does not
   * match may be spoofed, so it is ignored while waiting for the real one. A response without a
   * question matches only if it is an error or is truncated, and has no records.
   */
  private boolean matches(DnsResponse response, int id) {
    return response.id() == id
        && (response.question() == null
            ? (response.truncated() || !response.isAnswer())
                && response.sections().answers().isEmpty()
            : request.question().equals(response.question()));
  }

  private void onResponse(
      Upstream upstream, @Nullable DnsResponse response, boolean tcp, boolean edns) {
    waitingSince.remove(upstream);
    if (response != null && response.isAnswer()) {
      upstream.answered(edns);
      onAnswer(upstream, response, tcp, edns);
    } else if (response != null && edns && rejectsEdns(response)) {
      sendQuery(upstream, tcp, false);
    } else {
      // A server that fails only over TCP still answers most questions.
      if (!tcp) {
        upstream.reportedError(
            response == null
                || response.referral()
                || response.sections().rcode() == Rcode.REFUSED);
      }
      fallback = fallback == null ? response : fallback;
      giveUp(upstream);
    }
  }

  /** Returns whether an error response may be caused by EDNS (RFC 6891, section 7). */
  private static boolean rejectsEdns(DnsResponse response) {
    var rcode = response.sections().rcode();
    return rcode == Rcode.FORMERR
        || rcode == Rcode.BADVERS
        || (!response.edns() && !response.referral());
  }

  private void onAnswer(Upstream upstream, DnsResponse response, boolean tcp, boolean edns) {
    if (!response.truncated()) {
      finish(response);
      return;
    }
    if (fallback == null || !fallback.isAnswer() || fallback.sections().answers().isEmpty()) {
      fallback = response;
    }
    if (tcp) {
      giveUp(upstream);
    } else if (queriedOverTcp.add(upstream)) {
      operations.add(io.schedule(RETRY_MILLIS, () -> onTruncated.accept(response)));
      sendQuery(upstream, true, edns);
    }
  }

  private void giveUp(Upstream upstream) {
    remaining.remove(upstream);
    if (remaining.isEmpty()) {
      finish(fallback);
      return;
    }
    remaining.stream()
        .filter(each -> !waitingSince.containsKey(each) && !queriedOverTcp.contains(each))
        .findFirst()
        .ifPresent(next -> {
          waitingSince.put(next, io.millis());
          sendQuery(next, false, request.dnssec() || next.acceptsEdns());
        });
  }

  private void finish(@Nullable DnsResponse answer) {
    operations.forEach(DnsResolverIo.Cancellable::cancel);
    waitingSince.forEach((upstream, since) -> {
      if (io.millis() - since >= RETRY_MILLIS) {
        upstream.failed();
        probeForLoop(upstream);
      }
    });
    done.accept(answer);
  }

  /**
   * Checks whether an upstream server that timed out forwards queries back to this node, by sending
   * it a query for a unique random name. Such a loop appears as a timeout, because the returning
   * query is merged with the original lookup and waits for it.
   */
  private void probeForLoop(Upstream upstream) {
    var name = upstream.loopProbe(request.question().name());
    if (name != null) {
      var query =
          DnsQuery.write(
              (int) io.random(),
              new QuestionWithFlags(new DnsQuestion(name, DnsType.HINFO), false, false),
              false);
      io.schedule(TIMEOUT_MILLIS, io.sendQuery(upstream.address(), false, query, _ -> {})::cancel);
    }
  }
}
