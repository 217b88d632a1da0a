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

/** What gossip knows of a node that can be reached now, and what it may still be sent. */
final class Neighbour {
    /** As many summaries may stay without answer before it is asked more rarely. */
    private static final int PATIENCE = 3;

    private static final int BACK_OFF_TICKS_MAX = 32;

    /** An edge has fewer scopes to compare. */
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

    /** A digest, and what it is over. */
    private record Compared(long revision, Bytes kept, Bytes known, Bytes digest) {
        static final Compared NOTHING = new Compared(-1, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY);

        boolean isOf(long revisionNow, Bytes keptNow, Bytes knownNow) {
            return revision == revisionNow && kept.equals(keptNow) && known.equals(knownNow);
        }
    }

    /**
     * @param toHub the datagrams that a paced node may still send it; null where nothing counts
     *     them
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

    /** Takes in where it is now; a neighbour that is told of anew is asked at once again. */
    void meet(Nearness now, @Nullable Throttle pace) {
        toHub = pace;
        nearness = now;
        unanswered = 0;
        askFrom = 0;
    }

    boolean holdsAll() {
        return all;
    }

    /** The hashes of the scopes that it keeps, when they are not all. */
    ScopeHashes announced() {
        return announced;
    }

    boolean covers(long scopeHash) {
        return all || announced.contains(scopeHash);
    }

    /** The digest over the scopes that it is known to keep; empty while it has not told. */
    Bytes known() {
        if (!told) {
            return Bytes.EMPTY;
        }
        return all ? ReplicatedScopes.ALL : announced.digest();
    }

    /**
     * The digest over what is held of the scopes that both keep: as found before, unless other
     * records are held now or other scopes are kept.
     */
    Bytes digest(long revision, Bytes kept, Supplier<Bytes> anew) {
        if (!compared.isOf(revision, kept, known())) {
            compared = new Compared(revision, kept, known(), anew.get());
        }
        return compared.digest();
    }

    /** Takes in which scopes it keeps; false when they are too many. */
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

    /** When it was last heard of since it came within reach. */
    @Nullable Instant heardAt() {
        return heardAt;
    }

    /** Whether it is due, or silent for so long that it is better left alone. */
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

    /** True once a tick: so two that do not know each other do not answer for ever. */
    boolean takeAnswer(long tick) {
        boolean may = answeredIn != tick;
        answeredIn = tick;
        return may;
    }

    /** True once a tick, as {@link #takeAnswer}: for telling what this node keeps. */
    boolean takeTelling(long tick) {
        boolean may = toldIn != tick;
        toldIn = tick;
        return may;
    }

    /** A summary of this tick waits for what it says to it. */
    void opened(long tick) {
        openedIn = tick;
    }

    boolean isOpen(long tick) {
        return openedIn == tick;
    }

    PushQueue outbox() {
        return outbox;
    }

    /** True once a tick, and after it has announced other scopes. */
    boolean takeWeighing(long tick) {
        boolean due = weighedIn != tick;
        weighedIn = tick;
        return due;
    }

    /** Has its answers counted from now on; null for not at all. */
    void owes(@Nullable ResponseBudget counted) {
        debt = counted;
    }

    boolean mayBeAnswered(Instant now) {
        return debt == null || debt.isBearable(now);
    }

    /** Notes a datagram or a slot that it has asked for. */
    void getsAnswer(int recordBytes) {
        if (debt != null) {
            debt.add(recordBytes);
        }
    }

    boolean maySend(Instant now) {
        return !allowance.isEmpty(now) && (toHub == null || toHub.left(now) > 0);
    }

    /** Notes a datagram that it is sent. */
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

    /** Whether answering it has not cost too much of late. */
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
     * Whether it has sent so many forged or dead records of late that none of its records is worth
     * a look.
     */
    boolean wastesSignatures(Instant now) {
        return forgeries.isEmpty(now) || dead.isEmpty(now);
    }

    /** Counts as its answers do: never between edges, where it may be the only way for news. */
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
