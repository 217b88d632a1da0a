// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.publication;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceRecordSplitter;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Maps each record slot (the identity of a record across its versions) to the one entity that may
 * publish the record. All entities sign with the same key but count versions independently. Two
 * entities that wrote the same record could therefore publish different payloads with the same
 * version.
 *
 * <p>A node or Community writes every record in its own scope, including the list of live records.
 * A service writes the records about that service. A node also writes the revocations of its own
 * keys in the fabric scope. Each admission, the membership and the profile have an entity of their
 * own. The Fabric entity writes all other records in the fabric scope. The records of network
 * policies have their own entities in every scope.
 */
public final class RecordOwnerResolver {
  private final String cluster;
  private final Function<RecordPublicKey, Optional<RecordSubjectId>> holders;

  /**
   * Creates a mapping that assigns each revocation to the node that owned the revoked key.
   *
   * @param holders returns the node that a key was ever granted to, if any
   */
  public RecordOwnerResolver(
      String cluster, Function<RecordPublicKey, Optional<RecordSubjectId>> holders) {
    this.cluster = cluster;
    this.holders = holders;
  }

  /**
   * Creates a mapping for an authority that lost its journal and therefore knows no key owners. All
   * revocations are assigned to the Fabric entity.
   */
  public RecordOwnerResolver(String cluster) {
    this(cluster, _ -> Optional.empty());
  }

  /** Returns the ID of the entity that publishes an admission, a membership or a profile. */
  public static String membershipId(String cluster, Payload payload) {
    return Objects.requireNonNull(
        membershipOf(payload.type(), membershipSubject(cluster, payload)));
  }

  /**
   * Returns the subject under which a cluster publishes an admission, its membership or its
   * profile.
   */
  public static RecordSubjectId membershipSubject(String cluster, Payload payload) {
    return switch (payload) {
      case ClusterSetAdmission admission -> ClusterSetAdmission.subject(cluster, admission.name());
      case MemberClusterProfile _ -> MemberClusterProfile.subject(cluster);
      default -> new RecordSubjectId(cluster, "membership");
    };
  }

  /**
   * Returns the ID of the membership entity that owns a record, or null for other record types. The
   * admission of another cluster has that cluster's name as its ID. The records about this cluster
   * have IDs such as {@code beijing/profile}, because its name identifies the Fabric.
   */
  private static @Nullable String membershipOf(RecordType type, RecordSubjectId subject) {
    if (type.equals(RecordType.CLUSTER_ADMISSION)) {
      var admitted = subject.uid().substring(subject.uid().indexOf(':') + 1);
      return admitted.equals(subject.cluster()) ? admitted + "/admission" : admitted;
    }
    return type.equals(RecordType.CLUSTER_MEMBERSHIP) || type.equals(RecordType.CLUSTER_PROFILE)
        ? subject.toString()
        : null;
  }

  public EntityId of(RecordSlotKey slot) {
    var membership = membershipOf(slot.type(), slot.subject());
    if (membership != null) {
      return new EntityId(EntityKind.MEMBERSHIP, membership);
    }
    if (slot.type().isPolicy()) {
      return slot.scope() instanceof ReplicationScope.OfNode(var node)
          ? PolicyEntityIds.podsOf(node)
          : PolicyEntityIds.SNAPSHOT;
    }
    var service = ServiceRecordSplitter.of(slot.subject());
    if (service != null && slot.type().equals(RecordType.SERVICE_SPEC)) {
      return new EntityId(EntityKind.SERVICE, service);
    }
    return switch (slot.scope()) {
      case ReplicationScope.OfNode(var node) -> new EntityId(EntityKind.NODE, node.toString());
      case ReplicationScope.OfCommunity(var name) -> new EntityId(EntityKind.COMMUNITY, name);
      case ReplicationScope.OfService(var name) -> new EntityId(EntityKind.SERVICE, name);
      case ReplicationScope.Fabric() ->
          revoked(slot)
              .flatMap(holders)
              .map(node -> new EntityId(EntityKind.NODE, node.toString()))
              .orElse(new EntityId(EntityKind.FABRIC, cluster));
      case ReplicationScope.Site _,
          ReplicationScope.OfNamespace _,
          ReplicationScope.ClusterSet _,
          ReplicationScope.OfMemberCluster _,
          ReplicationScope.OfExports _ ->
          new EntityId(EntityKind.FABRIC, cluster);
    };
  }

  /**
   * Returns the revoked key if the given record identity (slot) belongs to a key revocation, and
   * otherwise empty.
   */
  public static Optional<RecordPublicKey> revoked(RecordSlotKey slot) {
    String uid = slot.subject().uid();
    return slot.type().equals(RecordType.REVOCATION)
            && uid.startsWith(RecordBatchBuilder.KEY_PREFIX)
        ? Optional.of(RecordPublicKey.ofHex(uid.substring(RecordBatchBuilder.KEY_PREFIX.length())))
        : Optional.empty();
  }
}
