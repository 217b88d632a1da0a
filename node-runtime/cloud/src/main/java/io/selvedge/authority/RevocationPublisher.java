// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.publication.ProvisionalRevocation;
import io.selvedge.authority.files.RegistrationStore;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a {@link ProvisionalRevocation} as soon as a registration marks a granted key as
 * revoked. The entities may be busy for minutes, for example after a restart of a large fabric.
 *
 * @param publish passes records to the local node agent; must not block
 */
record RevocationPublisher(
        Signer authority,
        RegistrationStore registrations,
        Supplier<View> view,
        Consumer<List<SignedRecord>> publish) {
    private static final Logger LOG = LoggerFactory.getLogger(RevocationPublisher.class);

    /**
     * Revokes the keys that the named nodes' registrations mark as revoked and that still have a
     * grant.
     */
    void publishFor(Set<String> nodes) {
        if (nodes.isEmpty()) {
            return;
        }
        view.get()
                .grants()
                .forEach((node, trusted) -> {
                    var grant = trusted.payload();
                    try {
                        if (nodes.contains(grant.name())
                                && registrations
                                        .of(grant.name())
                                        .revoked()
                                        .contains(grant.recordKey())) {
                            publish.accept(
                                    List.of(ProvisionalRevocation.sign(authority, node, grant)));
                        }
                    } catch (IOException unreadable) {
                        LOG.warn(
                                "the revocation of {} is delayed: {}",
                                grant.name(),
                                unreadable.getMessage());
                    }
                });
    }
}
