// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.ObservedNatEndpoint;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.scenario.ScenarioEvent.Misuse;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Simulates a compromised node that uses its valid key to sign unauthorized or malicious records
 * and send them to its peers.
 */
final class HostileNode {
  /** The first sequence number for malicious records, far above any that an honest node reaches. */
  private static final long FIRST_SEQUENCE = 1_000_000;

  private static final int FLOOD_RECORDS = 60;

  private final SimulatedFabric world;
  private long lastSequence = FIRST_SEQUENCE;

  HostileNode(SimulatedFabric world) {
    this.world = world;
  }

  void misuse(SimNode node, Misuse kind) {
    var process = node.process();
    var replica = node.replica();
    var plan = process == null ? null : process.appliedPlan();
    var ownAddress = process == null ? null : process.boundAddress();
    if (replica == null || plan == null || ownAddress == null) {
      return;
    }
    world.signatures().markDishonest(node.signer().key());
    var grant = replica.view().grant(node.subject());
    if (grant == null) {
      return;
    }
    var victim = world.nodes().get((node.number() + 1) % world.nodes().size());
    var records = records(node, kind, grant.payload(), victim);
    records.forEach(world.signatures()::register);
    for (var peer : plan.peers().values()) {
      for (var record : records) {
        var push = new GossipMessage.Push(List.of(record.bytes()));
        var datagram =
            GossipDatagram.seal(
                node.signer(),
                Objects.requireNonNull(replica.view().nodeGrant(peer.peer())).recordKey(),
                push);
        world.forward(
            node.number(),
            new OverlayPacket(
                ownAddress,
                peer.address(),
                OverlayPacket.Kind.CONTROL,
                datagram.size() + 28,
                datagram));
      }
    }
  }

  private List<SignedRecord> records(SimNode node, Misuse kind, NodeGrant grant, SimNode victim) {
    return switch (kind) {
      case EQUIVOCATION -> {
        var version = version();
        yield List.of(
            sign(node, node.subject(), version, endpoint("203.0.113.7")),
            sign(node, node.subject(), version, endpoint("203.0.113.8")));
      }
      case SELF_GRANT -> List.of(sign(node, node.subject(), version(), withAllCommunities(grant)));
      case OWN_COMMUNITY -> {
        var all = new TreeSet<RecordSubjectId>();
        world.nodes().forEach(each -> all.add(each.subject()));
        var subject = new RecordSubjectId(SimAuthority.CLUSTER, "community:c0");
        yield List.of(
            sign(node, subject, new ReplicationScope.OfCommunity("c0"), new Community("c0", all)));
      }
      case FOREIGN_ENDPOINT ->
          List.of(sign(node, victim.subject(), version(), endpoint("203.0.113.9")));
      case FALSE_OBSERVATION ->
          List.of(
              sign(
                  node,
                  victim.subject(),
                  version(),
                  new ObservedNatEndpoint(IpAddress.parse("203.0.113.9"), 4500, false)));
      case FALSE_REVOCATION -> {
        var subject =
            new RecordSubjectId(SimAuthority.CLUSTER, "key:" + victim.signer().key().hex());
        var revocation = new Revocation(victim.signer().key(), "unauthorized revocation");
        yield List.of(sign(node, subject, new ReplicationScope.Fabric(), revocation));
      }
      case LYING_ENDPOINT -> List.of(sign(node, node.subject(), version(), endpoint("10.244.1.1")));
      case FLOOD -> {
        var flood = new ArrayList<SignedRecord>();
        for (int i = 0; i < FLOOD_RECORDS; i++) {
          var subject = new RecordSubjectId(SimAuthority.CLUSTER, "flood-" + i);
          flood.add(sign(node, subject, new ReplicationScope.Fabric(), endpoint("203.0.113.7")));
        }
        yield flood;
      }
    };
  }

  private RecordVersion version() {
    return new RecordVersion(1, ++lastSequence);
  }

  /** Signs a record in any scope with the node's key and the next version. */
  private SignedRecord sign(
      SimNode node, RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    return node.signer().sign(subject, scope, version(), payload);
  }

  private static SignedRecord sign(
      SimNode node, RecordSubjectId subject, RecordVersion version, Payload payload) {
    return node.signer().sign(subject, new ReplicationScope.OfNode(subject), version, payload);
  }

  private static Endpoint endpoint(String address) {
    return new Endpoint(List.of(IpAddress.parse(address)), 500, 1);
  }

  private NodeGrant withAllCommunities(NodeGrant grant) {
    var all = new TreeSet<String>();
    for (int i = 0; i < world.scenario().communities().size(); i++) {
      all.add("c" + i);
    }
    return new NodeGrant(
        grant.name(),
        grant.roles(),
        grant.site(),
        grant.zone(),
        grant.region(),
        grant.fabricAddress(),
        grant.podCidrs(),
        grant.publicAddresses(),
        all,
        grant.backbone(),
        grant.recordKey(),
        grant.ikeKey(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  /** Makes a member claim more than its admission permits, with all of its keys. */
  void exceedAdmission(SimCluster cluster) {
    cluster.claimHostCidr();
    var node = cluster.authorityNode();
    var process = node.process();
    var plan = process == null ? null : process.appliedPlan();
    var source = plan == null ? null : plan.clusterPaths().controlAddress();
    if (plan == null || source == null) {
      return;
    }
    var hostCidr = world.scenario().podCidr(0);
    var admission =
        new ClusterSetAdmission(
            cluster.name(),
            cluster.root(),
            new TreeSet<>(
                List.of(world.scenario().podCidr(cluster.number()), Cidr.parse("10.9.0.0/16"))),
            new TreeSet<>(),
            Cidr.parse("244.9.0.0/16"),
            new TreeSet<>(),
            new TreeMap<>(),
            false,
            new TreeSet<>(),
            false,
            0,
            ClusterCidrTranslation.NONE);
    var records =
        List.of(
            cluster
                .authoritySigner()
                .sign(
                    ClusterSetAdmission.subject(SimCluster.name(0), cluster.name()),
                    new ReplicationScope.ClusterSet(),
                    version(),
                    admission),
            export(node, "kube-system", node.podCidr().address(5)),
            export(node, SimGlobalServices.NAMESPACE, hostCidr.address(5)));
    world.signatures().markDishonest(node.signer().key());
    for (var record : records) {
      world.signatures().register(record);
      var push = new GossipMessage.Push(List.of(record.bytes()));
      for (var tunnel : plan.clusterPaths().tunnels()) {
        var receiver =
            world.nodes().stream()
                .filter(each ->
                    each.cluster().name().equals(tunnel.cluster())
                        && SimAuthority.name(each.number()).equals(tunnel.connector()))
                .findFirst()
                .orElseThrow();
        var datagram = GossipDatagram.seal(node.signer(), receiver.signer().key(), push);
        world.forward(
            node.number(),
            new OverlayPacket(
                source,
                tunnel.address(),
                OverlayPacket.Kind.CONTROL,
                datagram.size() + 28,
                datagram));
      }
    }
  }

  private SignedRecord export(SimNode connector, String namespace, IpAddress endpoint) {
    var cluster = connector.cluster().name();
    var spec = SimGlobalServices.spec(namespace, "forged", List.of());
    var export =
        ExportedService.of(
            spec,
            List.of(
                new ServiceSpec.Pod(null, "forged", endpoint, ServiceSpec.PodAttributes.DEFAULT)));
    return sign(
        connector,
        ExportedService.subject(cluster, spec.id()),
        new ReplicationScope.OfExports(cluster),
        export);
  }
}
