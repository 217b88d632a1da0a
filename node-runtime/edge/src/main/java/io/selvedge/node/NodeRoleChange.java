// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.disk.AtomicFile;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows a change of the node's role. The agent chooses its components when it starts, so it
 * stores the new roles in the enrollment directory and restarts. Tunnels are not affected.
 */
final class NodeRoleChange {
  private final Path enrollment;
  private final NodeGrant started;
  private final @Nullable Path previousAuthority;

  /**
   * Creates the tracker for an agent that has started with the roles of the given grant.
   *
   * @param previousAuthority the directory of an authority that this host is no longer meant to run
   */
  NodeRoleChange(Path enrollment, NodeGrant started, @Nullable Path previousAuthority) {
    this.enrollment = enrollment;
    this.started = started;
    this.previousAuthority = previousAuthority;
  }

  /**
   * Returns whether the agent must restart in the role of its current grant. Otherwise deletes the
   * files of the previous authority, as soon as that cannot lose the fabric's only copy.
   *
   * @param isJournaled whether an authority has acknowledged a report of this process, which it
   *     does only if it has a trusted key and can write to its database
   */
  boolean needsRestart(NodeGrant current, boolean isJournaled) throws IOException {
    if (!componentsOf(current).equals(componentsOf(started))) {
      NodeIdentity.storeRoles(enrollment, current.roles());
      return true;
    }
    if (previousAuthority != null
        && isJournaled
        && !current.hasAuthority()
        && Files.exists(previousAuthority)) {
      AtomicFile.delete(enrollment.resolve(NodeIdentity.AUTHORITY_KEY));
      HostInstaller.delete(previousAuthority);
    }
    return false;
  }

  private static List<NodeRole> componentsOf(NodeGrant grant) {
    return Stream.of(NodeRole.CLOUD, NodeRole.CONNECTOR, NodeRole.EDGE)
        .filter(role -> grant.roles().contains(role))
        .toList();
  }
}
