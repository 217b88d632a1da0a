// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Backoff;
import io.selvedge.model.Bytes;
import io.selvedge.model.Subject;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Throttle;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.gossip.Gossip.Nearness;
import io.selvedge.replication.index.ScopeHashes;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The gossip state for one reachable node: its announced scopes, push queue and rate limits.
 */
final class Neighbour {
    /**
     * The number of unanswered summaries after which polling of the neighbour backs off.
     */
    private static final int PATIENCE = 3;

    private static final int BACK_OFF_TICKS_MAX = 32;

    /**
     * Multiplies the cost of requests from edges, which have fewer scopes to compare.
     */
    private static final int DEARER_FOR_EDGES = 5;

    private final Subject id;
    private final GossipSettings settings;
    private final PushQueue outbox;
    private final TokenBucket allowance;
    private final TokenBucket forgeries;
    private final TokenBucket dead;
    private final TokenBucket effort;
    private @Nullable Throttle toHub;

    private Nearness nearness;
    private boolean told;
    private boolean all;
    private ScopeHashes announced = ScopeHashes.NONE;
    private @Nullable Instant heardAt;
    private int unanswered;
    private long askFrom;
    private Compared compared = Compared.NOTHING;
    private long answeredIn = -1;
    private long toldIn = -1;
    private long openedIn = -1;
    private @Nullable ResponseBudget debt;
    private long weighedIn = -1;

    /**
     * A cached digest together with the inputs from which it was computed.
     */
    private record Compared(long revision, Bytes kept, Bytes known, Bytes digest) {
        static final Compared NOTHING = new Compared(-1, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY);

        boolean isOf(long revisionNow, Bytes keptNow, Bytes knownNow) {
            return revision == revisionNow && kept.equals(keptNow) && known.equals(knownNow);
        }
    }

    /**
     * Creates the state for a newly reachable neighbour.
     * @param cloudLimiter limits the datagrams sent to a cloud node; null for other neighbours
     */
    Neighbour(
            Subject id,
            Nearness nearness,
            GossipSettings settings,
            @Nullable Throttle toHub,
            Instant now) {
        this.id = id;
        this.nearness = nearness;
        this.settings = settings;
        this.outbox = new PushQueue(settings.waitingMax());
        this.allowance = settings.bucketPerTick(settings.budgetBytes(), now);
        this.forgeries = new TokenBucket(FloodLimits.FORGED_RECORDS, now);
        this.dead = new TokenBucket(FloodLimits.OBSOLETE_RECORDS, now);
        this.toHub = toHub;
        this.effort = new TokenBucket(FloodLimits.GOSSIP_EFFORT, now);
    }

    Subject id() {
        return id;
    }

    Nearness nearness() {
        return nearness;
    }

    /**
     * Updates the neighbour's site and rate class, and resets its polling backoff.
     */
    void meet(Nearness now, @Nullable Throttle pace) {
        toHub = pace;
        nearness = now;
        unanswered = 0;
        askFrom = 0;
    }

    boolean holdsAll() {
        return all;
    }

    /**
     * Returns the hashes of the scopes that the neighbour replicates, unless it replicates all scopes.
     */
    ScopeHashes announced() {
        return announced;
    }

    boolean covers(long scopeHash) {
        return all || announced.contains(scopeHash);
    }

    /**
     * Returns the digest of the scopes that the neighbour has announced, or empty bytes before its first announcement.
     */
    Bytes known() {
        if (!told) {
            return Bytes.EMPTY;
        }
        return all ? ReplicatedScopes.ALL : announced.digest();
    }

    /**
     * Returns the digest of the stored records in the scopes that both nodes replicate. The digest is cached until the records or either node's scopes change.
     */
    Bytes digest(long revision, Bytes kept, Supplier<Bytes> anew) {
        if (!compared.isOf(revision, kept, known())) {
            compared = new Compared(revision, kept, known(), anew.get());
        }
        return compared.digest();
    }

    /**
     * Applies the neighbour's announcement of its scopes. Returns false if there are too many.
     */
    boolean announce(GossipMessage.Interests interests) {
        var before = interests.all() || all ? ScopeHashes.NONE : announced;
        var after =
                before.with(
                        prefix(interests.after()),
                        prefix(interests.upTo()),
                        ScopeHashes.read(interests.hashes()));
        if (!interests.all() && after.size() > settings.announcedMax()) {
            return false;
        }
        told = true;
        weighedIn = -1;
        all = interests.all();
        announced = all ? ScopeHashes.NONE : after;
        return true;
    }

    void answered(Instant now) {
        heardAt = now;
        unanswered = 0;
        askFrom = 0;
    }

    /**
     * Returns the time of the neighbour's last message, or null if it has sent none since it became reachable.
     */
    @Nullable Instant heardAt() {
        return heardAt;
    }

    /**
     * Returns whether the neighbour may be polled in this tick. Returns false during the backoff for an unresponsive neighbour.
     */
    boolean mayBeAsked(long tick) {
        return tick >= askFrom;
    }

    boolean owesAnswer() {
        return unanswered > 0;
    }

    void asked(long tick) {
        unanswered++;
        if (unanswered > PATIENCE) {
            askFrom = tick + Backoff.delayAfter(1, unanswered - PATIENCE, BACK_OFF_TICKS_MAX);
        }
    }

    /**
     * Allows one summary reply per tick, so that two nodes that do not know each other's scopes cannot reply to each other forever.
     */
    boolean takeAnswer(long tick) {
        boolean may = answeredIn != tick;
        answeredIn = tick;
        return may;
    }

    /**
     * Allows one announcement of this node's scopes per tick.
     */
    boolean takeTelling(long tick) {
        boolean may = toldIn != tick;
        toldIn = tick;
        return may;
    }

    /**
     * Records the tick in which a still unanswered summary was sent, or -1 to clear it.
     */
    void opened(long tick) {
        openedIn = tick;
    }

    boolean isOpen(long tick) {
        return openedIn == tick;
    }

    PushQueue outbox() {
        return outbox;
    }

    /**
     * Returns whether the response budget should be recalculated: once per tick, and after the neighbour announces new scopes.
     */
    boolean takeWeighing(long tick) {
        boolean due = weighedIn != tick;
        weighedIn = tick;
        return due;
    }

    /**
     * Sets the budget that responses to this neighbour are charged to; null for no limit.
     */
    void owes(@Nullable ResponseBudget counted) {
        debt = counted;
    }

    boolean mayBeAnswered(Instant now) {
        return debt == null || debt.isBearable(now);
    }

    /**
     * Charges a requested datagram or slot to the neighbour's response budget.
     */
    void getsAnswer(int recordBytes) {
        if (debt != null) {
            debt.add(recordBytes);
        }
    }

    boolean maySend(Instant now) {
        return !allowance.isEmpty(now) && (toHub == null || toHub.left(now) > 0);
    }

    /**
     * Charges a datagram sent to the neighbour to the send rate limits.
     */
    void spend(int bytes, RateClass sender) {
        allowance.take(bytes);
        if (toHub != null) {
            switch (sender) {
                case EDGE, AGENT -> toHub.take();
                case CONNECTOR -> toHub.takePeakOnly();
                case AUTHORITY -> {}
            }
        }
    }

    /**
     * Returns whether the neighbour's requests are still within their CPU budget.
     */
    boolean mayAsk(Instant now) {
        return !effort.isEmpty(now);
    }

    boolean affords(SyncPhase step, Instant now) {
        return effort.left(now) > step.reserve(FloodLimits.GOSSIP_EFFORT.burst())
                && allowance.left(now) > step.reserve(settings.budgetBytes())
                && (debt == null || debt.affords(step, now))
                && (toHub == null || toHub.left(now) > step.reserve(FloodLimits.PEAK_SEND.burst()));
    }

    void costs(int thingsLookedAt) {
        effort.take(nearness.hub() || all ? thingsLookedAt : DEARER_FOR_EDGES * thingsLookedAt);
    }

    /**
     * Returns whether the neighbour has recently sent so many forged or garbage records that its records should be rejected without verification.
     */
    boolean wastesSignatures(Instant now) {
        return forgeries.isEmpty(now) || dead.isEmpty(now);
    }

    /**
     * Charges a garbage record to the neighbour, but only if it has a response budget. There is no limit between edges, because the neighbour may be the only source of updates.
     */
    void sentDead() {
        if (debt != null) {
            dead.take(1);
        }
    }

    void forged() {
        forgeries.take(1);
    }

    private static @Nullable Long prefix(@Nullable Bytes bound) {
        return bound == null ? null : bound.longAt(0);
    }
}
