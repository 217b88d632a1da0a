// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/**
 * The host cluster that this cluster has joined.
 *
 * @param records the host's profile and the admissions, with which the connectors find and
 *     authenticate the host before they have a tunnel to it
 * @param left whether this cluster has ended its membership
 */
public record JoinedHost(
        String name, RecordPublicKey root, List<SignedRecord> records, boolean left) {
    public JoinedHost {
        records = List.copyOf(records);
    }

    public JoinedHost asLeft() {
        return new JoinedHost(name, root, records, true);
    }
}
