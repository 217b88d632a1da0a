// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery.Request;
import io.selvedge.dns.message.DnsSections;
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

    private final ResolveSettings settings;
    private final UpstreamServers upstreams;
    private final ResolverIo io;
    private final DnsCounters counts;
    private final UpstreamCache cache = new UpstreamCache();
    private final Map<Request, List<Waiter>> inFlight = new HashMap<>();
    private final Map<IpAddress, Integer> waitingByClient = new HashMap<>();
    private int waiting;

    /**
     * Receives the answer to a forwarded question. It is called exactly once, possibly
     * synchronously.
     */
    @FunctionalInterface
    interface Listener {
        void onAnswer(EncodedDnsAnswer answer, DnsResponseSource origin);
    }

    private record Waiter(IpAddress client, Listener listener) {}

    DnsForwarder(
            ResolveSettings settings,
            UpstreamServers upstreams,
            ResolverIo io,
            DnsCounters counts) {
        this.settings = settings;
        this.upstreams = upstreams;
        this.io = io;
        this.counts = counts;
    }

    void resolve(Request request, IpAddress client, Listener listener) {
        long now = io.millis();
        var cached = usable(request);
        if (cached != null && now < cached.receivedAt + cached.ttlMillis) {
            listener.onAnswer(
                    cached.answer.aged((int) ((now - cached.receivedAt) / 1_000)),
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
            waiters.add(new Waiter(client, listener));
            if (cached != null && waiters.size() == 1) {
                io.schedule(
                        STALE_AFTER_MILLIS,
                        () -> notifyWaiters(waiters, each -> fail(cached, each)));
            }
        }
    }

    /**
     * Returns the cached answer if it is fresh or has expired recently enough to be served stale,
     * and otherwise null.
     *
     * <p>Negative answers are also served stale. To resolve one name, a pod sends queries for both
     * IP families and every search domain, most of which get negative answers. If any of these
     * queries fails instead, the pod may abandon the whole lookup.
     */
    private @Nullable CachedAnswer usable(Request request) {
        var cached = cache.get(request);
        return cached != null
                        && io.millis()
                                < cached.receivedAt
                                        + cached.ttlMillis
                                        + (cached.isFailure()
                                                ? 0
                                                : settings.serveStale().toMillis())
                ? cached
                : null;
    }

    private boolean areAllDown(Request request) {
        return upstreams.of(request.question().name()).stream()
                .noneMatch(each -> each.state() == UpstreamServers.State.UP);
    }

    private void refresh(Request request, CachedAnswer cached) {
        if (io.millis() >= cached.retryAt
                && inFlight.size() < FloodLimits.MAX_DNS_PENDING
                && !upstreams.of(request.question().name()).isEmpty()) {
            lookUp(request);
        }
    }

    private List<Waiter> lookUp(Request request) {
        return inFlight.computeIfAbsent(
                request,
                _ -> {
                    new UpstreamDnsLookup(
                                    request,
                                    upstreams.of(request.question().name()),
                                    io,
                                    answer -> complete(request, answer))
                            .start();
                    return new ArrayList<>();
                });
    }

    private void complete(Request request, @Nullable DnsSections answer) {
        var waiters = Objects.requireNonNull(inFlight.remove(request));
        long now = io.millis();
        var previous = usable(request);
        var fresh = answer == null ? null : CachedAnswer.of(request.question(), answer, now);
        if (previous != null
                && !previous.isFailure()
                && (fresh == null
                        || (previous.positive && !fresh.positive && settings.lastKnownGood()))) {
            previous.retryAt = now + FAILURE_BACKOFF_MILLIS;
            notifyWaiters(waiters, each -> fail(previous, each));
        } else if (fresh == null) {
            cache.put(request, new CachedAnswer(FAILURE, false, now, FAILURE_BACKOFF_MILLIS));
            notifyWaiters(waiters, each -> fail(null, each));
        } else {
            cache.put(request, fresh);
            notifyWaiters(waiters, each -> each.onAnswer(fresh.answer, DnsResponseSource.UPSTREAM));
        }
    }

    private void notifyWaiters(List<Waiter> waiters, Consumer<Listener> action) {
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
