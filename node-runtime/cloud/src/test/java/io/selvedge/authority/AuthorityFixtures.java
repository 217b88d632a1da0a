// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.authority.files.AuthorityDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Creates the directories of an authority for tests. */
final class AuthorityFixtures {
  private AuthorityFixtures() {}

  /**
   * Creates the directories with the demo's manifests, a registration for each node, and an
   * authority key.
   */
  static AuthorityDirectories demoDirectories(Path parent) throws IOException {
    var directories =
        new AuthorityDirectories(
            Files.createDirectory(parent.resolve("intent")),
            Files.createDirectory(parent.resolve("registrations")),
            Files.createDirectory(parent.resolve("state")));
    for (String name : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
      Files.copy(Path.of("../../examples/demo").resolve(name), directories.intent().resolve(name));
    }
    for (String node : List.of("cloud1", "edge1", "edge2", "edge3", "edge4")) {
      KeyFixtures.register(directories.registrations(), node);
    }
    KeyFixtures.writeNewKey(directories.key());
    return directories;
  }
}
