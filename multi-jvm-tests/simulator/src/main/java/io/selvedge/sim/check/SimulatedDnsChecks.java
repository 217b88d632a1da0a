// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.dns.zone.LocalDnsZones;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.paths.PathHealth;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimWorkloads;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the DNS answers of simulated nodes. After every change, a node's answers must agree with
 * what that node knows about the pods. After faults have stopped, the answers must match the pods
 * that actually run. Each service is checked both as a ClusterIP service and as a headless service.
 */
public final class SimulatedDnsChecks {
  private static final DnsZoneSettings SETTINGS =
      new DnsZoneSettings(DomainName.parse("cluster.local"), 30, List.of());

  private final SimulatedFabric world;
  private final SimulatedServiceChecks services;
  private final Map<SimNode, ServiceDnsSnapshot> last = new HashMap<>();
  private long answers;

  SimulatedDnsChecks(SimulatedFabric world) {
    this.world = world;
    this.services = new SimulatedServiceChecks(world);
  }

  /** Returns the number of DNS answers that have been checked so far. */
  public long answers() {
    return answers;
  }

  void check(SimNode node, NodeAgentEffect.UpdateServices update, ServiceDnsSnapshot facts) {
    var before = last.put(node, facts);
    if ((before != null && before.isSameAs(facts)) || update.view().grant(node.subject()) == null) {
      return;
    }
    for (int service : world.workloads().services()) {
      var known = update.services().get(SimWorkloads.name(service));
      var clusterIps = known == null ? List.<IpAddress>of() : known.spec().clusterIps();
      SafetyInvariants.check(
          resolve(facts, service, "cluster.local").equals(clusterIps),
          "a service name resolves to its ClusterIP",
          () -> "node %d, service %d".formatted(node.number(), service));
      if (known != null) {
        checkPods(
            node,
            update,
            service,
            known.spec(),
            resolve(headless(facts, service), service, "global"));
      }
    }
  }

  private void checkPods(
      SimNode node,
      NodeAgentEffect.UpdateServices update,
      int service,
      ServiceSpec spec,
      List<IpAddress> addresses) {
    var alive =
        spec.pods().stream()
            .filter(pod -> services.isAlive(pod, service, node, update))
            .map(ServiceSpec.Pod::address)
            .toList();
    Supplier<String> explanation =
        () ->
            "node %d answered %s for service %d, while it knows the endpoints %s, of which %s are live"
                .formatted(node.number(), addresses, service, spec.pods(), alive);
    SafetyInvariants.check(
        addresses.containsAll(alive), "DNS answers include every live endpoint", explanation);
    for (int index = 0; index < addresses.size(); index++) {
      var owner = services.hostOf(addresses.get(index)).subject();
      SafetyInvariants.check(
          !SimulatedServiceChecks.isGone(update, spec, owner, service, addresses.get(index)),
          "DNS answers exclude pods known to be gone",
          explanation);
      SafetyInvariants.check(
          SimulatedServiceChecks.health(update, owner) != PathHealth.DOWN
              || addresses.subList(0, index).containsAll(alive),
          "DNS answers list endpoints known to be down last",
          explanation);
    }
  }

  /**
   * Checks that the DNS answers of each node list exactly the running pods in the cloud and on its
   * peers. Returns the problem, or null if there is none.
   */
  public @Nullable String checkAnswers() {
    var desiredNodes = world.declaredNodes();
    for (int service : world.workloads().services()) {
      for (var node : desiredNodes) {
        if (!world.signatures().isHonest(node.signer().key())) {
          continue; // Its forged records keep it in scopes that it may no longer read.
        }
        var running =
            desiredNodes.stream()
                .filter(owner -> receivesEndpoints(node, owner))
                .map(owner -> world.workloads().servingAddress(owner.number(), service))
                .filter(Objects::nonNull)
                .sorted()
                .toList();
        var facts = last.get(node);
        var addresses =
            facts == null
                ? null
                : resolve(headless(facts, service), service, "cluster.local").stream()
                    .sorted()
                    .toList();
        if (!running.equals(addresses)) {
          return "node %d answered %s for service %d, expected %s"
              .formatted(node.number(), addresses, service, running);
        }
      }
    }
    return null;
  }

  private boolean receivesEndpoints(SimNode node, SimNode owner) {
    var replica = node.replica();
    var grant = replica == null ? null : replica.view().nodeGrant(owner.subject());
    return world.mayConnect(node.number(), owner.number())
        || (replica != null
            && grant != null
            && replica
                .view()
                .subscriptions(node.subject())
                .covers(new ReplicationScope.OfNode(owner.subject())));
  }

  private static ServiceDnsSnapshot headless(ServiceDnsSnapshot facts, int service) {
    var known = facts.services().get(SimWorkloads.name(service));
    return known == null
        ? facts
        : new ServiceDnsSnapshot(
            facts.services().toBuilder()
                .put(
                    known.spec().id(),
                    known.spec().withFrontend(List.of(), known.spec().ports()),
                    known.version())
                .build(),
            facts.view(),
            facts.plan(),
            facts.links(),
            TrustedServiceExports.NONE);
  }

  private List<IpAddress> resolve(ServiceDnsSnapshot facts, int service, String zone) {
    var name =
        DomainName.parse(SimWorkloads.name(service).replaceFirst("(.*)/(.*)", "$2.$1.svc." + zone));
    var answer = new LocalDnsZones(SETTINGS, facts).answer(new DnsQuestion(name, DnsType.A));
    answers++;
    SafetyInvariants.check(
        answer != null && answer.sections().rcode() != Rcode.SERVFAIL,
        "DNS queries for cluster names never fail",
        name::toString);
    return Objects.requireNonNull(answer).sections().answers().stream()
        .map(record -> new IpAddress(record.rdata()))
        .toList();
  }
}
