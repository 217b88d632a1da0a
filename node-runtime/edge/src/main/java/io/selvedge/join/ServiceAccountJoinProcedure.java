// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.NodeIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;

/**
 * Enrolls this host as the Node that a Kubernetes service account token is bound to (KEP-4193).
 *
 * <p>If the host is already enrolled as that Node, no request is sent, so the join can run before
 * every start of the agent. An interrupted join can be repeated.
 *
 * @param directory the enrollment directory; it is replaced if it belongs to a Node that has since
 *     been deleted
 */
public record ServiceAccountJoinProcedure(JoinServerInfo endpoint, Path tokenFile, Path directory) {
  /** The name of the file that stores the UID of the Node for which the keys were generated. */
  private static final String UID_FILE = "node-uid";

  /** Joins the fabric if necessary, and returns the node's grant. */
  public NodeGrant join() throws IOException {
    return join(/* always= */ false);
  }

  /**
   * Joins even if the host is enrolled, in which case it keeps its keys. With the token of the
   * authority's pod, the enrollment directory then contains {@link NodeIdentity#AUTHORITY_KEY}.
   */
  public NodeGrant rejoin() throws IOException {
    return join(/* always= */ true);
  }

  private NodeGrant join(boolean always) throws IOException {
    activateNext();
    var token = BoundedFileReader.text(tokenFile, JoinRequest.SIZE_MAX).strip();
    var uid = claim(token, "uid");
    var name = claim(token, "name");
    boolean needsKeys = Files.notExists(directory) || isForDeletedNode(name, uid);
    if (needsKeys || always) {
      var secret = Bytes.utf8(token);
      var joining =
          new NodeInvitationJoiner(
              endpoint.invitationFor(name, Instant.MAX, secret), sibling("next"));
      var node = joining.prepare(UID_FILE, uid);
      joining.join(JoinClient.BY_TOKEN, needsKeys ? node : node.withKeysOf(directory));
      activateNext();
    }
    return NodeIdentity.load(directory).grant();
  }

  /**
   * Returns whether this host was enrolled for a Kubernetes Node that has since been deleted and
   * recreated with the same name, by comparing Node UIDs. If the enrollment has no stored UID, the
   * given UID is stored and the result is false.
   */
  private boolean isForDeletedNode(String name, String uid) throws IOException {
    var enrolledName = NodeIdentity.load(directory).grant().name();
    if (!enrolledName.equals(name)) {
      throw new JoinRejectedException(
          ("this host is enrolled as node %s, but the token is bound to"
                  + " node %s: to enroll with this token, remove %s")
              .formatted(enrolledName, name, directory));
    }
    var file = directory.resolve(UID_FILE);
    if (Files.notExists(file)) {
      AtomicFile.writeSecret(file, uid);
    }
    return !SecretFile.text(file).equals(uid);
  }

  /**
   * Replaces the enrollment directory with the newly created one, if there is one. The previous
   * directory stays in use until the new one is complete.
   */
  private void activateNext() throws IOException {
    var previous = sibling("previous");
    if (Files.exists(sibling("next"))) {
      if (Files.exists(directory)) {
        Files.move(directory, previous);
      }
      Files.move(sibling("next"), directory);
    }
    if (Files.exists(previous)) {
      try (var files = Files.list(previous)) {
        for (var file : files.toList()) {
          Files.delete(file);
        }
      }
      AtomicFile.delete(previous);
    }
  }

  private Path sibling(String suffix) {
    return directory.resolveSibling("." + directory.getFileName() + "." + suffix);
  }

  /**
   * Reads the name or UID of the Kubernetes Node from the JWT claims of a service account token.
   * The token is not verified here; the authority verifies it with the Kubernetes API.
   */
  private String claim(String token, String name) throws IOException {
    var parts = token.split("\\.", -1);
    if (parts.length == 3
        && JSON.std.anyFrom(Base64.getUrlDecoder().decode(parts[1])) instanceof Map<?, ?> claims
        && claims.get("kubernetes.io") instanceof Map<?, ?> bound
        && bound.get("node") instanceof Map<?, ?> node
        && node.get(name) instanceof String value) {
      return value;
    }
    throw new JoinRejectedException(
        ("%s does not contain a token that is bound to a Node: use a"
                + " projected service account token of a pod")
            .formatted(tokenFile));
  }
}
