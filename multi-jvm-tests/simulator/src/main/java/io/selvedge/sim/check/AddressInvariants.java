// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.sim.world.InvariantViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/** Checks that no two simulated nodes share a fabric address, a pod CIDR or a key. */
final class AddressInvariants {
  private static final String INVARIANT = "addresses and keys are unique";

  private final Map<Object, RecordSubjectId> owners = new HashMap<>();
  private int checkedCount;

  /**
   * Checks over the authority's whole history that a fabric address or pod CIDR granted to one node
   * is never granted to another node.
   */
  void check(List<SignedRecord> history) {
    for (var record : history.subList(checkedCount, history.size())) {
      record
          .decode()
          .ifPresent(decoded -> {
            if (decoded.payload() instanceof Payload.NodeGrant grant) {
              var node = decoded.header().subject();
              check(node, grant.fabricAddress());
              grant.podCidrs().forEach(cidr -> check(node, cidr));
            }
          });
    }
    checkedCount = history.size();
  }

  private void check(RecordSubjectId node, Object resource) {
    var owner = owners.putIfAbsent(resource, node);
    if (owner != null && !owner.equals(node)) {
      throw new InvariantViolation(
          INVARIANT,
          "%s was granted to %s, but had already been granted to %s"
              .formatted(resource, node, owner));
    }
  }

  static void check(int node, TrustedFabricView view) {
    var seen = new HashSet<Object>();
    int grants = 0;
    var pods = new ArrayList<Cidr>();
    for (var grant : view.grants().values()) {
      var payload = grant.payload();
      seen.addAll(List.of(payload.fabricAddress(), payload.recordKey(), payload.ikeKey()));
      boolean unique = seen.size() == 3 * ++grants;
      boolean overlaps =
          payload.podCidrs().stream().anyMatch(cidr -> pods.stream().anyMatch(cidr::overlaps));
      if (!unique || overlaps) {
        throw new InvariantViolation(
            INVARIANT,
            ("node %d trusts a grant for %s that shares an address, pod"
                    + " CIDR or key with another grant")
                .formatted(node, payload.name()));
      }
      pods.addAll(payload.podCidrs());
    }
  }
}
