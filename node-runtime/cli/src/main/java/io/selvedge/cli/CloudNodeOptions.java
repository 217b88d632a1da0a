// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.NodeEnrollment;
import io.selvedge.enrollment.OnlineGrantAwaiter;
import io.selvedge.node.settings.NodeSettings;
import java.time.Duration;
import picocli.CommandLine.Mixin;

/**
 * Command-line options that select the local cloud node whose authority reads the manifests and
 * node registrations.
 */
final class CloudNodeOptions {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Mixin private ManifestSourceOptions manifests = new ManifestSourceOptions();

    NodeSettings settings() {
        return manifests.location().node();
    }

    OnlineGrantAwaiter runningAuthority() {
        return runningAuthority(settings());
    }

    static OnlineGrantAwaiter runningAuthority(NodeSettings settings) {
        return new OnlineGrantAwaiter(settings.dataDir(), TIMEOUT);
    }

    NodeEnrollment enrollment() {
        return enrollment(manifests.location());
    }

    static NodeEnrollment enrollment(LocalAuthorityPaths location) {
        var directories = location.directories();
        return new NodeEnrollment(
                AuthorityDirectory.of(directories),
                directories.intent(),
                runningAuthority(location.node()));
    }

    /**
     * Fails if the command targets a lab (a local test fabric) but runs outside the network
     * namespace of the lab's cloud node. Joining lab hosts can connect only to a server in that
     * namespace.
     */
    void requireNodeNetwork() {
        manifests.requireLabNetwork();
    }
}
