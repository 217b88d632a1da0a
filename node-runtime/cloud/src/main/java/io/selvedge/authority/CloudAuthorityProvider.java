// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.membership.ClusterSettings;
import io.selvedge.membership.TlsStores;
import io.selvedge.node.NodeAuthority;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Opens a {@link CloudAuthority} for any node that has this module on its class path. */
public final class CloudAuthorityProvider implements NodeAuthority.Provider {
    @Override
    public NodeAuthority open(NodeSettings node, NodeAuthority.Host host) throws IOException {
        var settings = AuthoritySettings.of(node);
        var own = host.identity().grant();
        requireObeyed(settings.key(), host);
        return CloudAuthority.open(
                new CloudAuthority.Parts(
                        host.identity().subject().cluster(),
                        own.name(),
                        host.cloudNodes(),
                        settings.key(),
                        settings.journal(),
                        new CloudAuthority.Api(
                                own.fabricAddress(),
                                node.apiPort(),
                                TlsStores.in(node.enrolment()),
                                host.mayAsk(),
                                host.seen(),
                                host.inquiry(),
                                host.wishes()),
                        settings.folders()),
                host.held(),
                host.publish());
    }

    @Override
    public NodeAuthority rehearse(Path folder, ClusterSettings place, Runnable granted)
            throws IOException {
        return AuthorityRehearsal.open(folder, place, granted);
    }

    /** What another key signed would be for nobody, and look as if it were done. */
    private static void requireObeyed(Path file, NodeAuthority.Host host) throws IOException {
        if (Files.exists(file)) {
            var key = RecordKeyFile.read(file).key();
            if (!host.obeys().test(key)) {
                throw new IOException(
                        "%s holds the key of %.8s, which no node obeys, or not yet: put there the one that the publishing cloud node has"
                                .formatted(file, key));
            }
        }
    }
}
