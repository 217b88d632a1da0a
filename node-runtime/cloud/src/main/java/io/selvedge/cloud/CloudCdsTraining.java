// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.CloudAuthority;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.RegisteredNode;
import io.selvedge.authority.files.RegistrationStore;
import io.selvedge.disk.AtomicFile;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.model.RecordType;
import io.selvedge.node.NodeAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Starts a throwaway authority for a single-node fabric, so that the build can record the classes
 * that cloud nodes load in a class data sharing (CDS) archive.
 */
public final class CloudCdsTraining {
    private static final String NAME = "train";
    private static final String MANIFESTS =
            """
            apiVersion: selvedge.io/v1alpha1
            kind: Fabric
            metadata: { name: train }
            spec:
              clusterCIDRs: [10.244.0.0/16]
              serviceCIDRs: [10.96.0.0/16]
              connectors: [{ node: train, publicAddresses: [192.0.2.1] }]
            ---
            apiVersion: v1
            kind: Node
            metadata: { name: train, labels: { node-role.kubernetes.io/connector: "" } }
            spec: { podCIDRs: [10.244.0.0/24] }
            """;

    private CloudCdsTraining() {}

    /**
     * Creates the authority's files in an empty directory and starts the authority. Runs the
     * callback when the authority has published the node's grant.
     */
    public static NodeAuthority open(
            Path directory, ClusterSettings clusterSettings, Runnable onGranted)
            throws IOException {
        var directories = createFiles(directory);
        var api =
                new CloudAuthority.Api(
                        clusterSettings.fabricAddress(),
                        0,
                        clusterSettings.stores(),
                        _ -> false,
                        Map::of,
                        _ -> "{\"status\":503}",
                        (_, _) -> {});
        return CloudAuthority.open(
                new CloudAuthority.Parameters(
                        NAME,
                        NAME,
                        directories.key(),
                        JournalSettings.parse("h2", "", directory),
                        api,
                        directories),
                _ -> CompletableFuture.completedFuture(List.of()),
                records -> {
                    if (records.stream()
                            .anyMatch(each -> each.slot().type().equals(RecordType.NODE_GRANT))) {
                        onGranted.run();
                    }
                });
    }

    private static AuthorityDirectories createFiles(Path directory) throws IOException {
        var random = new SecureRandom();
        var directories =
                new AuthorityDirectories(
                        Files.createDirectories(directory.resolve("intent")),
                        Files.createDirectories(directory.resolve("registrations")),
                        directory);
        Files.writeString(directories.intent().resolve("all.yaml"), MANIFESTS);
        AtomicFile.writeSecret(directories.key(), RecordKeyPair.generate(random).toPem());
        var keys =
                new NodeKeys(
                        RecordKeyPair.generate(random).recordKey(),
                        IkeKeys.generate(random).ikeKey());
        new RegistrationStore(directories.registrations())
                .put(NAME, new RegisteredNode(keys, new TreeSet<>()));
        return directories;
    }
}
