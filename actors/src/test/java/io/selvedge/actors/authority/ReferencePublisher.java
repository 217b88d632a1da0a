// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.AuthorityEvent.AddressAllocated;
import io.selvedge.actors.authority.AuthorityEvent.NodeNamed;
import io.selvedge.actors.authority.AuthorityState.Created;
import io.selvedge.actors.authority.ReferenceAuthority.Decision;
import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Computes one decision of the reference authority, collecting its events and the resulting state.
 */
final class ReferencePublisher {
  static final int MTU = 1400;

  /**
   * The host number of the first allocated fabric address. Lower addresses are reserved for manual
   * use.
   */
  private static final long FIRST_ADDRESS = 10;

  private final DesiredState desired;
  private final Intent intent;
  private final RandomGenerator random;
  private final AuthorityStateBuilder builder;
  private final ReferencePublications publications;
  private final List<String> problems = new ArrayList<>();

  /** The uids, by node name, of the declared nodes that have both a uid and a fabric address. */
  private final TreeMap<String, String> present = new TreeMap<>();

  private final Created state;

  ReferencePublisher(Created state, DesiredState desired, RandomGenerator random) {
    this.state = state;
    this.desired = desired;
    this.intent = desired.intent();
    this.random = random;
    this.builder = AuthorityStateBuilder.of(state);
    this.publications = new ReferencePublications(builder, state.cluster());
  }

  /** Computes the decision. Revocations are published before any grants. */
  Decision decide() {
    intent.nodes().values().forEach(this::identify);
    revokeRemovedNodes();
    publishSettings();
    publishGrants();
    publishCommunities();
    publications.publishRosters(builder.publications());
    return new Decision(publications.events(), problems);
  }

  private void identify(NodeIntent node) {
    String known = builder.uid(node.name());
    String uid = known == null ? newUid(node) : known;
    if (uid == null) {
      return;
    }
    if (!node.uid().isEmpty() && !node.uid().equals(uid)) {
      problems.add(
          ("node %s has the uid %s in its manifest, but keeps its existing"
                  + " uid %s; remove metadata.uid")
              .formatted(node.name(), node.uid(), uid));
    }
    if (builder.address(uid) == null && !allocate(node.name(), uid)) {
      return;
    }
    present.put(node.name(), uid);
  }

  private @Nullable String newUid(NodeIntent node) {
    if (builder.isTaken(node.uid())) {
      problems.add(
          ("node %s has the uid %s, which belonged to another node name;"
                  + " give the node a unique uid")
              .formatted(node.name(), node.uid()));
      return null;
    }
    String uid = node.uid();
    while (uid.isEmpty() || builder.isTaken(uid)) {
      uid = "%016x%016x".formatted(random.nextLong(), random.nextLong());
    }
    publications.emit(new NodeNamed(node.name(), uid));
    return uid;
  }

  private boolean allocate(String name, String uid) {
    long next = FIRST_ADDRESS + builder.addressCount();
    Cidr cidr = state.fabricCidr();
    // The last address is the broadcast address of the prefix.
    if (next >= (1L << (cidr.base().bits() - cidr.length())) - 1) {
      problems.add(
          ("cannot allocate an address for node %s: %s is exhausted;"
                  + " create a new fabric for more nodes")
              .formatted(name, cidr));
      return false;
    }
    publications.emit(new AddressAllocated(uid, cidr.address(next)));
    return true;
  }

  private void revokeRemovedNodes() {
    state
        .uids()
        .forEach((name, uid) -> {
          var grant = builder.grant(subject(uid));
          if (grant != null && !intent.nodes().containsKey(name)) {
            revoke(grant.recordKey(), "node %s is no longer declared".formatted(name));
          }
        });
  }

  private void revoke(RecordPublicKey key, String reason) {
    if (!builder.isRevoked(key)) {
      publications.revoke(subject("key:" + key.hex()), new Revocation(key, reason));
    }
  }

  private void publishSettings() {
    var connectors = new TreeMap<RecordSubjectId, List<IpAddress>>();
    intent
        .fabric()
        .connectors()
        .forEach((name, addresses) -> {
          String uid = present.get(name);
          if (uid != null) {
            connectors.put(subject(uid), addresses);
          }
        });
    publications.publish(
        new ReplicationScope.Fabric(),
        subject("fabric"),
        new FabricSettings(
            state.cluster(),
            intent.fabric().clusterCidrs(),
            intent.fabric().serviceCidrs(),
            state.fabricCidr(),
            connectors,
            MTU,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false));
  }

  private void publishGrants() {
    var keys = new GrantableKeys(state, desired.registrations());
    var communities = communitiesByNode();
    var backbone = backbone(intent.nodes().values());
    present.forEach((name, uid) -> {
      var node = intent.nodes().get(name);
      var address = builder.address(uid);
      if (node == null || address == null) {
        return;
      }
      var subject = subject(uid);
      var last = builder.grant(subject);
      var scope = new ReplicationScope.OfNode(subject);
      switch (keys.of(name, last)) {
        case GrantableKeys.Keys(var pair) -> {
          var memberships = communities.getOrDefault(name, new TreeSet<>());
          var peers = subjects(backbone.getOrDefault(name, new TreeSet<>()));
          publications.publish(scope, subject, grant(node, address, memberships, peers, pair));
        }
        case GrantableKeys.None(var problem) -> {
          problems.add(problem);
          if (last != null && !builder.isRevoked(last.recordKey())) {
            publications.retain(scope, last.type(), subject);
          }
        }
      }
    });
  }

  private static NodeGrant grant(
      NodeIntent node,
      IpAddress address,
      SortedSet<String> communities,
      SortedSet<RecordSubjectId> backbone,
      Registration keys) {
    return new NodeGrant(
        node.name(),
        node.roles(),
        node.site(),
        node.zone(),
        node.region(),
        address,
        node.podCidrs(),
        node.publicAddresses(),
        communities,
        backbone,
        keys.recordKey(),
        keys.ikeKey(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  private Map<String, SortedSet<String>> communitiesByNode() {
    var names = new HashMap<String, SortedSet<String>>();
    String clusterPrefix = state.cluster() + ".";
    for (var community : intent.communities().values()) {
      for (var member : community.members()) {
        if (member.startsWith(clusterPrefix)) {
          names
              .computeIfAbsent(member.substring(clusterPrefix.length()), _ -> new TreeSet<>())
              .add(community.name());
        }
      }
    }
    return names;
  }

  private SortedSet<RecordSubjectId> subjects(Collection<String> names) {
    var subjects = new TreeSet<RecordSubjectId>();
    for (var name : names) {
      String uid = present.get(name);
      if (uid != null) {
        subjects.add(subject(uid));
      }
    }
    return subjects;
  }

  private void publishCommunities() {
    for (var community : intent.communities().values()) {
      var members = new TreeSet<RecordSubjectId>();
      for (var member : community.members()) {
        String uid = present.get(member.substring(member.indexOf('.') + 1));
        if (uid == null || !member.startsWith(state.cluster() + ".")) {
          problems.add(
              ("Community %s lists %s, which is not a node of the"
                      + " fabric; add the node or remove the member")
                  .formatted(community.name(), member));
        } else {
          members.add(subject(uid));
        }
      }
      publications.publish(
          new ReplicationScope.OfCommunity(community.name()),
          subject("community:" + community.name()),
          new Community(community.name(), members, community.keepConnected()));
    }
    for (var payload : state.published().values()) {
      if (payload instanceof Community(var name, _, _) && !intent.communities().containsKey(name)) {
        publications.publishUnlisted(
            new ReplicationScope.OfCommunity(name),
            subject("community:" + name),
            new Community(name, new TreeSet<>()));
      }
    }
  }

  private RecordSubjectId subject(String uid) {
    return new RecordSubjectId(state.cluster(), uid);
  }

  /** Selects the backbone tunnels from scratch. */
  static Map<String, SortedSet<String>> backbone(Collection<NodeIntent> nodes) {
    var byName = new TreeMap<String, NodeIntent>();
    nodes.forEach(node -> byName.put(node.name(), node));
    return new GossipBackboneTunnelSelector().update(PersistentSortedMap.copyOf(byName));
  }
}
