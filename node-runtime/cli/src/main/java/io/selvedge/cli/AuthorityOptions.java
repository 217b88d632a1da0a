// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.authority.recovery.AuthorityStorage;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Command-line options that select the authority that a command operates on. */
final class AuthorityOptions {
  @Mixin private ManifestSourceOptions node = new ManifestSourceOptions();

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "File with the authority's private key (default: the authority.key setting).")
  private @Nullable Path key;

  /** Loads the identity of the cloud node that runs the authority. */
  NodeIdentity identity() throws IOException {
    return NodeIdentity.load(NodeSettings.load(node.config()).enrollment());
  }

  AuthorityStorage location() throws IOException {
    var settings = NodeSettings.load(node.config());
    var authority = AuthoritySettings.of(settings);
    var identity = NodeIdentity.load(settings.enrollment());
    return new AuthorityStorage(
        settings.name(),
        identity.subject().cluster(),
        identity.root(),
        identity.records(),
        settings.enrollment().resolve("records"),
        authority.journal(),
        Objects.requireNonNullElse(key, authority.key()),
        settings.dataDir(),
        authority.directories());
  }
}
