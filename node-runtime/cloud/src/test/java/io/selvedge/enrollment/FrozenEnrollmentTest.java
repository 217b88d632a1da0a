// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.authority.files.ClusterSetStore;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.frozen.FrozenFiles;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinRequest;
import io.selvedge.join.JoinResponse;
import io.selvedge.join.NodeInvitation;
import io.selvedge.node.renewal.RenewalParsers;
import io.selvedge.pki.CertificateRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the enrollment messages and the authority's files that version 0.1.0 wrote. */
class FrozenEnrollmentTest {
  @TempDir private Path samples;

  @BeforeEach
  void copySamples() throws IOException {
    FrozenFiles.copySamples(samples);
  }

  @Test
  void readsJoinOfNode() throws IOException {
    var request = JoinRequest.parse(text("join-request"));

    assertThat(NodeInvitation.parse(text("invitation")).node()).isEqualTo("edge9");
    assertThat(request.node()).isEqualTo("edge9");
    assertThat(CertificateRequest.read(request.certificateRequest())).isNotNull();
    assertThat(JoinResponse.parse(text("join-response")).records()).isNotEmpty();
  }

  @Test
  void verifiesCertificateRenewal() throws IOException {
    var joined = JoinResponse.parse(text("join-response"));

    assertThat(RenewalParsers.read(text("renewal"), joined.authority()).certificate())
        .isEqualTo(joined.certificate());
  }

  @Test
  void verifiesJoinOfCluster() throws IOException {
    var token = ClusterSetToken.parse(text("cluster-token"));
    var request = ClusterSetJoinRequest.parse(text("cluster-join-request"));

    assertThat(request.secret()).isEqualTo(token.invitation().secret());
    assertThat(request.verify(token.host(), token.invitation().root()).connectors()).hasSize(1);
  }

  @Test
  void readsClusterSetOfHostAndMember() throws IOException {
    var host = new ClusterSetStore(samples.resolve("host-clusters")).read();
    var member = new ClusterSetStore(samples.resolve("member-clusters")).read();

    assertThat(host.problems()).isEmpty();
    assertThat(host.state().members()).containsOnlyKeys("shanghai", "suzhou");
    assertThat(member.problems()).isEmpty();
    assertThat(member.state().host()).isNotNull();
    assertThat(member.state().retainedCidrs()).hasToString("[10.193.0.0/16]");
  }

  @Test
  void readsRegistrationsAndInvitations() throws IOException {
    var registration = new NodeKeyRegistrationStore(samples.resolve("registrations")).of("edge9");
    var invitation = new InvitationStore(samples.resolve("invitations")).of("edge9").orElseThrow();

    var keys = Objects.requireNonNull(registration.keys());
    assertThat(registration.revoked()).hasSize(1);
    assertThat(invitation.hasJoined()).isTrue();
    assertThat(invitation.usedBy()).isEqualTo(keys.recordKey());
  }

  private String text(String name) throws IOException {
    return Files.readString(samples.resolve(name));
  }
}
