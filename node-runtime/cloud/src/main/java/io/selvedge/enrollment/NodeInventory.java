// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.enrollment.NodeInventoryEntry.Stage;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lists the current, future and revoked nodes of a fabric with their enrollment state.
 *
 * @param registered the registered keys of the nodes
 * @param invited the names of the nodes that have a pending invitation
 * @param view the view derived from all stored records
 * @param certificates the certificate that this authority most recently issued to each node
 */
public record NodeInventory(
    Intent intent,
    NodeKeyRegistrationStore.Snapshot registered,
    Collection<String> invited,
    TrustedFabricView view,
    SortedMap<String, X509Certificate> certificates) {
  public NodeInventory {
    invited = List.copyOf(invited);
    certificates = ImmutableCopies.sortedMap(certificates);
  }

  /**
   * Reads the inventory from the authority directory.
   *
   * @param records the records stored on the authority's cloud node
   */
  public static NodeInventory read(
      NodeEnrollmentAdmin enrollment, Collection<SignedRecord> records, Instant now)
      throws IOException {
    var authority = enrollment.authority();
    var registered = authority.registrationStore().read();
    var invited = new TreeSet<String>();
    authority
        .invitations()
        .all()
        .forEach((node, invitation) -> {
          if (invitation.isPending(now)) {
            invited.add(node);
          }
        });
    var certificates = new TreeMap<String, X509Certificate>();
    for (var node : registered.byNode().keySet()) {
      authority.certificateOf(node).ifPresent(one -> certificates.put(node, one));
    }
    var decoded = SignedRecordFilters.decoded(records);
    return new NodeInventory(
        enrollment.effectiveIntent(),
        registered,
        invited,
        TrustedFabricView.of(decoded, authority.root()),
        certificates);
  }

  /** Returns all nodes, sorted by name. */
  public List<NodeInventoryEntry> nodes() {
    var names = new TreeSet<>(intent.nodes().keySet());
    names.addAll(registered.byNode().keySet());
    names.addAll(registered.revoked());
    names.addAll(invited);
    return names.stream().map(this::listed).toList();
  }

  private NodeInventoryEntry listed(String name) {
    var keys = registered.byNode().get(name);
    var grant = keys == null ? trustedGrant(name) : grant(keys);
    var declared = intent.nodes().get(name);
    var certificate = certificates.get(name);
    return new NodeInventoryEntry(
        name,
        grant != null ? grant.roles() : declared != null ? declared.roles() : new TreeSet<>(),
        grant != null ? grant.site() : declared != null ? declared.site() : "",
        grant == null ? null : grant.fabricAddress(),
        stage(name, keys, grant),
        certificate == null ? null : certificate.getNotAfter().toInstant(),
        keys == null ? null : keys.recordKey(),
        keys == null ? null : keys.ikeKey());
  }

  private Stage stage(String name, @Nullable NodeKeys keys, @Nullable NodeGrant grant) {
    if (grant != null) {
      return Stage.GRANTED;
    }
    if (keys != null) {
      return view.isRevoked(keys.recordKey()) ? Stage.REVOKED : Stage.ENROLLED;
    }
    if (invited.contains(name)) {
      return Stage.INVITED;
    }
    return registered.revoked().contains(name) ? Stage.REVOKED : Stage.DECLARED;
  }

  private @Nullable NodeGrant grant(NodeKeys keys) {
    var self = view.writerOf(keys.recordKey());
    return view.nodeGrant(self);
  }

  /**
   * Returns the node's grant if it is still trusted, or null. A requested revocation has no effect
   * until it is published.
   */
  private @Nullable NodeGrant trustedGrant(String name) {
    return view.nodeGrants().filter(grant -> grant.name().equals(name)).findFirst().orElse(null);
  }
}
