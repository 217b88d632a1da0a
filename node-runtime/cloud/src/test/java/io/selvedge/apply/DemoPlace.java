// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.OfflineAuthority;
import io.selvedge.enrollment.RootFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The files of the demo's cloud node for tests: its configuration, the manifests, and an authority directory in which all nodes are enrolled.
 */
public record DemoPlace(Path folder) {
    private static final Path DEMO = Path.of("../../examples/demo");
    private static final List<String> FILES =
            List.of("fabric.yaml", "nodes.yaml", "communities.yaml");

    public static DemoPlace make(Path folder) throws IOException {
        var place = new DemoPlace(folder);
        Files.createDirectories(place.manifests());
        place.reset();
        var random = new SecureRandom();
        var root = RootFolder.make(folder.resolve("root"), random);
        var authority =
                AuthorityFolder.make(folder.resolve("authority"), root.signer(), "beijing", random);
        var journal = JournalSettings.parse("h2", "", authority.folder());
        var nodes = new TreeMap<String, Path>();
        for (var node : List.of("cloud1", "edge1", "edge2", "edge3", "edge4")) {
            nodes.put(node, folder.resolve("enrolled").resolve(node));
        }
        new NodeEnrolment(
                        authority,
                        place.manifests(),
                        new OfflineAuthority(journal, new TreeSet<>()))
                .enrol(nodes);
        Files.writeString(
                place.config(),
                """
                selvedge.node {
                  name = cloud1
                  data-dir = "%1$s"
                  enrolment = "%1$s/enrolled/cloud1"
                  intent {
                    folder = "%1$s/manifests"
                    registrations = "%1$s/authority/registrations"
                    state = "%1$s/authority"
                  }
                }
                """
                        .formatted(folder));
        return place;
    }

    /**
     * Restores the demo's manifests and deletes all other manifests.
     */
    public void reset() throws IOException {
        try (var files = Files.list(manifests())) {
            for (var file : files.toList()) {
                Files.delete(file);
            }
        }
        for (var name : FILES) {
            Files.copy(
                    DEMO.resolve(name),
                    manifests().resolve(name),
                    StandardCopyOption.REPLACE_EXISTING);
        }
    }

    public Path manifests() {
        return folder.resolve("manifests");
    }

    public Path config() {
        return folder.resolve("node.conf");
    }

    public Path socket() {
        return folder.resolve("node.sock");
    }

    /**
     * Returns the original text of one of the demo's manifest files.
     */
    public static String text(String file) throws IOException {
        return Files.readString(DEMO.resolve(file));
    }
}
