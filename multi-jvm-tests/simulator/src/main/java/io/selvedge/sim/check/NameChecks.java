// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Question;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.zone.ZoneSettings;
import io.selvedge.dns.zone.Zones;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.paths.Health;
import io.selvedge.plan.service.ServiceFacts;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.Workloads;
import io.selvedge.sim.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the DNS answers of simulated nodes: against each node's own state after every change, and against the pods that actually run after faults have stopped. Each service is queried both as it is defined and as if it were headless.
 */
public final class NameChecks {
    private static final ZoneSettings SETTINGS =
            new ZoneSettings(DomainName.parse("cluster.local"), 30, List.of());

    private final World world;
    private final ServiceChecks services;
    private final Map<SimNode, ServiceFacts> last = new HashMap<>();
    private long answers;

    NameChecks(World world) {
        this.world = world;
        this.services = new ServiceChecks(world);
    }

    /**
     * Returns the number of DNS answers that have been checked so far.
     */
    public long answers() {
        return answers;
    }

    void check(SimNode node, NodeEffect.KeepServices told, ServiceFacts facts) {
        var before = last.put(node, facts);
        if ((before != null && before.areSame(facts))
                || told.view().grant(node.subject()) == null) {
            return;
        }
        for (int service : world.workloads().services()) {
            var believed = told.services().get(Workloads.name(service));
            var clusterIps = believed == null ? List.<IpAddress>of() : believed.spec().clusterIps();
            Invariants.check(
                    ask(facts, service, "cluster.local").equals(clusterIps),
                    "a service name resolves to its ClusterIP",
                    () -> "node %d, service %d".formatted(node.number(), service));
            if (believed != null) {
                checkPods(
                        node,
                        told,
                        service,
                        believed.spec(),
                        ask(headless(facts, service), service, "global"));
            }
        }
    }

    private void checkPods(
            SimNode node,
            NodeEffect.KeepServices told,
            int service,
            ServiceSpec spec,
            List<IpAddress> named) {
        var alive =
                spec.pods().stream()
                        .filter(pod -> services.isAlive(pod, service, node, told))
                        .map(ServiceSpec.Pod::address)
                        .toList();
        Supplier<String> said =
                () ->
                        ("node %d answered %s for service %d, while its known live" + " endpoints are %s")
                                .formatted(node.number(), named, service, alive);
        Invariants.check(named.containsAll(alive), "DNS answers include every live endpoint", said);
        for (int place = 0; place < named.size(); place++) {
            var there = services.host(named.get(place)).subject();
            Invariants.check(
                    ServiceChecks.claims(told, there, service, named.get(place))
                            .noneMatch(LocalPods.Claim.GONE::equals),
                    "DNS answers exclude pods known to be gone",
                    said);
            Invariants.check(
                    ServiceChecks.health(told, there) != Health.DEAD
                            || named.subList(0, place).containsAll(alive),
                    "DNS answers list endpoints known to be down last",
                    said);
        }
    }

    /**
     * Checks that the DNS answers of each node list exactly the running pods. Returns the problem, or null if there is none.
     */
    public @Nullable String areRight() {
        var wanted = world.declaredNodes();
        for (int service : world.workloads().services()) {
            var running =
                    wanted.stream()
                            .map(node -> world.workloads().address(node.number(), service))
                            .filter(Objects::nonNull)
                            .sorted()
                            .toList();
            for (var node : wanted) {
                var facts = last.get(node);
                var named =
                        facts == null
                                ? null
                                : ask(headless(facts, service), service, "cluster.local").stream()
                                        .sorted()
                                        .toList();
                if (!running.equals(named)) {
                    return "node %d answered %s for service %d, expected %s"
                            .formatted(node.number(), named, service, running);
                }
            }
        }
        return null;
    }

    private static ServiceFacts headless(ServiceFacts facts, int service) {
        var believed = facts.services().get(Workloads.name(service));
        return believed == null
                ? facts
                : new ServiceFacts(
                        facts.services()
                                .change()
                                .put(
                                        believed.spec().id(),
                                        believed.spec()
                                                .reachedBy(List.of(), believed.spec().ports()),
                                        believed.version())
                                .done(),
                        facts.view(),
                        facts.plan(),
                        facts.links());
    }

    private List<IpAddress> ask(ServiceFacts facts, int service, String zone) {
        var name =
                DomainName.parse(
                        Workloads.name(service).replaceFirst("(.*)/(.*)", "$2.$1.svc." + zone));
        var answer = new Zones(SETTINGS, facts).answer(new Question(name, DnsType.A));
        answers++;
        Invariants.check(
                answer != null && answer.sections().rcode() != Rcode.SERVFAIL,
                "DNS queries for cluster names never fail",
                name::toString);
        return Objects.requireNonNull(answer).sections().answers().stream()
                .map(record -> new IpAddress(record.rdata()))
                .toList();
    }
}
