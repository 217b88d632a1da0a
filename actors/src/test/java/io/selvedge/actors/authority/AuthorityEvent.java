// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;

/**
 * A final decision of the reference authority. Event types and fields may be added, but never
 * removed.
 */
public sealed interface AuthorityEvent {
  /** The fabric was created with the given epoch and address range. */
  record FabricCreated(String cluster, long epoch, Cidr fabricCidr) implements AuthorityEvent {}

  /**
   * A node name was assigned a uid. The name keeps this uid even if the node is removed and added
   * again.
   */
  record NodeNamed(String name, String uid) implements AuthorityEvent {}

  /** A node was assigned a fabric address, which is never assigned to another node. */
  record AddressAllocated(String uid, IpAddress address) implements AuthorityEvent {}

  /**
   * A record was published. Publishing a {@link Payload.Revocation} revokes a key.
   *
   * @param publication the publication number of the record in its scope, or 0 if rosters do not
   *     list the record
   */
  record Published(
      ReplicationScope scope,
      RecordSubjectId subject,
      RecordVersion version,
      long publication,
      Payload payload)
      implements AuthorityEvent {
    public Published(
        ReplicationScope scope, RecordSubjectId subject, RecordVersion version, Payload payload) {
      this(scope, subject, version, 0, payload);
    }
  }
}
