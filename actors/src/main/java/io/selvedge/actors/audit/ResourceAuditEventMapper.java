// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the events of Community, service and membership entities to audit events. */
final class ResourceAuditEventMapper {
  private static final String DECLARATION_PART = "declaration";

  private ResourceAuditEventMapper() {}

  static AuditEventMapper read(EntityId entity, ResourceEvent event) {
    return switch (event) {
      case ResourceEvent.Declared(var version, Community community) -> {
        var members = TextFormatting.of(community.members());
        var mapped =
            declared(
                version,
                members.size() == 1 ? "with %d member" : "with %d members",
                members.size(),
                new AuditedStateFact.CommunityDeclaration(members));
        yield isSplitPart(entity)
            ? mapped.causedByIntent(version, "selected by the labels of the nodes")
            : mapped;
      }
      case ResourceEvent.MembersChanged(var version, var added, var removed) ->
          declared(
              version,
              "with %d added and " + removed.size() + " removed members",
              added.members().size(),
              new AuditedStateFact.CommunityDeclaration(List.of()));
      case ResourceEvent.Declared(var version, ServiceSpec spec) ->
          declared(version, "with %d pods", spec.pods().size(), fact(spec));
      case ResourceEvent.Declared(var version, ClusterSetAdmission admission) ->
          admission(version, admission);
      case ResourceEvent.Declared(var version, ClusterSetMembership membership) ->
          membership(entity, version, membership);
      case ResourceEvent.Declared(var version, MemberClusterProfile profile) ->
          profile(version, profile);
      case ResourceEvent.Declared(_, var other) ->
          throw new IllegalArgumentException("record type " + other.type() + " has no entity");
      case ResourceEvent.Removed(var version) ->
          isSplitPart(entity)
              ? removed(version)
                  .causedByIntent(version, "no edge is selected with this label value")
              : removed(version);
      case ResourceEvent.Recovered(var record) -> AuditEventMapper.recovered(record);
      case ResourceEvent.Published(var record) -> AuditEventMapper.published(record);
    };
  }

  private static boolean isSplitPart(EntityId entity) {
    return entity.kind() == EntityKind.COMMUNITY
        && !CommunityNodeSelector.declaredName(entity.id()).equals(entity.id());
  }

  private static String translation(ClusterSetAdmission admission) {
    var pairs =
        admission.translation().pairs().stream()
            .map(pair -> "%s is exposed as %s".formatted(pair.local(), pair.exposed()))
            .toList();
    return pairs.isEmpty() ? "" : " (its local " + String.join(", ", pairs) + ")";
  }

  private static AuditEventMapper admission(IntentVersion version, ClusterSetAdmission admission) {
    if (admission.left()) {
      return summarize("cluster %s left the cluster set".formatted(admission.name()))
          .causedByIntent(version, "the cluster announced that it has left")
          .asEvent("cluster-left");
    }
    return admission.removed()
        ? summarize("cluster %s was removed from the cluster set".formatted(admission.name()))
            .causedByIntent(version, "the host removed the cluster")
            .asEvent("cluster-removed")
        : summarize(
                "cluster %s is admitted with root key %.8s, pod CIDRs %s%s, Communities %s and exports from %s"
                    .formatted(
                        admission.name(),
                        admission.root(),
                        admission.podCidrs(),
                        translation(admission),
                        admission.communities().keySet(),
                        admission.exportNamespaces().isEmpty()
                            ? "all namespaces except kube-*"
                            : admission.exportNamespaces()))
            .causedByIntent(version, "the cluster joined, or its Cluster or a Community changed")
            .asEvent("cluster-admitted");
  }

  /** Maps a membership. On a member, the host's name also finds these events. */
  private static AuditEventMapper membership(
      EntityId entity, IntentVersion version, ClusterSetMembership membership) {
    var host = membership.host();
    if (entity.id().startsWith(host + "/")) {
      return summarize(
              membership.active()
                  ? "became the host of a cluster set"
                  : "is no longer the host of a cluster set")
          .causedByIntent(
              version,
              membership.active() ? "another cluster is declared" : "no other cluster is declared")
          .asEvent(membership.active() ? "cluster-set-created" : "cluster-set-ended");
    }
    return summarize(
            "%s the cluster set of host %s, which has root key %.8s"
                .formatted(membership.active() ? "joined" : "left", host, membership.hostRoot()))
        .causedByIntent(
            version,
            membership.active() ? "joined with a cluster token" : "a user ended the membership")
        .asEvent(membership.active() ? "cluster-joined" : "cluster-left")
        .withName(host);
  }

  private static AuditEventMapper profile(IntentVersion version, MemberClusterProfile profile) {
    return summarize(
            profile.left()
                ? "announced to the other clusters that this cluster has left"
                : "announced connectors %s and %d members of shared Communities to the other clusters"
                    .formatted(
                        profile.connectors().stream()
                            .map(MemberClusterProfile.Connector::name)
                            .toList(),
                        profile.members().size()))
        .causedByIntent(
            version, "the connectors, keys, location or members of this cluster changed")
        .asEvent("profile-changed");
  }

  private static AuditEventMapper declared(
      IntentVersion version, String with, int count, AuditedStateFact fact) {
    return summarize("declared " + with.formatted(count))
        .causedByIntent(version, "declared in a manifest")
        .withChanges(
            new AuditFactChange(
                DECLARATION_PART, fact, fact instanceof AuditedStateFact.CommunityDeclaration));
  }

  private static AuditEventMapper removed(IntentVersion version) {
    return summarize("removed from the fabric")
        .causedByIntent(version, "the manifest was deleted")
        .withChanges(new AuditFactChange(DECLARATION_PART, (@Nullable AuditedStateFact) null));
  }

  private static AuditedStateFact.DeclaredService fact(ServiceSpec spec) {
    return new AuditedStateFact.DeclaredService(
        TextFormatting.of(spec.clusterIps()),
        spec.ports().stream().map(port -> port.protocol() + " " + port.port()).toList(),
        spec.pods().size());
  }
}
