// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.NameValueLines;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.TextFormatting;
import io.selvedge.replication.record.MemberClusterTrustBundleReader;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.MalformedRecordException;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The request with which a cluster joins a cluster set. The request is idempotent.
 *
 * @param ranges the name and the CIDRs of the joining cluster
 * @param limits the addresses that the joining cluster lets other clusters use
 * @param profile the cluster's signed profile, whose embedded trust bundle links its writer to
 *     {@code root}
 * @param proof the signature of the profile's writer over all other components and the host's
 *     identity. A profile is public, so it alone does not prove who sent the request.
 */
record ClusterSetJoinRequest(
    MemberClusterRanges ranges,
    AllowedRemoteClusterCidrs limits,
    Bytes secret,
    RecordPublicKey root,
    SignedRecord profile,
    Bytes proof) {

  /** The maximum size of a request in bytes, which allows for the largest profile. */
  static final int SIZE_MAX = 64 * 1024;

  private static final int MAX_CIDRS = 256;
  private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");

  ClusterSetJoinRequest {
    requireName(ranges.name());
    if (ranges.podCidrs().isEmpty()
        || ranges.podCidrs().size() + ranges.reservedCidrs().size() > MAX_CIDRS) {
      throw new IllegalArgumentException(
          "a cluster needs a pod CIDR, and can have at most %d CIDRs".formatted(MAX_CIDRS));
    }
    if (ranges.podCidrs().size() > ClusterSetAdmission.MAX_POD_CIDRS) {
      throw new IllegalArgumentException(
          "cluster %s has %d pod CIDRs, but the limit in a cluster set is %d: use fewer, larger cluster CIDRs"
              .formatted(
                  ranges.name(), ranges.podCidrs().size(), ClusterSetAdmission.MAX_POD_CIDRS));
    }
  }

  /** Throws unless the text is a valid cluster name, which also makes it safe as a file name. */
  static void requireName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "invalid cluster name: use at most 63 lower-case letters, digits and hyphens, such as"
              + " shanghai");
    }
  }

  static ClusterSetJoinRequest sign(
      ClusterSetToken token,
      MemberClusterRanges ranges,
      AllowedRemoteClusterCidrs limits,
      RecordPublicKey root,
      SignedRecord profile,
      Signer authority) {
    var secret = token.invitation().secret();
    var unsigned =
        new ClusterSetJoinRequest(ranges, limits, secret, root, profile, Bytes.of(new byte[0]));
    var proof = authority.sign(unsigned.signingInput(token.host(), token.invitation().root()));
    return new ClusterSetJoinRequest(ranges, limits, secret, root, profile, proof);
  }

  /** Parses the format of {@link #text}, or throws {@link IllegalArgumentException}. */
  static ClusterSetJoinRequest parse(String text) {
    var fields = NameValueLines.parse(text);
    try {
      return new ClusterSetJoinRequest(
          new MemberClusterRanges(
              fields.text("cluster"), cidrs(fields.text("pods")), cidrs(fields.text("reserved"))),
          new AllowedRemoteClusterCidrs(
              fields.text("cluster"), cidrs(fields.text("allowed")), cidrs(fields.text("local"))),
          fields.bytes("secret"),
          fields.recordKey("root"),
          SignedRecord.parse(fields.bytes("profile")),
          fields.bytes("proof"));
    } catch (MalformedRecordException malformed) {
      throw new IllegalArgumentException(
          "the profile is malformed: " + malformed.getMessage(), malformed);
    }
  }

  String cluster() {
    return ranges.name();
  }

  String text() {
    return signedFields().with("proof", proof).text();
  }

  /**
   * Returns the profile after checking that an authority under {@link #root} signed both the
   * profile and this request, for this host.
   */
  MemberClusterProfile verify(String host, RecordPublicKey hostRoot) throws JoinRejectedException {
    var verifier = new RecordVerifier();
    var header = profile.header();
    if (verifier.verify(header.writer(), signingInput(host, hostRoot), proof)
        && verifier.test(profile)
        && header.subject().equals(MemberClusterProfile.subject(cluster()))
        && profile.scope().equals(new ReplicationScope.OfMemberCluster(cluster()))
        && profile.decodePayload() instanceof MemberClusterProfile content
        && !content.left()
        && PublishedAuthorityRecords.view(MemberClusterTrustBundleReader.of(content), root)
            .trust()
            .isActiveAuthority(header.writer())) {
      return content;
    }
    throw new JoinRejectedException(
        ("the request was not signed for this token by a trusted authority of cluster %s; copy the"
                + " token again, and use it on the cloud node that reads that cluster's manifests")
            .formatted(cluster()));
  }

  private Bytes signingInput(String host, RecordPublicKey hostRoot) {
    var fields = signedFields().with("host", host).with("host-root", hostRoot.bytes());
    return Bytes.utf8("selvedge cluster join 1\0" + fields.text());
  }

  private NameValueLines signedFields() {
    return NameValueLines.empty()
        .with("cluster", cluster())
        .with("pods", TextFormatting.join(",", ranges.podCidrs()))
        .with("reserved", TextFormatting.join(",", ranges.reservedCidrs()))
        .with("allowed", TextFormatting.join(",", limits.allowed()))
        .with("local", TextFormatting.join(",", limits.local()))
        .with("secret", secret)
        .with("root", root.bytes())
        .with("profile", profile.bytes());
  }

  private static SortedSet<Cidr> cidrs(String text) {
    return Stream.of(text.split(",", -1))
        .map(Cidr::parse)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Override
  public String toString() {
    return "ClusterSetJoinRequest[%s, %s]".formatted(cluster(), root);
  }
}
