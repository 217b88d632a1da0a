// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cds.CdsTrainingCommand;
import io.selvedge.cds.ClassPreloader;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.driver.CommandRunner;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Role;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements the hidden build command that generates keys for the two temporary nodes of {@link
 * CdsTrainingCommand}. That command runs on an edge node's class path, which lacks the code to
 * generate the keys.
 *
 * <p>The build also records the classes that this command loads in the CLI's class data sharing
 * (CDS) archive. The command therefore runs common CLI commands too, so that their classes are
 * archived.
 */
@Command(
        name = "cds-keys",
        hidden = true,
        description =
                "Generate the keys for the temporary nodes that 'cds-train' starts. Used by"
                        + " the build.",
        footer = "  selvedge cds-keys --folder keys")
final class CdsKeysCommand implements Callable<Integer> {
    @Option(
            names = "--folder",
            required = true,
            paramLabel = "DIR",
            description = "Directory to write the keys to.")
    private Path directory = Path.of("");

    @Override
    public Integer call() throws IOException {
        var random = new SecureRandom();
        var now = Instant.now();
        var authority = CertificateAuthority.create("train", now, random);
        var nodes =
                Map.of(Role.CLOUD, CdsTrainingCommand.CLOUD, Role.EDGE, CdsTrainingCommand.EDGE);
        for (var node : nodes.entrySet()) {
            write(authority, node.getKey(), node.getValue(), now, random);
        }
        CliCdsTraining.run(directory);
        ClassPreloader.loadJarsOf(Selvedge.class, NodeMain.class, CommandRunner.class);
        Selvedge.extension().preloadClasses();
        return 0;
    }

    private void write(
            CertificateAuthority authority,
            Role role,
            IpAddress address,
            Instant now,
            SecureRandom random)
            throws IOException {
        var keys = IkeKeys.generate(random);
        var holder = new CertificateAuthority.Holder("train", role.toString(), address);
        var certificate = authority.issue(holder, keys.ikeKey(), now, random);
        var identity = new TlsIdentity(keys.privateKey(), certificate, authority.certificate());
        TlsStores.write(
                Files.createDirectories(directory.resolve(role.toString())), identity, random);
    }
}
