// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.RunningAuthority;
import io.selvedge.node.settings.NodeSettings;
import java.time.Duration;
import picocli.CommandLine.Mixin;

/** The cloud node of this machine, where the authority reads who may be a node. */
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

    /** New machines of a lab reach only who listens in its cloud node's network. */
    void requireItsNetwork() {
        manifests.requireLabNetwork();
    }
}
