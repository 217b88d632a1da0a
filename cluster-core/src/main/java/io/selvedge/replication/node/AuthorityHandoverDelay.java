// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Collection;
import java.util.stream.Stream;

/**
 * Defers the revocation of an authority until the records of the new authority have arrived.
 *
 * <p>When an authority's key is lost, a new authority reissues all grants, and the root key then
 * revokes the old authority. A node that was offline may receive the revocation before the new
 * grants. It would then trust no peer, and so could never receive the new grants.
 *
 * <p>Deferring does not help an attacker, because anyone who can block the new grants can also
 * block the revocation. After a timeout the revocation is accepted anyway, so that a stolen key
 * does not stay valid if there is no new authority.
 */
final class AuthorityHandoverDelay {
  /**
   * The maximum deferral in ticks. Only ticks with reachable peers are counted, and peers normally
   * deliver all records within seconds.
   */
  static final int TIMEOUT_TICKS = 1_200;

  private final RecordSubjectId self;
  private final RecordPublicKey root;
  private int ticksLeft = TIMEOUT_TICKS;
  private boolean deferring;
  private boolean evaluated;

  AuthorityHandoverDelay(RecordSubjectId self, RecordPublicKey root) {
    this.self = self;
    this.root = root;
  }

  /**
   * Returns whether a record is a revocation that must be deferred.
   *
   * @param view the current view of the stored records
   * @param reachable the currently reachable nodes
   */
  boolean shouldDefer(
      SignedRecord record, TrustedFabricView view, Collection<RecordSubjectId> reachable) {
    if (ticksLeft == 0
        || !record.type().equals(RecordType.REVOCATION)
        || !record.writer().equals(root)) {
      return false;
    }
    if (deferring && evaluated) {
      return true; // evaluate only once per tick, because the record may arrive often
    }
    evaluated = true;
    deferring = wouldIsolate(record, view, reachable);
    if (!deferring) {
      ticksLeft = TIMEOUT_TICKS;
    }
    return deferring;
  }

  /**
   * Advances the timeout by one tick. Returns true when the timeout expires, so that the caller can
   * fetch the revocation again.
   */
  boolean tick(boolean hasPeers) {
    evaluated = false;
    if (!deferring || !hasPeers || ticksLeft == 0) {
      return false;
    }
    ticksLeft--;
    return ticksLeft == 0;
  }

  private boolean wouldIsolate(
      SignedRecord record, TrustedFabricView view, Collection<RecordSubjectId> reachable) {
    var after = view.with(record);
    if (after.trust().sameAuthorities(view.trust())) {
      return false;
    }
    var own = after.nodeGrant(self);
    return (view.settings() != null && after.settings() == null)
        || (own != null
            && own.communities().stream()
                .anyMatch(name -> view.isMember(self, name) && !after.isMember(self, name)))
        || Stream.concat(Stream.of(self), reachable.stream())
            .anyMatch(node -> view.grant(node) != null && after.grant(node) == null);
  }
}
