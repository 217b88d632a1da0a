// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery.Asked;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.Sections;
import io.selvedge.dns.message.WireAnswer;
import io.selvedge.dns.resolve.UpstreamCache.Kept;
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
 * Resolves names outside the node's own DNS zones from the cache or through upstream servers. If the upstream servers fail, it serves expired answers (RFC 8767). Concurrent identical questions share one upstream lookup.
 */
final class Forwarder {
    /**
     * The time for which a client waits for a fresh answer before it gets a stale one, if the cache has one.
     */
    static final long STALE_AFTER_MILLIS = 1_800;

    /**
     * The time after a failed lookup during which the same question is not sent upstream again (RFC 9520).
     */
    static final long QUIET_MILLIS = 5_000;

    private static final WireAnswer FAILURE = WireAnswer.empty(Rcode.SERVFAIL);

    private final ResolveSettings settings;
    private final Upstreams upstreams;
    private final ResolverIo outside;
    private final DnsCounts counts;
    private final UpstreamCache cache = new UpstreamCache();
    private final Map<Asked, List<Waiter>> asking = new HashMap<>();
    private final Map<IpAddress, Integer> waitingOf = new HashMap<>();
    private int waiting;

    /**
     * Receives the answer to a forwarded question. It is called exactly once, possibly synchronously.
     */
    @FunctionalInterface
    interface Listener {
        void heard(WireAnswer answer, Origin origin);
    }

    private record Waiter(IpAddress client, Listener listener) {}

    Forwarder(ResolveSettings settings, Upstreams upstreams, ResolverIo outside, DnsCounts counts) {
        this.settings = settings;
        this.upstreams = upstreams;
        this.outside = outside;
        this.counts = counts;
    }

    void resolve(Asked asked, IpAddress client, Listener listener) {
        long now = outside.millis();
        var kept = usable(asked);
        if (kept != null && now < kept.at + kept.millis) {
            listener.heard(kept.answer.aged((int) ((now - kept.at) / 1_000)), Origin.CACHE);
            if (kept.positive && now - kept.at >= kept.millis * 9 / 10) {
                refresh(asked, kept);
            }
        } else if (kept != null && (now < kept.quietUntil || areAllDown(asked))) {
            listener.heard(kept.answer.stale(), Origin.STALE);
            refresh(asked, kept);
        } else if (upstreams.isProbe(asked.question().name())
                || upstreams.of(asked.question().name()).isEmpty()) {
            fail(kept, listener);
        } else if (waiting >= FloodLimits.MAX_DNS_PENDING
                || waitingOf.getOrDefault(client, 0) >= FloodLimits.MAX_DNS_CLIENT_PENDING) {
            counts.add(DnsCounts.Shed.WAITING);
            fail(kept, listener);
        } else {
            waiting++;
            waitingOf.merge(client, 1, Integer::sum);
            var waiters = ask(asked);
            waiters.add(new Waiter(client, listener));
            if (kept != null && waiters.size() == 1) {
                outside.after(STALE_AFTER_MILLIS, () -> tell(waiters, each -> fail(kept, each)));
            }
        }
    }

    /**
     * Returns the cache entry if it is fresh or still within the serve-stale period, and otherwise null. Negative answers are also served stale, because a pod queries both IP families and every search domain, and may give up after a single failure.
     */
    private @Nullable Kept usable(Asked asked) {
        var kept = cache.get(asked);
        return kept != null
                        && outside.millis()
                                < kept.at
                                        + kept.millis
                                        + (kept.isFailure() ? 0 : settings.stale().toMillis())
                ? kept
                : null;
    }

    private boolean areAllDown(Asked asked) {
        return upstreams.of(asked.question().name()).stream()
                .noneMatch(each -> each.state() == Upstreams.State.UP);
    }

    private void refresh(Asked asked, Kept kept) {
        if (outside.millis() >= kept.quietUntil
                && asking.size() < FloodLimits.MAX_DNS_PENDING
                && !upstreams.of(asked.question().name()).isEmpty()) {
            ask(asked);
        }
    }

    private List<Waiter> ask(Asked asked) {
        return asking.computeIfAbsent(
                asked,
                _ -> {
                    new Exchange(
                                    asked,
                                    upstreams.of(asked.question().name()),
                                    outside,
                                    answer -> end(asked, answer))
                            .begin();
                    return new ArrayList<>();
                });
    }

    private void end(Asked asked, @Nullable Sections answer) {
        var waiters = Objects.requireNonNull(asking.remove(asked));
        long now = outside.millis();
        var former = usable(asked);
        var fresh = answer == null ? null : Kept.of(asked.question(), answer, now);
        if (former != null
                && !former.isFailure()
                && (fresh == null
                        || (former.positive && !fresh.positive && settings.lastKnownGood()))) {
            former.quietUntil = now + QUIET_MILLIS;
            tell(waiters, each -> fail(former, each));
        } else if (fresh == null) {
            cache.put(asked, new Kept(FAILURE, false, now, QUIET_MILLIS));
            tell(waiters, each -> fail(null, each));
        } else {
            cache.put(asked, fresh);
            tell(waiters, each -> each.heard(fresh.answer, Origin.UPSTREAM));
        }
    }

    private void tell(List<Waiter> waiters, Consumer<Listener> news) {
        var all = List.copyOf(waiters);
        waiters.clear();
        waiting -= all.size();
        all.forEach(each ->
                waitingOf.computeIfPresent(
                        each.client(), (_, count) -> count == 1 ? null : count - 1));
        all.forEach(each -> news.accept(each.listener()));
    }

    private static void fail(@Nullable Kept former, Listener listener) {
        if (former == null) {
            listener.heard(FAILURE, Origin.UPSTREAM);
        } else {
            listener.heard(former.answer.stale(), Origin.STALE);
        }
    }
}
