// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.explain.Explanation.Link;
import io.selvedge.explain.Explanation.Reached;
import io.selvedge.explain.Explanation.State;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.paths.Health;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.Way;
import io.selvedge.plan.FilterResource.Pair;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Reason;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Believed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Explains one node's way to another, from what the first one knows. */
public final class Explainer {
    private final ExplainContext now;
    private final Believed<NodeGrant> here;
    private final Believed<NodeGrant> there;
    private final @Nullable PeerPlan peer;
    private final @Nullable PeerPlan connector;
    private final List<Reached> links = new ArrayList<>();

    private Explainer(
            ExplainContext now,
            Believed<NodeGrant> here,
            Subject target,
            Believed<NodeGrant> there) {
        this.now = now;
        this.here = here;
        this.there = there;
        this.connector =
                now.plan().peers().values().stream()
                        .filter(each -> isConnector(now, each.peer()))
                        .min(Comparator.comparing(each -> isStandby(now, each)))
                        .orElse(null);
        // Cloud nodes that are no peers themselves are reached through the connector.
        this.peer = now.plan().peers().getOrDefault(target, connector);
    }

    /**
     * Explains the way to a node.
     *
     * @param target its name or subject, its fabric address, or the address of a pod on it
     * @throws IllegalArgumentException when that is the asked node itself
     */
    public static Explanation explain(ExplainContext now, String target) {
        var self = now.plan().self();
        var here = now.view().grant(self);
        if (here == null) {
            return ungranted(
                    self.toString(),
                    target,
                    "this node holds no grant: none has arrived yet, or its key was revoked",
                    "enrol it (selvedge enrol node), or wait until it has heard a cloud node");
        }
        var name = here.payload().name();
        var found = find(now.view(), target);
        var there = found == null ? null : now.view().grant(found);
        if (found == null || there == null) {
            return ungranted(
                    name,
                    target,
                    "%s holds no grant of %s: the two share no Community, or it has yet to hear of it"
                            .formatted(name, target),
                    "ask on a cloud node, which knows all");
        }
        if (found.equals(self)) {
            throw new IllegalArgumentException(
                    "%s is %s itself: packets between its own pods take no tunnel"
                            .formatted(target, name));
        }
        return new Explainer(now, here, found, there).chain();
    }

    /** The links that a node which holds all records knows of two granted ones without asking. */
    public static List<Reached> byRecords(View view, Subject from, Subject to) {
        var here = Objects.requireNonNull(view.grant(from));
        var there = Objects.requireNonNull(view.grant(to));
        var granted = granted(here, there);
        if (here.payload().podCidrs().isEmpty() || there.payload().podCidrs().isEmpty()) {
            return List.of(granted);
        }
        var allowed =
                new Reached(
                        Link.COMMUNITY,
                        State.HOLDS,
                        "their grants let their pods talk",
                        granted.records(),
                        "");
        return List.of(granted, IsolatedPair.of(view, from, to).orElse(allowed));
    }

    private static Reached granted(Believed<NodeGrant> here, Believed<NodeGrant> there) {
        return new Reached(
                Link.GRANT,
                State.HOLDS,
                "%s has %s, %s has %s".formatted(name(here), pods(here), name(there), pods(there)),
                List.of(here.record(), there.record()),
                "");
    }

    private static Explanation ungranted(String from, String to, String says, String fix) {
        return new Explanation(
                from, to, List.of(new Reached(Link.GRANT, State.BROKEN, says, List.of(), fix)));
    }

    private static boolean isStandby(ExplainContext now, PeerPlan connector) {
        var path = now.paths().get(connector.name());
        return path != null && path.course().standby();
    }

    private static boolean isConnector(ExplainContext now, Subject node) {
        var grant = now.view().grant(node);
        return grant != null && grant.payload().isConnector();
    }

    /**
     * Whom a person means.
     *
     * @param target a node's name or subject, its fabric address, or the address of a pod on it
     */
    public static @Nullable Subject find(View view, String target) {
        var address = address(target);
        for (var grant : view.grants().entrySet()) {
            var says = grant.getValue().payload();
            boolean meant =
                    address == null
                            ? says.name().equals(target) || grant.getKey().toString().equals(target)
                            : says.fabricAddress().equals(address)
                                    || says.podCidrs().stream()
                                            .anyMatch(cidr -> cidr.contains(address));
            if (meant) {
                return grant.getKey();
            }
        }
        return null;
    }

    /** Null when the text is a name. */
    public static @Nullable IpAddress address(String text) {
        try {
            return IpAddress.parse(text);
        } catch (IllegalArgumentException name) {
            return null;
        }
    }

    private Explanation chain() {
        links.add(granted(here, there));
        if (community() && path()) {
            ike();
            var allowed = allowance();
            step(
                    Link.FILTER,
                    Step.FIREWALL,
                    "filter",
                    new Reason(
                            "no firewall here drops the probes",
                            allowed == null ? List.of() : allowed.records()));
            step(
                    Link.ROUTE,
                    Step.ROUTE,
                    "routes",
                    new Reason(routes(), carrier().reason().records()));
            probes();
        }
        return new Explanation(name(here), name(there), links);
    }

    private boolean community() {
        var why = allowance();
        if (why != null) {
            holds(Link.COMMUNITY, why.rule(), why.records());
            return true;
        }
        if (here.payload().podCidrs().isEmpty() || there.payload().podCidrs().isEmpty()) {
            holds(Link.COMMUNITY, "one of them has no pods: the nodes alone talk", List.of());
            return true;
        }
        links.add(IsolatedPair.seen(now.view(), now.plan().self(), subject()));
        return false;
    }

    /** Why pods of the two may talk; null when they may not. */
    private @Nullable Reason allowance() {
        for (var from : here.payload().podCidrs()) {
            for (var to : there.payload().podCidrs()) {
                if (from.isV6() == to.isV6()) {
                    var planned = now.plan().filter().get(new Pair(from, to).key());
                    if (planned != null) {
                        return planned.reason();
                    }
                }
            }
        }
        var settings = now.view().settings();
        return settings != null
                        && settings.payload().cloud().attaches(here.payload())
                        && !here.payload().isClosedTo(there.payload())
                ? new Reason("every node with the cloud", List.of(settings.record()))
                : null;
    }

    private boolean path() {
        if (peer == null) {
            broken(
                    Link.PATH,
                    "no connector is known, and no direct way",
                    List.of(),
                    "name a connector in the Fabric, and see that its node is enrolled");
            return false;
        }
        var path = now.paths().get(peer.name());
        var planned = peer.reason();
        if (path == null) {
            unknown(Link.PATH, "planned, not tried yet: " + planned.rule(), planned.records());
        } else if (path.state() == PeerPath.State.UP) {
            var detour = path.way() == Way.RELAY ? detour() : null;
            add(
                    Link.PATH,
                    detour == null ? State.HOLDS : State.WEAK,
                    "%s for %s; %s"
                            .formatted(
                                    way(path),
                                    age(path.sinceMillis()),
                                    detour == null ? planned.rule() : detour),
                    planned.records(),
                    "");
        } else {
            var own = fault();
            var cause = own != null && own.step() == Step.NODE ? own.words() : null;
            broken(
                    Link.PATH,
                    "none for %s; %s"
                            .formatted(
                                    age(path.sinceMillis()),
                                    cause == null ? planned.rule() : cause),
                    planned.records(),
                    cause == null ? missing() : "");
        }
        return true;
    }

    /** Why packets take the relay, where a direct path is planned; null where none is missed. */
    private @Nullable String detour() {
        var fault = fault();
        return fault != null && fault.step() == Step.DETOUR ? fault.words() : null;
    }

    private String way(PeerPath path) {
        return switch (path.way()) {
            case DIRECT -> "direct";
            case LAN -> "direct, on their LAN";
            case RELAY ->
                    "by the relay " + (carrier().equals(peer) ? "of the fabric" : carrier().name());
            case NONE -> "no way";
        };
    }

    /**
     * Why there is no tunnel, once that was found. To say before that the peer may be off would
     * send people to the wrong machine.
     */
    private String missing() {
        var health = health();
        var fault = health == null || health.health() != Health.DEAD ? null : health.fault();
        return fault == null || fault.equals(Fault.SOUGHT) ? Explanation.SOUGHT : fault.words();
    }

    private void ike() {
        var carrier = carrier();
        var path = now.paths().get(carrier.name());
        var records = carrier.reason().records();
        var fault = now.faults().get(carrier.daemon() == Daemon.RELAY ? "ipsec" : "ipsec-direct");
        if (path != null && path.state() == PeerPath.State.UP) {
            var stands = "association %s with %s".formatted(listed(path.ikeIds()), carrier.name());
            if (fault == null) {
                holds(Link.IKE, stands, records);
            } else {
                add(Link.IKE, State.WEAK, stands + "; " + fault, records, "");
            }
        } else if (path == null) {
            unknown(Link.IKE, "none with %s yet".formatted(carrier.name()), records);
        } else {
            broken(
                    Link.IKE,
                    fault == null ? "none with " + carrier.name() : fault,
                    records,
                    fault == null ? missing() : "");
        }
    }

    /** Whose tunnel packets take. */
    private PeerPlan carrier() {
        var planned = Objects.requireNonNull(peer);
        var path = now.paths().get(planned.name());
        boolean relayed = path == null ? planned.connection() == null : path.way() == Way.RELAY;
        var named = path == null ? null : path.course().relay();
        return now.plan().peers().values().stream()
                .filter(each -> each.name().equals(named))
                .findFirst()
                .orElse(relayed && connector != null ? connector : planned);
    }

    private static String listed(Collection<?> all) {
        return all.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private String routes() {
        var by = now.plan().cloud().connector();
        if (!by.isEmpty()) {
            return "as the cloud's CNI goes to " + listed(by);
        }
        var carrier = carrier();
        var path = now.paths().get(carrier.name());
        var worker =
                path == null || path.ikeIds().isEmpty()
                        ? null
                        : IkeSa.workerOf(path.ikeIds().getLast());
        return carrier.routes().stream()
                .map(route -> worker == null ? route : route.by(worker.device()))
                .filter(route ->
                        there.payload().podCidrs().stream().anyMatch(route.to()::contains)
                                || route.to().contains(there.payload().fabricAddress()))
                .map(route -> "%s dev %s".formatted(route.to(), route.device()))
                .collect(Collectors.joining(", "));
    }

    /** A step on this machine: broken when packets were seen to end there. */
    private void step(Link link, Step step, String part, Reason well) {
        var fault = fault();
        var own = now.faults().get(part);
        if (fault != null && fault.step() == step) {
            broken(link, fault.words(), well.records(), "");
        } else if (own != null) {
            add(link, carries() ? State.WEAK : State.BROKEN, own, well.records(), "");
        } else {
            holds(link, well.rule(), well.records());
        }
    }

    private void probes() {
        var health = health();
        if (health == null || health.health() == Health.UNKNOWN) {
            unknown(Link.PROBES, "none has ended lately", List.of());
            return;
        }
        boolean never = health.provenAt() == HealthProbeHistory.Proof.NEVER;
        var since = never ? "" : age(health.provenAt());
        var fault = detour() == null ? health.fault() : null;
        var words = fault == null ? "" : fault.words();
        switch (health.health()) {
            case CARRIES, DEGRADED ->
                    add(
                            Link.PROBES,
                            fault == null ? State.HOLDS : State.WEAK,
                            "answered %s ago%s".formatted(since, fault == null ? "" : "; " + words),
                            List.of(),
                            "");
            case DEAD ->
                    broken(
                            Link.PROBES,
                            never ? "never answered" : "not answered for " + since,
                            List.of(),
                            fault == null ? Explanation.SOUGHT : words);
            case UNKNOWN -> throw new IllegalStateException("told above");
        }
    }

    private boolean carries() {
        var health = health();
        return health != null && health.health() == Health.CARRIES;
    }

    private PeerHealth.@Nullable Fault fault() {
        var health = health();
        return health == null ? null : health.fault();
    }

    private @Nullable PeerHealth health() {
        return peer == null ? null : now.health().get(peer.name());
    }

    private Subject subject() {
        return Objects.requireNonNull(now.view().nodeAt(there.payload().fabricAddress()));
    }

    private String age(long since) {
        long seconds = Math.max(0, now.millis() - since) / 1000;
        return seconds < 120
                ? seconds + " s"
                : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
    }

    private static String name(Believed<NodeGrant> grant) {
        return grant.payload().name();
    }

    private static String pods(Believed<NodeGrant> grant) {
        var cidrs = grant.payload().podCidrs();
        return cidrs.isEmpty() ? "no pods" : "pods in " + listed(cidrs);
    }

    private void holds(Link link, String says, List<String> records) {
        add(link, State.HOLDS, says, records, "");
    }

    private void unknown(Link link, String says, List<String> records) {
        add(link, State.UNKNOWN, says, records, "ask again in some seconds");
    }

    private void broken(Link link, String says, List<String> records, String fix) {
        add(link, State.BROKEN, says, records, fix);
    }

    private void add(Link link, State state, String says, List<String> records, String fix) {
        links.add(new Reached(link, state, says, records, fix));
    }
}
