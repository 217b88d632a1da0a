// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.services;

import io.selvedge.driver.PodSource;
import io.selvedge.driver.ServiceTable;
import io.selvedge.model.Backoff;
import io.selvedge.model.LocalPods;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.RecordType;
import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.paths.Health;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.service.EndpointLocality;
import io.selvedge.plan.service.FlapDamping;
import io.selvedge.plan.service.FrontendTable;
import io.selvedge.plan.service.LocalPodReporter;
import io.selvedge.plan.service.ServiceFacts;
import io.selvedge.replication.service.Services;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles a host's service rules with the records and the probe results. Also publishes which pods run on the node, and the latency to its peers.
 * <p>The services actor or the simulator passes in events and calls {@link #look} when work is due. Calls block. Not thread-safe.
 */
public final class ServiceController {
    /**
     * The component name under which service faults and operations are reported.
     */
    public static final String PART = "services";

    private static final Logger LOG = LoggerFactory.getLogger(ServiceController.class);
    private static final long RIVAL_MILLIS = 30_000;

    /**
     * The time after startup, in milliseconds, during which peer latencies are measured before they are first published.
     */
    private static final long MEASURING_MILLIS = 10_000;

    /**
     * The maximum number of peer latencies, which is the number that fits in one record.
     */
    private static final int LINKS_MAX = 200;

    private final Parts parts;
    private final FlapDamping links = new FlapDamping();
    private final Map<RecordType, Payload> said = new HashMap<>();
    private final long started;
    private Backoff backoff = Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(10));
    private NodeEffect.@Nullable KeepServices told;
    private PodSource.@Nullable Reading pods;
    private boolean podsRead;
    private @Nullable FrontendTable standing;
    private @Nullable LocalPodReporter truth;

    private Held held = Held.UNKNOWN;
    private long retry;
    private long rivalDue;

    /**
     * The known state of the service rules on the host.
     */
    private enum Held {
        UNKNOWN,
        DOUBTED,
        PLANNED,
        NOTHING
    }

    /**
     * The dependencies of the {@link ServiceController}.
     * @param rules whether the node programs service rules; it publishes its pods in either case
     * @param core receives the payloads that the node publishes in its own records
     * @param names receives the data for DNS responses, before the slower rule update
     * @param millis a monotonic clock in milliseconds
     */
    public record Parts(
            boolean rules,
            ServiceTable table,
            OperationLedger ledger,
            StatusRegistry board,
            Consumer<NodeInput> core,
            Consumer<ServiceFacts> names,
            InstantSource wall,
            LongSupplier millis) {}

    public ServiceController(Parts parts) {
        this.parts = parts;
        this.started = parts.millis().getAsLong();
        this.retry = started;
        this.rivalDue = started;
        parts.ledger().open(PART);
    }

    public void keep(NodeEffect.KeepServices now) {
        told = now;
        links.probed(now.peers(), parts.millis().getAsLong());
    }

    /**
     * Updates the list of running pods. Null means that the list is unavailable.
     */
    public void run(PodSource.@Nullable Reading now) {
        pods = now;
        podsRead = true;
    }

    /**
     * Checks whether another program may have changed the rules, and if so makes the next reconcile pass verify all of them.
     */
    public void doubt() {
        try {
            if (held == Held.PLANNED && !parts.table().isUntouched()) {
                held = Held.DOUBTED;
            }
        } catch (IOException untold) {
            held = Held.DOUBTED;
        }
    }

    /**
     * Returns whether there are services and this node manages its pods' network, so that the running pods need to be watched.
     */
    public boolean isServing() {
        return told != null && !told.services().isEmpty() && !told.plan().cni().isEmpty();
    }

    /**
     * Returns whether this node has lost its connection to the cloud, that is, to all connectors.
     */
    public boolean isCutOff() {
        var now = told;
        var own = now == null ? null : now.view().grant(now.plan().self());
        if (now == null || own == null || own.payload().isConnector()) {
            return false;
        }
        var known =
                now.plan().peers().values().stream()
                        .filter(peer -> peer.kind() == PeerPlan.Kind.CONNECTOR)
                        .flatMap(peer -> Stream.ofNullable(now.peers().get(peer.peer())))
                        .map(FlapDamping.Probed::health)
                        .filter(health -> health != Health.UNKNOWN)
                        .toList();
        return known.isEmpty()
                ? now.view().pods(now.plan().self()).unheard()
                : known.stream().allMatch(Health.DEAD::equals);
    }

    /**
     * Performs all work that is due. Returns the number of milliseconds until the next call is due if no event occurs.
     */
    public long look() {
        var now = told;
        long millis = parts.millis().getAsLong();
        if (now == null) {
            return RIVAL_MILLIS;
        }
        var ways = links.at(millis);
        parts.names().accept(new ServiceFacts(now.services(), now.view(), now.plan(), ways));
        var former = standing == null ? null : standing.around();
        var around =
                now.services().isEmpty()
                        ? null
                        : EndpointLocality.of(now.view(), now.plan(), ways, former);
        long due = Math.min(links.due(millis), keepRules(now.services(), around, millis));
        if (around != null) {
            due =
                    Math.min(
                            due,
                            Math.min(tellOfPods(now, around, millis), tellOfLinks(now, millis)));
        }
        parts.board()
                .leave(
                        new StatusRegistry.Serving(
                                now.services(), around, pods == null ? "" : pods.source()));
        return Math.clamp(due - millis, 1, RIVAL_MILLIS);
    }

    private long keepRules(Services services, @Nullable EndpointLocality around, long millis) {
        try {
            if (held == Held.UNKNOWN && millis < retry) {
                return retry;
            }
            if (around == null || !parts.rules()) {
                remove();
            } else {
                bring(services, around);
                lookForRival(millis);
            }
            backoff = backoff.reset();
            parts.board().faults().clear(PART);
            return rivalDue > millis ? rivalDue : millis + RIVAL_MILLIS;
        } catch (IOException failed) {
            parts.board()
                    .faults()
                    .say(PART, "failed to apply the service rules: " + failed.getMessage());
            held = Held.UNKNOWN;
            retry = millis + backoff.pause().toMillis();
            backoff = backoff.doubled();
            return retry;
        }
    }

    private void remove() throws IOException {
        standing = null;
        if (held != Held.NOTHING) {
            note(parts.table().remove(), "no service rules are needed");
            parts.board().notes().clear(PART);
            held = Held.NOTHING;
        }
    }

    private void bring(Services services, EndpointLocality around) throws IOException {
        var change =
                standing == null || held != Held.PLANNED ? null : standing.next(services, around);
        if (change == null || !isMade(change)) {
            var all = new FrontendTable(services, around);
            standing = all;
            note(
                    parts.table().hold(around.ground(), all::forEach),
                    (held == Held.DOUBTED ? OperationLedger.DRIFT : "") + "all services");
            held = Held.PLANNED;
        }
    }

    private boolean isMade(FrontendTable.Change change) {
        try {
            if (!change.isEmpty()) {
                var first =
                        (change.after().isEmpty() ? change.before() : change.after()).getFirst();
                note(parts.table().change(change.before(), change.after()), first.service());
            }
            return true;
        } catch (IOException unfit) {
            LOG.debug("failed to apply an incremental change to the service table; resyncing" + " the whole table", unfit);
            return false;
        }
    }

    private void note(int operations, String cause) {
        if (operations > 0) {
            LOG.atDebug()
                    .addKeyValue("cause", cause)
                    .addKeyValue("operations", operations)
                    .log(PART);
            parts.ledger().note(PART, operations, cause, parts.wall().instant());
        }
    }

    private void lookForRival(long millis) throws IOException {
        if (millis >= rivalDue) {
            rivalDue = millis + RIVAL_MILLIS;
            var rival = parts.table().rival();
            if (rival == null) {
                parts.board().notes().clear(PART);
            } else {
                parts.board().notes().say(PART, rival);
            }
        }
    }

    private long tellOfPods(NodeEffect.KeepServices now, EndpointLocality around, long millis) {
        if (!podsRead) {
            return Long.MAX_VALUE;
        }
        var self = now.plan().self();
        var believed = now.view().pods(self);
        if (pods == null) {
            truth = null;
        } else if (truth == null) {
            truth = new LocalPodReporter(self, believed, millis);
        }
        var own =
                truth == null || pods == null
                        ? LocalPods.NONE
                        : truth.next(
                                now.services(),
                                pods.pods(),
                                around.ground().pods(),
                                isCutOff(),
                                millis,
                                parts.wall().instant().getEpochSecond());
        say(own, believed);
        return truth == null ? Long.MAX_VALUE : truth.due();
    }

    /**
     * Publishes the latencies to Community peers. Paths to and from connectors are omitted, because a connector has too many peers and each peer measures its own path to the connector.
     */
    private long tellOfLinks(NodeEffect.KeepServices now, long millis) {
        if (millis < started + MEASURING_MILLIS) {
            return started + MEASURING_MILLIS;
        }
        var distances = new TreeMap<Subject, Integer>();
        for (var peer : now.plan().peers().values()) {
            var probed = now.peers().get(peer.peer());
            if (peer.kind() == PeerPlan.Kind.COMMUNITY
                    && probed != null
                    && probed.distance() > 0
                    && distances.size() < LINKS_MAX) {
                distances.put(peer.peer(), probed.distance());
            }
        }
        say(new PeerLatencies(distances), now.view().links(now.plan().self()));
        return Long.MAX_VALUE;
    }

    /**
     * Publishes a payload if it has changed. A node that has never had anything to publish writes no record.
     */
    private void say(Payload now, Payload believed) {
        if (!now.equals(said.getOrDefault(now.type(), believed))) {
            said.put(now.type(), now);
            parts.core().accept(new NodeInput.Said(now));
        }
    }
}
