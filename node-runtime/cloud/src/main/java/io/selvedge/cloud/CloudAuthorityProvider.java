// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import com.typesafe.config.Config;
import io.selvedge.authority.CloudAuthority;
import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.bootstrap.CloudPeers;
import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.Lifetime;
import io.selvedge.enrollment.Renewer;
import io.selvedge.enrollment.TokenSettings;
import io.selvedge.kube.operator.ClusterObjects;
import io.selvedge.kube.operator.Operator;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.node.NodeAuthority;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Starts a {@link CloudAuthority} and its background tasks. Any node that has this module on its class path loads the provider as a Java service.
 */
public final class CloudAuthorityProvider implements NodeAuthority.Provider {
    @Override
    public NodeAuthority open(NodeSettings node, NodeAuthority.Host host) throws IOException {
        var settings = AuthoritySettings.of(node);
        var tokens = TokenSettings.of(node, settings.folders());
        var lifetime = new Lifetime(node.all().getDuration("authority.certificate-lifetime"));
        requireObeyed(settings.key(), host.believed().get());
        var objects = new ClusterObjects();
        var authority =
                CloudAuthority.open(
                        parts(node, settings, host), host.held(), host.publish(), objects);
        authority.runs("journal-watch", new JournalWatch(authority::closedFile, host.faults()));
        var cluster = settings.folders() == null ? null : settings.folders().cluster();
        if (cluster != null) {
            authority.runs(
                    "operator",
                    new Operator(objects, new OperatorHost(authority, host, tokens))
                            .on(cluster.access()));
        }
        if (tokens != null) {
            authority.runs(
                    "token-join", new TokenJoinServer(tokens, node, host, authority::wanted));
        }
        if (settings.folders() != null) {
            var renewer =
                    new Renewer(
                            new AuthorityFolder(settings.folders().state()),
                            lifetime,
                            host.courier(),
                            node.enrolment());
            authority.runs("renewal", new RenewalRounds(renewer, host));
        }
        return authority;
    }

    @Override
    public NodeAuthority rehearse(Path folder, ClusterSettings place, Runnable granted)
            throws IOException {
        return CloudCdsTraining.open(folder, place, granted);
    }

    private static CloudAuthority.Parts parts(
            NodeSettings node, AuthoritySettings settings, NodeAuthority.Host host)
            throws IOException {
        var own = host.identity().grant();
        var cloud = new CloudGrants(host.believed());
        var names = cloud.names();
        names.add(own.name());
        return new CloudAuthority.Parts(
                host.identity().subject().cluster(),
                own.name(),
                names,
                settings.key(),
                settings.journal(),
                new CloudAuthority.Api(
                        own.fabricAddress(),
                        node.apiPort(),
                        TlsStores.in(node.enrolment()),
                        cloud::hold,
                        host.seen(),
                        host.inquiry(),
                        host.wishes()),
                settings.folders(),
                peers(node.all().getConfig("bootstrap"), cloud));
    }

    private static CloudPeers peers(Config settings, CloudGrants cloud) {
        var account = Path.of(settings.getString("service-account"));
        try {
            return new CloudPeers(
                    cloud::machines,
                    settings.getStringList("contact-points").stream()
                            .map(IpAddress::parse)
                            .toList(),
                    account,
                    Files.isDirectory(account) ? settings.getString("pod-selector") : "");
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(
                    "selvedge.node.bootstrap.contact-points must be a list of" + " fabric addresses: " + wrong.getMessage(),
                    wrong);
        }
    }

    /**
     * Checks that the fabric trusts the authority key in the given file. Records signed with any other key would appear to be published, but every node would ignore them.
     */
    private static void requireObeyed(Path file, View believed) throws IOException {
        if (Files.exists(file)) {
            var key = RecordKeyFile.read(file).key();
            if (!believed.isAuthority(key) || believed.isRevoked(key)) {
                throw new IOException(
                        ("%s contains the key %.8s, which the nodes do not trust as" + " an authority key (or not yet): replace it with the key of" + " the cloud node that publishes the records")
                                .formatted(file, key));
            }
        }
    }
}
