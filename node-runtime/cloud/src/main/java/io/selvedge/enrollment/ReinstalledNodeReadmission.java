// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lets nodes join again whose keys were deleted by an uninstall that the authority outlived.
 *
 * <p>When the authority sees a new installation, all enrolled nodes become <em>unconfirmed</em>. A
 * node is confirmed as soon as it responds through a tunnel. If an unconfirmed node's pod instead
 * reports that the host has no keys, the registered keys are revoked, so that {@link
 * InvitationIssuer#ensureInvited} invites the node. A forged pod status therefore cannot displace a
 * node that has connected since the installation or that is responding, and never readmits a
 * revoked node.
 */
public record ReinstalledNodeReadmission(AuthorityDirectory authority) {
  /** The file with the installation's ID, its start time and its unconfirmed nodes, in lines. */
  private static final String FILE = "installation";

  /** A node that replied within this time, which spans four probes, still has its keys. */
  private static final Duration RECENT_REPLY = Duration.ofMinutes(1);

  /**
   * Confirms the nodes that have responded, and revokes the keys that unconfirmed nodes have lost.
   *
   * @param installation identifies the current installation
   * @param lastSeen the time of the last reply from each node
   * @param running the nodes whose agent pod is running. Only these nodes are confirmed, because
   *     the tunnel of another node may reply until the uninstall reaches its host.
   * @param withoutKeys the nodes whose pods report that the host is not enrolled
   */
  public void update(
      String installation,
      Map<String, Instant> lastSeen,
      Set<String> running,
      Set<String> withoutKeys,
      Instant now)
      throws IOException {
    var file = authority.path().resolve(FILE);
    var text =
        Files.exists(file) ? BoundedFileReader.text(file, JoinTokenHistory.MAX_FILE_BYTES) : "";
    var lines = text.lines().toList();
    boolean isKnown = lines.size() >= 2 && lines.getFirst().equals(installation);
    var since = isKnown ? parse(lines.get(1), now) : now;
    var registrations = authority.registrationStore();
    var unconfirmed =
        new TreeSet<>(
            isKnown ? lines.subList(2, lines.size()) : registrations.read().byNode().keySet());
    unconfirmed.removeIf(
        node -> running.contains(node) && lastSeen.getOrDefault(node, Instant.MIN).isAfter(since));
    for (var node : withoutKeys) {
      boolean responds = lastSeen.getOrDefault(node, Instant.MIN).isAfter(now.minus(RECENT_REPLY));
      if (!responds && unconfirmed.remove(node)) {
        revokeLostKeys(registrations, node, now);
      }
    }
    var updated = String.join("\n", installation, since.toString(), String.join("\n", unconfirmed));
    if (!updated.strip().equals(text.strip())) {
      AtomicFile.write(file, updated);
    }
  }

  private void revokeLostKeys(NodeKeyRegistrationStore registrations, String node, Instant now)
      throws IOException {
    try (var _ = authority.lock()) {
      var registered = registrations.of(node);
      if (TokenReusePolicy.read(authority, node).admits(registered.revoked())) {
        var revoked = registered.withKeysRevoked();
        new TokenReusePolicy(now.truncatedTo(ChronoUnit.SECONDS), revoked.revoked())
            .write(authority, node);
        authority.invitations().delete(node);
        registrations.put(node, revoked);
      }
    }
  }

  private static Instant parse(String time, Instant fallback) {
    try {
      return Instant.parse(time);
    } catch (DateTimeParseException damaged) {
      return fallback;
    }
  }
}
