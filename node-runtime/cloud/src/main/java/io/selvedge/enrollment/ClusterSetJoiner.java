// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.clusterset.ClusterSetRecordPresenceCheck;
import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.clusterset.JoinedMemberCluster;
import io.selvedge.authority.clusterset.LocalClusterProfileBuilder;
import io.selvedge.disk.AtomicFile;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinClient;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.NameValueLines;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Joins this cluster to the cluster set of a host, and leaves it. An interrupted join can be
 * repeated with the same token. A completed join is remembered, so that its token is never sent
 * again.
 */
public record ClusterSetJoiner(NodeEnrollmentAdmin enrollment, InstantSource clock) {
  /** The file with the hashes of the secrets of all tokens with which this cluster has joined. */
  private static final String USED_FILE = "used-cluster-tokens";

  private static final String FAILURE_FILE = "cluster-join-failure";
  private static final int FAILURE_LENGTH_MAX = 1_000;

  /**
   * Joins the host that issued the token. A member can use a new token of its own host, because the
   * host may have removed the member while they had no contact.
   *
   * @throws JoinRejectedException if this cluster may not join with the token
   * @throws ConnectException if the host is unreachable
   */
  public void join(ClusterSetToken token) throws IOException {
    var authority = enrollment.authority();
    requireUsable(token);
    var intent = enrollment.effectiveIntent();
    var stored = authority.clusterSetState();
    var own =
        PublishedAuthorityRecords.await(
            enrollment,
            view ->
                view.settings() != null
                    && !ClusterSetRecordPresenceCheck.isLeaveUnpublished(
                        token.cluster(), stored, view),
            "this cluster's authority has %s yet; start its cloud node, then try again"
                .formatted(
                    stored.host() == null || stored.isMember()
                        ? "published no settings"
                        : "not published the end of the previous membership"));
    var signer = authority.signer();
    var profile =
        LocalClusterProfileBuilder.signForJoin(
            signer, token.cluster(), own.view(), own.records(), intent.clusterSet());
    if (LocalClusterProfileBuilder.build(
            own.view(), List.of(), intent.clusterSet(), Set.of(), false)
        .connectors()
        .isEmpty()) {
      throw new IOException(
          "this cluster has no enrolled connector; run 'selvedge get enrollments' to see why, then"
              + " try again");
    }
    var request =
        ClusterSetJoinRequest.sign(
                token, own.ranges(intent), own.limits(intent), authority.root(), profile, signer)
            .text();
    var admitted = verify(send(token, request), token, own, intent.clusterSet());
    try (var _ = authority.lock()) {
      requireUsable(token);
      authority
          .clusterSet()
          .update(state ->
              own.update(token.cluster(), state)
                  .join(token.host(), token.invitation().root(), admitted.records())
                  .retainingAliases(assignedTranslation(own.view()))
                  .retainingAliases(admitted.translation()));
      AtomicFile.write(
          file(USED_FILE), ClusterSetTokenManager.text(file(USED_FILE)) + hash(token) + "\n");
      recordFailure("");
    }
    try {
      token.post(JoinClient.CLUSTER_JOINED, request);
    } catch (IOException lost) {
      // Both clusters have stored the membership, and no other cluster can use the token.
    }
  }

  /** Ends the membership without contacting the host. Returns false if there is none. */
  public boolean leave() throws IOException {
    var authority = enrollment.authority();
    try (var _ = authority.lock()) {
      var host = authority.clusterSetState().host();
      if (host == null || host.left()) {
        return false;
      }
      authority.clusterSet().update(state -> state.with(host.asLeft()));
      recordFailure("");
      return true;
    }
  }

  /** Returns whether this cluster has completed a join with the token. */
  public boolean hasUsed(ClusterSetToken token) throws IOException {
    return ClusterSetTokenManager.text(file(USED_FILE)).contains(hash(token));
  }

  /** Returns why the last automatic join failed, or an empty string. */
  public String failure() throws IOException {
    return ClusterSetTokenManager.text(file(FAILURE_FILE));
  }

  /**
   * Stores why an automatic join failed.
   *
   * @param reason the message, or an empty string to clear it
   */
  public void recordFailure(String reason) throws IOException {
    var text = TextFormatting.truncate(reason, FAILURE_LENGTH_MAX);
    if (!text.equals(failure())) {
      AtomicFile.write(file(FAILURE_FILE), text);
    }
  }

  private void requireUsable(ClusterSetToken token) throws IOException {
    var self = enrollment.authority().fabric();
    if (!token.cluster().equals(self)) {
      throw new JoinRejectedException(
          "the token is for cluster %s, but this cluster is named %s; %s"
              .formatted(
                  token.cluster(),
                  self,
                  self.equals(token.host())
                      ? "use the token on the invited cluster"
                      : "run 'selvedge cluster invite %s' on host %s"
                          .formatted(self, token.host())));
    }
    var state = enrollment.authority().clusterSetState();
    if (!state.activeMembers().isEmpty()) {
      throw new JoinRejectedException(
          "this cluster is the host of %s, and a host cannot join another cluster set; first run 'selvedge cluster remove' for each member"
              .formatted(
                  TextFormatting.join(", ", state.activeMembers(), JoinedMemberCluster::name)));
    }
    var host = state.isMember() ? state.host() : null;
    if (host != null
        && !(host.name().equals(token.host()) && host.root().equals(token.invitation().root()))) {
      throw new JoinRejectedException(
          "this cluster is already a member of host %s with root key %.8s; first run 'selvedge cluster leave'"
              .formatted(host.name(), host.root()));
    }
    if (hasUsed(token)) {
      throw new JoinRejectedException(
          "this cluster has already used the token to become a member of %s; to join again, run 'selvedge cluster invite %s' on the host"
              .formatted(token.host(), self));
    }
  }

  /** The host's clock decides about expiry, but a host may close its port when a token expires. */
  private String send(ClusterSetToken token, String request) throws IOException {
    try {
      return token.post(JoinClient.CLUSTER_JOIN, request);
    } catch (ConnectException unreachable) {
      var until = token.invitation().expiresAt();
      if (clock.instant().isBefore(until)) {
        throw unreachable;
      }
      var expired =
          new JoinRejectedException(
              "the token expired at %s; run 'selvedge cluster invite %s' on the host"
                  .formatted(until, token.cluster()));
      expired.addSuppressed(unreachable);
      throw expired;
    }
  }

  /** Returns the translation in this cluster's admission, even if the host has removed it. */
  private static ClusterCidrTranslation assignedTranslation(TrustedFabricView view) {
    var admission = view.clusterSetRules().ownAdmission();
    return admission == null ? ClusterCidrTranslation.NONE : admission.translation();
  }

  /** The records of a join response, and the translation that they assign to this cluster. */
  private record AdmissionRecords(List<SignedRecord> records, ClusterCidrTranslation translation) {}

  /** Returns the content of a response, after checking that this cluster's nodes would trust it. */
  private AdmissionRecords verify(
      String response,
      ClusterSetToken token,
      PublishedAuthorityRecords own,
      ClusterSetIntent intent)
      throws IOException {
    var authority = enrollment.authority();
    var invalid =
        "host %s sent a response that does not admit this cluster under the root key in the"
            + " token%s; check that both clusters run the same Selvedge version";
    List<SignedRecord> records;
    try {
      records =
          RecordBundleFile.records(
              "the join response", NameValueLines.parse(response).bytes("records"));
    } catch (IllegalArgumentException | IOException malformed) {
      throw new IOException(invalid.formatted(token.host(), " (it is malformed)"), malformed);
    }
    var verifier = new RecordVerifier();
    if (!records.stream()
        .allMatch(record ->
            JoinedHostCluster.isForMembers(record, token.host()) && verifier.test(record))) {
      throw new IOException(invalid.formatted(token.host(), " (it contains an invalid record)"));
    }
    var all = new ArrayList<>(records);
    own.records().stream()
        .filter(record ->
            record.scope() instanceof ReplicationScope.Fabric
                && !record.type().equals(RecordType.CLUSTER_MEMBERSHIP))
        .forEach(all::add);
    // This membership record exists only for the check. It is never stored or sent.
    all.add(
        authority
            .signer()
            .sign(
                new RecordSubjectId(token.cluster(), "membership"),
                new ReplicationScope.Fabric(),
                new RecordVersion(own.view().epoch(), 1),
                new ClusterSetMembership(
                    token.host(),
                    token.invitation().root(),
                    true,
                    new TreeSet<>(),
                    intent.remoteCidrs(),
                    intent.nodeCidrs(),
                    0)));
    var clusterSet = PublishedAuthorityRecords.view(all, authority.root()).clusterSet();
    if (!ClusterSetJoinRegistrar.admits(clusterSet, token.cluster(), authority.root())) {
      throw new IOException(
          invalid.formatted(
              token.host(), clusterSet.problems().isEmpty() ? "" : " " + clusterSet.problems()));
    }
    return new AdmissionRecords(records, clusterSet.translation());
  }

  private static String hash(ClusterSetToken token) {
    return Sha256.of(token.invitation().secret()).hex();
  }

  private Path file(String name) {
    return enrollment.authority().path().resolve(name);
  }
}
