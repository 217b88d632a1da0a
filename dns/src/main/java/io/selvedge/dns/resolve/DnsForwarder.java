// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery.QuestionWithFlags;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.EncodedDnsAnswer;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.resolve.UpstreamCache.CachedAnswer;
import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves names outside the node's own DNS zones from the cache or through upstream servers. If
 * the upstream servers fail, it serves expired answers (RFC 8767). Concurrent identical questions
 * share one upstream lookup.
 */
final class DnsForwarder {
  /**
   * The time for which a client waits for a fresh answer before it gets a stale one, if the cache
   * has one.
   */
  static final long STALE_AFTER_MILLIS = 1_800;

  /**
   * The time after a failed lookup during which the same question is not sent upstream again (RFC
   * 9520).
   */
  static final long FAILURE_BACKOFF_MILLIS = 5_000;

  private static final EncodedDnsAnswer FAILURE = EncodedDnsAnswer.empty(Rcode.SERVFAIL);

  private final ResolverSettings settings;
  private final UpstreamServers upstreams;
  private final DnsResolverIo io;
  private final DnsCounters counts;
  private final Map<QuestionWithFlags, List<WaitingClient>> inFlight = new HashMap<>();
  private final Map<IpAddress, Integer> waitingByClient = new HashMap<>();
  private UpstreamCache cache = new UpstreamCache();
  private int waiting;

  /**
   * Receives the answer to a forwarded question. It is called exactly once, possibly synchronously.
   */
  @FunctionalInterface
  interface Listener {
    void onAnswer(EncodedDnsAnswer answer, DnsResponseSource origin);
  }

  private record WaitingClient(IpAddress client, boolean tcp, Listener listener) {}

  DnsForwarder(
      ResolverSettings settings, UpstreamServers upstreams, DnsResolverIo io, DnsCounters counts) {
    this.settings = settings;
    this.upstreams = upstreams;
    this.io = io;
    this.counts = counts;
  }

  void clearCache() {
    cache = new UpstreamCache();
  }

  void resolve(QuestionWithFlags request, IpAddress client, boolean tcp, Listener listener) {
    long now = io.millis();
    var cached = usable(request);
    if (cached != null && now < cached.receivedAt + cached.ttlMillis) {
      listener.onAnswer(
          cached.answer.aged((int) ((now - cached.receivedAt) / 1_000)).rotated(),
          DnsResponseSource.CACHE);
      if (cached.positive && now - cached.receivedAt >= cached.ttlMillis * 9 / 10) {
        refresh(request, cached);
      }
    } else if (cached != null && (now < cached.retryAt || areAllDown(request))) {
      listener.onAnswer(cached.answer.stale(), DnsResponseSource.STALE);
      refresh(request, cached);
    } else if (upstreams.detectLoop(request.question().name())
        || upstreams.of(request.question().name()).isEmpty()) {
      fail(cached, listener);
    } else if (waiting >= FloodLimits.MAX_DNS_PENDING
        || waitingByClient.getOrDefault(client, 0) >= FloodLimits.MAX_DNS_CLIENT_PENDING) {
      counts.add(DnsCounters.DropReason.WAITING);
      fail(cached, listener);
    } else {
      waiting++;
      waitingByClient.merge(client, 1, Integer::sum);
      var waiters = lookUp(request);
      waiters.add(new WaitingClient(client, tcp, listener));
      if (cached != null && waiters.size() == 1) {
        io.schedule(STALE_AFTER_MILLIS, () -> notifyWaiters(waiters, each -> fail(cached, each)));
      }
    }
  }

  /**
   * Returns the cached answer if it is fresh or has expired recently enough to be served stale, and
   * otherwise null.
   *
   * <p>Negative answers are also served stale. To resolve one name, a pod sends queries for both IP
   * families and every search domain, most of which get negative answers. If any of these queries
   * fails instead, the pod may abandon the whole lookup.
   */
  private @Nullable CachedAnswer usable(QuestionWithFlags request) {
    var cached = cache.get(request);
    return cached != null
            && io.millis()
                < cached.receivedAt
                    + cached.ttlMillis
                    + (cached.isFailure() ? 0 : settings.serveStale().toMillis())
        ? cached
        : null;
  }

  private boolean areAllDown(QuestionWithFlags request) {
    return upstreams.of(request.question().name()).stream()
        .noneMatch(each -> each.state() == UpstreamServers.State.UP);
  }

  private void refresh(QuestionWithFlags request, CachedAnswer cached) {
    if (io.millis() >= cached.retryAt
        && inFlight.size() < FloodLimits.MAX_DNS_PENDING
        && !upstreams.of(request.question().name()).isEmpty()) {
      lookUp(request);
    }
  }

  private List<WaitingClient> lookUp(QuestionWithFlags request) {
    return inFlight.computeIfAbsent(
        request,
        _ -> {
          new UpstreamDnsLookup(
                  request,
                  upstreams.of(request.question().name()),
                  io,
                  partial -> sendTruncated(request, partial),
                  response -> complete(request, response))
              .start();
          return new ArrayList<>();
        });
  }

  /**
   * Passes a truncated answer on to the waiting UDP clients, which can use its records or retry
   * over TCP. A truncated answer is never cached.
   */
  private void sendTruncated(QuestionWithFlags request, DnsResponse partial) {
    var waiters = Objects.requireNonNull(inFlight.get(request));
    var udp = new ArrayList<>(waiters);
    udp.removeIf(WaitingClient::tcp);
    waiters.removeIf(each -> !each.tcp());
    var answer = encode(request, partial);
    notifyWaiters(udp, each -> each.onAnswer(answer, DnsResponseSource.UPSTREAM));
  }

  private static EncodedDnsAnswer encode(QuestionWithFlags request, DnsResponse response) {
    var answer = new EncodedDnsAnswer(request.question().name(), response.sections(), 0);
    return response.truncated() ? answer.truncated() : answer;
  }

  private void complete(QuestionWithFlags request, @Nullable DnsResponse response) {
    long now = io.millis();
    var previous = usable(request);
    if (response != null && response.isAnswer() && response.truncated()) {
      completeTruncated(request, response, previous);
      return;
    }
    var waiters = Objects.requireNonNull(inFlight.remove(request));
    var fresh =
        response == null || !response.isAnswer()
            ? null
            : CachedAnswer.of(request.question(), response.sections(), now);
    if (previous != null
        && !previous.isFailure()
        && (fresh == null || (previous.positive && !fresh.positive && settings.lastKnownGood()))) {
      previous.retryAt = now + FAILURE_BACKOFF_MILLIS;
      notifyWaiters(waiters, each -> fail(previous, each));
    } else if (fresh == null) {
      var error = response == null ? FAILURE : passedOn(request, response);
      if (error.rcode() != Rcode.NOERROR) {
        cache.put(request, new CachedAnswer(error, false, now, FAILURE_BACKOFF_MILLIS));
      }
      notifyWaiters(waiters, each -> each.onAnswer(error, DnsResponseSource.UPSTREAM));
    } else {
      cache.put(request, fresh);
      notifyWaiters(waiters, each -> each.onAnswer(fresh.answer, DnsResponseSource.UPSTREAM));
    }
  }

  /**
   * Ends a lookup whose answer no server provided in full. TCP clients cannot retry, so they get
   * the records that arrived. Without any records, an expired answer is more useful.
   */
  private void completeTruncated(
      QuestionWithFlags request, DnsResponse partial, @Nullable CachedAnswer previous) {
    boolean empty = partial.sections().answers().isEmpty();
    if (previous == null) {
      sendTruncated(request, partial);
    }
    var answer = encode(request, partial);
    notifyWaiters(
        Objects.requireNonNull(inFlight.remove(request)),
        empty
            ? each -> fail(previous, each)
            : each -> each.onAnswer(answer, DnsResponseSource.UPSTREAM));
  }

  /**
   * Returns the answer for a client when the upstream servers returned only an error or a referral.
   * Errors about the format of the upstream query do not apply to the client's query.
   */
  private static EncodedDnsAnswer passedOn(QuestionWithFlags request, DnsResponse response) {
    return switch (response.sections().rcode()) {
      case REFUSED, NOTIMP -> EncodedDnsAnswer.empty(response.sections().rcode());
      case NOERROR -> encode(request, response);
      default -> FAILURE;
    };
  }

  private void notifyWaiters(List<WaitingClient> waiters, Consumer<Listener> action) {
    var all = List.copyOf(waiters);
    waiters.clear();
    waiting -= all.size();
    all.forEach(each ->
        waitingByClient.computeIfPresent(
            each.client(), (_, count) -> count == 1 ? null : count - 1));
    all.forEach(each -> action.accept(each.listener()));
  }

  private static void fail(@Nullable CachedAnswer previous, Listener listener) {
    if (previous == null) {
      listener.onAnswer(FAILURE, DnsResponseSource.UPSTREAM);
    } else {
      listener.onAnswer(previous.answer.stale(), DnsResponseSource.STALE);
    }
  }
}
