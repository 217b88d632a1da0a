// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An action that the caller of a {@link RecordReplicationStateMachine} must perform. */
public sealed interface ReplicationEffect {
  /**
   * Persists the highest record version that this node may use, so that no version is reused after
   * a crash. This must complete before any later effect is executed.
   */
  record ReserveVersions(RecordVersion upTo) implements ReplicationEffect {}

  /** Persists newly accepted records. This must complete before anything is sent. */
  record Store(List<SignedRecord> records) implements ReplicationEffect {}

  /** Deletes records from storage. */
  record Delete(List<SignedRecord> records) implements ReplicationEffect {}

  /** Sends a datagram to a fabric address. */
  record Send(IpAddress to, Bytes datagram) implements ReplicationEffect {}

  /** Sends a datagram from this connector's control address to that of a remote connector. */
  record SendToRemoteCluster(IpAddress to, Bytes datagram) implements ReplicationEffect {}

  /**
   * Closes the socket for gossip between clusters, and opens a new socket unless the address is
   * null. An address is provided only after a remote connector has become reachable, so the host
   * already has the address.
   */
  record BindControlAddress(@Nullable IpAddress address) implements ReplicationEffect {}

  /** Broadcasts this node's announcement on the LAN. */
  record AnnounceOnLan(Bytes announcement) implements ReplicationEffect {}

  /** Provides the new view after the stored records changed. */
  record ViewUpdated(TrustedFabricView view) implements ReplicationEffect {}

  /** Provides the new set of trusted services. */
  record ServicesUpdated(TrustedServices services) implements ReplicationEffect {}

  /** Provides the new network policies and pods. The first input always produces this effect. */
  record PoliciesUpdated(TrustedPolicies policies) implements ReplicationEffect {}

  /**
   * Updates the saved copy of the last complete policy snapshot, which is separate from the record
   * store. This must complete before the effects of the next input are executed.
   *
   * @param added the records to save first
   * @param removed the hashes of the records to delete afterwards
   */
  record SavePolicySnapshot(List<SignedRecord> added, List<Bytes> removed)
      implements ReplicationEffect {}

  /** Provides the new set of Services that the clusters of the cluster set export. */
  record ExportsUpdated(TrustedServiceExports exports) implements ReplicationEffect {}

  /** Signals that a received datagram or record was rejected. */
  record Rejected(String from, GossipRejectionReason cause, String detail)
      implements ReplicationEffect {}

  /** Reports that another running node has begun or ceased to use this node's key. */
  record DuplicateIdentity(boolean present) implements ReplicationEffect {}

  /** Signals that a peer has stopped using its direct path to this node. */
  record PeerFellBackToRelay(RecordSubjectId peer) implements ReplicationEffect {}

  /**
   * Joins each {@link Store} with the one before it, unless another write to disk lies between
   * them. Storing a record early is otherwise harmless, and each write waits for the disk.
   */
  static List<ReplicationEffect> withJoinedStores(List<ReplicationEffect> effects) {
    var joined = new ArrayList<ReplicationEffect>();
    int open = -1;
    for (var effect : effects) {
      if (effect instanceof Store(var more) && open >= 0) {
        joined.set(
            open, new Store(ImmutableCopies.concat(((Store) joined.get(open)).records(), more)));
        continue;
      }
      open =
          switch (effect) {
            case Store _ -> joined.size();
            case Delete _, ReserveVersions _, SavePolicySnapshot _ -> -1;
            default -> open;
          };
      joined.add(effect);
    }
    return joined;
  }
}
