// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinResponse;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Issues and cancels the tokens with which other clusters join this cluster, and removes members.
 *
 * <p>The tokens are stored apart from node invitations, so neither kind is accepted as the other.
 * The secret of an unused token is stored next to the authority's key, so that the same token can
 * be shown again.
 */
public record ClusterSetTokenManager(AuthorityDirectory authority) {
  /** The default validity of a token, which is the same as in FabEdge. */
  public static final Duration DEFAULT_VALIDITY = Duration.ofHours(12);

  private static final Duration MAX_VALIDITY = Duration.ofDays(30);
  private static final int SECRET_BYTES = 32;
  private static final String SECRET = ".secret";
  private static final String REJECTION = ".rejected";

  InvitationStore store() {
    return new InvitationStore(authority.path().resolve("cluster-invitations"));
  }

  /** Returns whether the join port must be open, for a first or a repeated request. */
  public boolean isAnyPending(Instant now) throws IOException {
    return now.isBefore(store().pendingUntil());
  }

  /**
   * Checks that this cluster can invite a cluster with the given name.
   *
   * @throws IllegalArgumentException if the name or the validity is invalid
   * @throws JoinRejectedException if this cluster is a member of another host
   */
  public void requireInvitable(String cluster, @Nullable Duration validity) throws IOException {
    ClusterSetJoinRequest.requireName(cluster);
    if (cluster.equals(authority.fabric())) {
      throw new IllegalArgumentException(
          "%s is the name of this cluster; specify the name of the cluster that should join"
              .formatted(cluster));
    }
    if (validity != null && (!validity.isPositive() || validity.compareTo(MAX_VALIDITY) > 0)) {
      throw new IllegalArgumentException(
          "the validity of a cluster token must be positive and at most %d days"
              .formatted(MAX_VALIDITY.toDays()));
    }
    requireNotMember(authority.clusterSetState());
  }

  static void requireNotMember(ClusterSetState state) throws JoinRejectedException {
    var host = state.host();
    if (host != null && !host.left()) {
      throw new JoinRejectedException(
          ("the inviting cluster is a member of host %s, and only a host admits clusters;"
                  + " run 'selvedge cluster invite' on %s")
              .formatted(host.name(), host.name()));
    }
  }

  /**
   * Returns a token for a cluster.
   *
   * @param validity the validity of a new token, which replaces the previous token. If null, an
   *     unused token is returned again until it expires.
   */
  public ClusterSetToken invite(
      String cluster, JoinServerInfo server, @Nullable Duration validity, Instant now)
      throws IOException {
    requireInvitable(cluster, validity);
    try (var _ = authority.lock()) {
      return issue(cluster, server, validity, now);
    }
  }

  /**
   * Returns a token like {@link #invite}, or null if the cluster is a member. The membership is
   * checked under the lock, so that a cluster that is just joining gets no second token.
   */
  public @Nullable ClusterSetToken inviteUnlessMember(
      String cluster, JoinServerInfo server, Instant now) throws IOException {
    try (var _ = authority.lock()) {
      var member = authority.clusterSetState().members().get(cluster);
      return member == null || member.removed() ? issue(cluster, server, null, now) : null;
    }
  }

  private ClusterSetToken issue(
      String cluster, JoinServerInfo server, @Nullable Duration validity, Instant now)
      throws IOException {
    var unused = validity == null ? unused(cluster, server, now) : null;
    if (unused != null) {
      return unused;
    }
    var random = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(random);
    var secret = Bytes.of(random);
    var until =
        now.plus(validity == null ? DEFAULT_VALIDITY : validity).truncatedTo(ChronoUnit.SECONDS);
    var token = new ClusterSetToken(server.invitationFor(cluster, until, secret));
    AtomicFile.delete(file(cluster, REJECTION));
    AtomicFile.writeSecret(file(cluster, SECRET), secret.hex());
    store().put(InvitationState.of(cluster, secret, until));
    return token;
  }

  /** Returns the token of a cluster, or null if it has no token that is unused and valid. */
  public @Nullable ClusterSetToken unused(String cluster, JoinServerInfo server, Instant now)
      throws IOException {
    var state = unused(cluster, now);
    if (state == null) {
      return null;
    }
    var secret = Bytes.ofHex(text(file(cluster, SECRET)));
    return state.matchesSecret(secret)
        ? new ClusterSetToken(server.invitationFor(cluster, state.until(), secret))
        : null;
  }

  @Nullable InvitationState unused(String cluster, Instant now) throws IOException {
    return store()
        .of(cluster)
        .filter(each -> each.isPending(now) && each.usedBy() == null)
        .orElse(null);
  }

  /** Makes the token of a cluster invalid. Returns whether the cluster had a token. */
  public boolean cancel(String cluster) throws IOException {
    try (var _ = authority.lock()) {
      return delete(cluster);
    }
  }

  /**
   * Ends the membership of a cluster and cancels its token, without contacting the cluster. Returns
   * false if the cluster was neither a member nor invited.
   */
  public boolean remove(String cluster) throws IOException {
    ClusterSetJoinRequest.requireName(cluster);
    try (var _ = authority.lock()) {
      boolean invited = delete(cluster);
      var member = authority.clusterSetState().members().get(cluster);
      if (member == null || member.removed()) {
        return invited;
      }
      authority
          .clusterSet()
          .update(state -> state.with(state.members().getOrDefault(cluster, member).asRemoved()));
      return true;
    }
  }

  private boolean delete(String cluster) throws IOException {
    if (Files.notExists(store().directory())) {
      return false;
    }
    boolean existed = store().of(cluster).isPresent();
    store().delete(cluster);
    discardSecretAndRejection(cluster);
    return existed;
  }

  /** Marks a token as used by a root key. The caller must have the authority's lock. */
  void markUsed(InvitationState token, RecordPublicKey root) throws IOException {
    store().put(new InvitationState(token.node(), token.secretHash(), token.until(), root, false));
    discardSecretAndRejection(token.node());
  }

  private void discardSecretAndRejection(String cluster) throws IOException {
    AtomicFile.delete(file(cluster, SECRET));
    AtomicFile.delete(file(cluster, REJECTION));
  }

  /** Returns why the last request with the cluster's token was rejected, or an empty string. */
  String rejection(String cluster) throws IOException {
    return text(file(cluster, REJECTION));
  }

  /** Stores the reason for a rejection, and returns whether it differs from the stored reason. */
  boolean recordRejection(String cluster, String reason) throws IOException {
    if (reason.equals(rejection(cluster))) {
      return false;
    }
    AtomicFile.write(file(cluster, REJECTION), reason);
    return true;
  }

  private Path file(String cluster, String suffix) {
    return store().directory().resolve(cluster + suffix);
  }

  /** Returns the content of a file, or an empty string if the file does not exist. */
  static String text(Path file) throws IOException {
    try {
      return BoundedFileReader.text(file, JoinResponse.SIZE_MAX);
    } catch (NoSuchFileException none) {
      return "";
    }
  }
}
