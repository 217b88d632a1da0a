// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.RunningAuthority;
import io.selvedge.node.settings.NodeSettings;
import java.time.Duration;
import picocli.CommandLine.Mixin;

/**
 * Command-line options that select the local cloud node whose authority reads the manifests and node registrations.
 */
final class CloudNodeOptions {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @Mixin private ManifestsOptions manifests = new ManifestsOptions();

    NodeSettings settings() {
        return manifests.place().node();
    }

    RunningAuthority running() {
        return new RunningAuthority(settings().dataDir(), PATIENCE);
    }

    NodeEnrolment enrolment() {
        var folders = manifests.place().folders();
        return new NodeEnrolment(AuthorityFolder.of(folders), folders.intent(), running());
    }

    /**
     * Fails if the target is a lab and this process runs outside the network namespace of the lab's cloud node. New lab hosts can reach only listeners in that namespace.
     */
    void requireItsNetwork() {
        manifests.requireLabNetwork();
    }
}
