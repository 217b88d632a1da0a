// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/**
 * The history of the tokens that hosts used to join under one node name. It contains no secrets.
 * Each line of the file has the time, the Node UID, the token ID and the record key.
 */
record JoinTokenHistory(String node, List<TokenUse> uses) {
  /**
   * The maximum number of times per day that a node may join with a token. Joins are limited
   * because each one revokes the node's previous key, and all nodes store that revocation
   * permanently.
   */
  static final int MAX_JOINS_PER_DAY = 5;

  static final int MAX_FILE_BYTES = 4 * 1024 * 1024;

  JoinTokenHistory {
    uses = List.copyOf(uses);
  }

  record TokenUse(Instant at, String nodeUid, String token, RecordPublicKey key) {
    private static TokenUse parse(String line) {
      var words = line.split(" ", -1);
      if (words.length != 4) {
        throw new IllegalArgumentException(
            "expected four fields per line in the list of used join tokens");
      }
      return new TokenUse(
          Instant.parse(words[0]), words[1], words[2], RecordPublicKey.ofHex(words[3]));
    }

    private String line() {
      return "%s %s %s %s\n".formatted(at, nodeUid, token, key.hex());
    }
  }

  static JoinTokenHistory read(AuthorityDirectory authority, String node) throws IOException {
    var file = file(authority, node);
    try {
      var text = Files.exists(file) ? BoundedFileReader.text(file, MAX_FILE_BYTES) : "";
      return new JoinTokenHistory(node, text.lines().map(TokenUse::parse).toList());
    } catch (IllegalArgumentException | DateTimeParseException damaged) {
      throw new IOException(
          "%s is corrupt (%s); remove the file".formatted(file, damaged.getMessage()), damaged);
    }
  }

  void write(AuthorityDirectory authority) throws IOException {
    AtomicFile.write(file(authority, node), TextFormatting.join("", uses, TokenUse::line));
  }

  /**
   * Returns the history after a join request with this token. The same key may reuse the token, but
   * any other key is rejected.
   */
  JoinTokenHistory with(BoundServiceAccountToken token, RecordPublicKey key, Instant now)
      throws JoinRejectedException {
    for (var use : uses) {
      if (use.token().equals(token.id())) {
        if (use.key().equals(key)) {
          return this;
        }
        throw new JoinRejectedException(
            ("this token was already used at %s by a host with key %.8s. If that host is not yours,"
                    + " run 'selvedge revoke %s'. Otherwise delete the pod, so that its replacement"
                    + " gets a new token")
                .formatted(use.at(), use.key(), node));
      }
    }
    if (uses.stream().filter(use -> Duration.between(use.at(), now).toDays() == 0).count()
        >= MAX_JOINS_PER_DAY) {
      throw new JoinRejectedException(
          ("%s has reached the limit of %d token joins per day. Store its"
                  + " enrollment directory on the host, so that it survives pod"
                  + " restarts. To join before the limit resets, use an invitation")
              .formatted(node, MAX_JOINS_PER_DAY));
    }
    var all = new ArrayList<>(uses);
    all.add(new TokenUse(now.truncatedTo(ChronoUnit.SECONDS), token.nodeUid(), token.id(), key));
    return new JoinTokenHistory(node, all);
  }

  private static Path file(AuthorityDirectory authority, String node) {
    return authority.path().resolve("tokens").resolve(node);
  }
}
