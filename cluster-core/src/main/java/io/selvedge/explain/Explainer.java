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

/**
 * Diagnoses connectivity from the local node to another node, using only the local node's state.
 */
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
        // Cloud nodes that are not direct peers are reached through the connector.
        this.peer = now.plan().peers().getOrDefault(target, connector);
    }

    /**
     * Checks each requirement for traffic from the local node to the target node.
     * @param target the node's name, subject or fabric address, or the address of a pod on the node
     * @throws IllegalArgumentException if the target is the local node
     */
    public static Explanation explain(ExplainContext now, String target) {
        var self = now.plan().self();
        var here = now.view().grant(self);
        if (here == null) {
            return ungranted(
                    self.toString(),
                    target,
                    "this node has no grant: the grant has not arrived yet, or the" + " node's key was revoked",
                    "enroll the node with 'selvedge enroll node', or wait until it" + " has synchronized with a cloud node");
        }
        var name = here.payload().name();
        var found = find(now.view(), target);
        var there = found == null ? null : now.view().grant(found);
        if (found == null || there == null) {
            return ungranted(
                    name,
                    target,
                    ("%s has no grant for %s: the two nodes share no Community, or" + " the grant has not arrived yet")
                            .formatted(name, target),
                    "run this command on a cloud node, which stores the grants of all nodes");
        }
        if (found.equals(self)) {
            throw new IllegalArgumentException(
                    ("%s refers to the local node %s: traffic between pods on the" + " same node does not use a tunnel")
                            .formatted(target, name));
        }
        return new Explainer(now, here, found, there).chain();
    }

    /**
     * Returns the grant and Community checks for two nodes, which can be evaluated from records without querying either node. The view must contain the grants of both nodes.
     */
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
                        "the grants of both nodes allow traffic between their pods",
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
     * Resolves user input to a node, or returns null if no grant in the view matches.
     * @param target a node's name, subject or fabric address, or the address of a pod on the node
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

    /**
     * Parses the text as an IP address, or returns null if it is not one, for example because it is a node name.
     */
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
                            "no local firewall drops the probes",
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
            holds(Link.COMMUNITY, "one of the nodes has no pods, so only node-to-node traffic applies", List.of());
            return true;
        }
        links.add(IsolatedPair.seen(now.view(), now.plan().self(), subject()));
        return false;
    }

    /**
     * Returns the reason why traffic between the pods of the two nodes is allowed, or null if it is not allowed.
     */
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
                ? new Reason("cloud access is allowed by default", List.of(settings.record()))
                : null;
    }

    private boolean path() {
        if (peer == null) {
            broken(
                    Link.PATH,
                    "no connector is known and there is no direct path",
                    List.of(),
                    "add a connector to the Fabric resource and check that its node" + " is enrolled");
            return false;
        }
        var path = now.paths().get(peer.name());
        var planned = peer.reason();
        if (path == null) {
            unknown(Link.PATH, "planned but not attempted yet: " + planned.rule(), planned.records());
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
                    "no path for %s; %s"
                            .formatted(
                                    age(path.sinceMillis()),
                                    cause == null ? planned.rule() : cause),
                    planned.records(),
                    cause == null ? missing() : "");
        }
        return true;
    }

    /**
     * Returns the reason why traffic uses the relay although a direct path is planned, or null if there is no such fallback.
     */
    private @Nullable String detour() {
        var fault = fault();
        return fault != null && fault.step() == Step.DETOUR ? fault.words() : null;
    }

    private String way(PeerPath path) {
        return switch (path.way()) {
            case DIRECT -> "direct";
            case LAN -> "direct over the LAN";
            case RELAY ->
                    "relayed through " + (carrier().equals(peer) ? "the fabric" : carrier().name());
            case NONE -> "no path";
        };
    }

    /**
     * Returns the diagnosed cause of the missing tunnel, or a hint to retry while the diagnosis is still running. Guessing that the peer is down could send the operator to the wrong host.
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
            var stands = "IKE SA %s with %s".formatted(listed(path.ikeIds()), carrier.name());
            if (fault == null) {
                holds(Link.IKE, stands, records);
            } else {
                add(Link.IKE, State.WEAK, stands + "; " + fault, records, "");
            }
        } else if (path == null) {
            unknown(Link.IKE, "no IKE SA with %s yet".formatted(carrier.name()), records);
        } else {
            broken(
                    Link.IKE,
                    fault == null ? "no IKE SA with " + carrier.name() : fault,
                    records,
                    fault == null ? missing() : "");
        }
    }

    /**
     * Returns the peer whose tunnel the traffic uses: the target itself or a relay.
     */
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
            return "follows the cloud CNI's route to " + listed(by);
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

    /**
     * Adds the result of a check on the local host. The check is broken if the diagnosis found that packets are dropped at this step, or if the component has a fault and the peer is not healthy.
     */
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
            unknown(Link.PROBES, "no probe has completed recently", List.of());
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
                            never ? "no probe has ever been answered" : "no probe answered for " + since,
                            List.of(),
                            fault == null ? Explanation.SOUGHT : words);
            case UNKNOWN -> throw new IllegalStateException("unknown health is handled above");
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
        add(link, State.UNKNOWN, says, records, "try again in a few seconds");
    }

    private void broken(Link link, String says, List<String> records, String fix) {
        add(link, State.BROKEN, says, records, fix);
    }

    private void add(Link link, State state, String says, List<String> records, String fix) {
        links.add(new Reached(link, state, says, records, fix));
    }
}
