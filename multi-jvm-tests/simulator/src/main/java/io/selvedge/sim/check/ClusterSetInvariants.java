// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.sim.world.SimCluster;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks that nodes trust nothing beyond the limits that the host has signed, and computes the
 * traffic between clusters that a node's records allow. It shares no logic with the production
 * code.
 */
final class ClusterSetInvariants {
  private static final String WITHIN_LIMITS = "records outside the signed limits are never trusted";

  private final SimulatedFabric world;
  private final Map<Bytes, Optional<DecodedRecord>> decodeCache = new HashMap<>();

  /**
   * The consequences of the admissions that a node stores.
   *
   * @param pairs the pairs of pod CIDRs in different clusters that may communicate
   * @param clusters the numbers of the clusters for which the node must fail closed
   */
  record StoredAdmissions(Set<PacketFilterResource.AllowedCidrPair> pairs, Set<Integer> clusters) {}

  ClusterSetInvariants(SimulatedFabric world) {
    this.world = world;
  }

  StoredAdmissions read(SimNode node) {
    var pairs = new HashSet<PacketFilterResource.AllowedCidrPair>();
    var known = new HashSet<Integer>();
    var memberships =
        payloads(
            node.records().records(new ReplicationScope.Fabric()),
            node.cluster(),
            ClusterSetMembership.class);
    if (memberships.noneMatch(ClusterSetMembership::active)) {
      return new StoredAdmissions(pairs, known);
    }
    var members = new HashMap<String, List<SimNode>>();
    for (var admission : admissions(node.records().records(new ReplicationScope.ClusterSet()))) {
      var cluster = cluster(admission.name());
      known.add(cluster.number());
      for (var each : world.nodes()) {
        admission
            .communities()
            .forEach((community, names) -> {
              if (!admission.removed()
                  && each.cluster().equals(cluster)
                  && names.contains(each.memberName())) {
                members.computeIfAbsent(community, _ -> new ArrayList<>()).add(each);
              }
            });
      }
    }
    if (world.scenario().equalCidrs() && !known.contains(node.cluster().number())) {
      known.clear(); // Only the cluster's own admission lists its aliases.
    }
    for (var community : members.values()) {
      for (var from : community) {
        community.stream()
            .filter(to -> !to.cluster().equals(from.cluster()))
            .forEach(to ->
                pairs.add(new PacketFilterResource.AllowedCidrPair(from.podCidr(), to.podCidr())));
      }
    }
    return new StoredAdmissions(pairs, known);
  }

  void checkLimits(SimNode node, TrustedClusterSetView view) {
    var signed = admissions(world.simAuthority().history());
    for (var trusted : view.clusters().values()) {
      var admission = trusted.admission();
      SafetyInvariants.check(
          signed.contains(trusted.published()),
          WITHIN_LIMITS,
          () ->
              "node %d trusts %s, which the host has not signed"
                  .formatted(node.number(), admission));
      var limit = podCidr(trusted.name(), node);
      for (var community : admission.communities().keySet()) {
        SafetyInvariants.check(
            trusted.podCidrs(community).stream().allMatch(limit::contains),
            WITHIN_LIMITS,
            () ->
                "node %d trusts the pod CIDRs %s of cluster %s"
                    .formatted(node.number(), trusted.podCidrs(community), trusted.name()));
      }
    }
  }

  void checkLimits(SimNode node, TrustedServiceExports exports) {
    exports
        .copies()
        .forEach((cluster, copies) -> {
          var limit = podCidr(cluster, node);
          for (var copy : copies.values()) {
            copy.names()
                .forEach(name -> {
                  var spec = Objects.requireNonNull(copy.get(name)).spec();
                  SafetyInvariants.check(
                      !spec.namespace().startsWith("kube-")
                          && spec.pods().stream()
                              .map(ServiceSpec.Pod::address)
                              .allMatch(address -> address != null && limit.contains(address)),
                      WITHIN_LIMITS,
                      () ->
                          "node %d trusts the export %s of cluster %s"
                              .formatted(node.number(), spec, cluster));
                });
          }
        });
  }

  /** Returns the pod CIDR of a cluster in the form that a node uses. */
  private Cidr podCidr(String name, SimNode node) {
    var cluster = cluster(name);
    var real = world.scenario().podCidr(cluster.number());
    return new Cidr(node.cluster().addressOf(cluster, real.base()), real.length());
  }

  private SimCluster cluster(String name) {
    return world.clusters().stream()
        .filter(each -> each.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private List<ClusterSetAdmission> admissions(Collection<SignedRecord> records) {
    return payloads(records, world.clusters().getFirst(), ClusterSetAdmission.class).toList();
  }

  /** Returns the payloads of one type that the authority of a cluster has signed. */
  private <T> Stream<T> payloads(
      Collection<SignedRecord> records, SimCluster writer, Class<T> type) {
    return records.stream()
        .filter(record -> record.header().writer().equals(writer.authorityKey()))
        .flatMap(
            record -> decodeCache.computeIfAbsent(record.hash(), _ -> record.decode()).stream())
        .map(DecodedRecord::payload)
        .filter(type::isInstance)
        .map(type::cast);
  }
}
