// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import io.selvedge.sim.world.InvariantViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * Checks that no two simulated nodes share a fabric address, a pod CIDR or a key.
 */
final class Addresses {
    private static final String NAME = "addresses and keys are unique";

    private final Map<Object, Subject> owners = new HashMap<>();
    private int read;

    /**
     * Checks over the authority's whole history that a fabric address or pod CIDR granted to one node is never granted to another node.
     */
    void check(List<SignedRecord> decided) {
        for (var record : decided.subList(read, decided.size())) {
            record.statement()
                    .ifPresent(said -> {
                        if (said.payload() instanceof Payload.NodeGrant grant) {
                            var node = said.header().subject();
                            check(node, grant.fabricAddress());
                            grant.podCidrs().forEach(cidr -> check(node, cidr));
                        }
                    });
        }
        read = decided.size();
    }

    private void check(Subject node, Object given) {
        var owner = owners.putIfAbsent(given, node);
        if (owner != null && !owner.equals(node)) {
            throw new InvariantViolation(
                    NAME, "%s was granted to %s, but had already been granted to %s".formatted(given, node, owner));
        }
    }

    static void check(int node, View view) {
        var seen = new HashSet<Object>();
        int grants = 0;
        var pods = new ArrayList<Cidr>();
        for (var grant : view.grants().values()) {
            var says = grant.payload();
            seen.addAll(List.of(says.fabricAddress(), says.recordKey(), says.ikeKey()));
            boolean fresh = seen.size() == 3 * ++grants;
            boolean overlaps =
                    says.podCidrs().stream()
                            .anyMatch(cidr -> pods.stream().anyMatch(cidr::overlaps));
            if (!fresh || overlaps) {
                throw new InvariantViolation(
                        NAME,
                        ("node %d trusts a grant for %s that shares an address, pod" + " CIDR or key with another grant")
                                .formatted(node, says.name()));
            }
            pods.addAll(says.podCidrs());
        }
    }
}
