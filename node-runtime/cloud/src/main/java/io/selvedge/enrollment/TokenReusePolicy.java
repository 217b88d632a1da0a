// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.model.RecordPublicKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines which Kubernetes tokens may be used to join under one node name.
 *
 * <p>Revoking the key of a stolen host is not enough, because its kubelet can obtain a new token
 * and join again. All tokens are therefore rejected while the node has a revoked key that is not
 * listed as harmless. Rebuilding the authority directory loses this list, so nodes with revoked
 * keys then need approval again.
 *
 * @param notBefore the earliest accepted issue time of a token
 * @param harmless the revoked keys that a token join replaced or that an operator has acknowledged
 */
record TokenReusePolicy(Instant notBefore, Set<RecordPublicKey> harmless) {
  static final TokenReusePolicy DENY_ALL = new TokenReusePolicy(Instant.MAX, Set.of());

  TokenReusePolicy {
    harmless = Set.copyOf(harmless);
  }

  static TokenReusePolicy read(AuthorityDirectory authority, String node) throws IOException {
    var file = file(authority, node);
    if (Files.notExists(file)) {
      return new TokenReusePolicy(Instant.MIN, Set.of());
    }
    var lines = BoundedFileReader.text(file, JoinTokenHistory.MAX_FILE_BYTES).split("\n", -1);
    try {
      return new TokenReusePolicy(
          Instant.parse(lines[0]),
          Stream.of(lines).skip(1).map(RecordPublicKey::ofHex).collect(Collectors.toSet()));
    } catch (IllegalArgumentException | DateTimeParseException damaged) {
      return DENY_ALL;
    }
  }

  void write(AuthorityDirectory authority, String node) throws IOException {
    AtomicFile.write(
        file(authority, node),
        notBefore
            + harmless.stream()
                .map(key -> "\n" + key.hex())
                .sorted()
                .collect(Collectors.joining()));
  }

  /**
   * Returns whether a host may join under this node name without operator approval. This requires
   * that every revoked key of the node is listed as harmless.
   */
  boolean admits(Set<RecordPublicKey> revoked) {
    return !equals(DENY_ALL) && harmless.containsAll(revoked);
  }

  /**
   * Checks a token against this policy, and returns the policy that applies after the join.
   *
   * @param revoked the node's revoked keys before the join
   * @param revokedAfter the node's revoked keys after the join
   */
  TokenReusePolicy after(
      BoundServiceAccountToken token,
      Set<RecordPublicKey> revoked,
      Set<RecordPublicKey> revokedAfter)
      throws JoinRejectedException {
    if (!admits(revoked)) {
      throw new JoinRejectedException(
          ("%s was revoked, so its tokens are rejected; make sure that its kubelet credentials are"
                  + " not compromised, then run 'selvedge invite --tokens %1$s'")
              .formatted(token.node()));
    }
    if (token.issued().isBefore(notBefore)) {
      throw new JoinRejectedException(
          ("this token was issued at %s, but %s can join only with tokens"
                  + " issued at %s or later; use a newer token")
              .formatted(token.issued(), token.node(), notBefore));
    }
    return new TokenReusePolicy(token.issued(), revokedAfter);
  }

  /** Returns the directory that contains one policy file for each node name. */
  static Path directory(AuthorityDirectory authority) {
    return authority.path().resolve("token-leave");
  }

  private static Path file(AuthorityDirectory authority, String node) {
    return directory(authority).resolve(node);
  }
}
