// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.OfflineNodeGrantIssuer;
import io.selvedge.enrollment.RootKeyDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The files of the demo's cloud node for tests: its configuration, the manifests, and an authority
 * directory in which all nodes are enrolled.
 */
public record DemoCloudNode(Path directory) {
  private static final Path DEMO = Path.of("../../examples/demo");
  private static final List<String> FILES =
      List.of("fabric.yaml", "nodes.yaml", "communities.yaml");

  public static DemoCloudNode create(Path directory) throws IOException {
    var demo = new DemoCloudNode(directory);
    Files.createDirectories(demo.manifests());
    demo.reset();
    var random = new SecureRandom();
    var root = RootKeyDirectory.create(directory.resolve("root"), random);
    var authority =
        AuthorityDirectory.create(directory.resolve("authority"), root.signer(), "beijing", random);
    var journal = JournalSettings.parse("h2", "", authority.path());
    var nodes = new TreeMap<String, Path>();
    for (var node : List.of("cloud1", "edge1", "edge2", "edge3", "edge4")) {
      nodes.put(node, directory.resolve("enrolled").resolve(node));
    }
    new NodeEnrollmentAdmin(
            authority, demo.manifests(), new OfflineNodeGrantIssuer(journal, new TreeSet<>()))
        .enroll(nodes);
    Files.writeString(
        demo.config(),
        """
        selvedge.node {
          name = cloud1
          data-dir = "%1$s"
          enrollment = "%1$s/enrolled/cloud1"
          intent {
            folder = "%1$s/manifests"
            registrations = "%1$s/authority/registrations"
            state = "%1$s/authority"
          }
        }
        """
            .formatted(directory));
    return demo;
  }

  /** Restores the demo's manifests and deletes all other manifests. */
  public void reset() throws IOException {
    try (var files = Files.list(manifests())) {
      for (var file : files.toList()) {
        Files.delete(file);
      }
    }
    for (var name : FILES) {
      Files.copy(
          DEMO.resolve(name), manifests().resolve(name), StandardCopyOption.REPLACE_EXISTING);
    }
  }

  public Path manifests() {
    return directory.resolve("manifests");
  }

  public Path config() {
    return directory.resolve("node.conf");
  }

  public Path socket() {
    return directory.resolve("node.sock");
  }

  /** Returns the original text of one of the demo's manifest files. */
  public static String text(String file) throws IOException {
    return Files.readString(DEMO.resolve(file));
  }
}
