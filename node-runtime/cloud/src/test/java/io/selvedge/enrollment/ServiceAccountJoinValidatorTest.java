// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinRequest;
import io.selvedge.model.Bytes;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.pki.RecordKeyPair;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceAccountJoinValidatorTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void rejectsTokenWithMatchingNodeNameButOtherUid() throws IOException {
    Files.writeString(directory.resolve("all.yaml"), SampleManifests.fabricOf(1));
    var intent = ((IntentLoadResult.Loaded) new ManifestDirectoryReader(directory).read()).intent();
    var admission =
        new ServiceAccountJoinValidator(
            uid -> new BoundServiceAccountToken("id", Instant.EPOCH, "node1", uid, false),
            _ -> "present",
            () -> intent);
    assertThat(admission.verify(request("present"), enrollment()).node()).isEqualTo("node1");
    assertThatThrownBy(() -> admission.verify(request("previous"), enrollment()))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("a recreated Node needs a new token");
  }

  @ParameterizedTest
  @CsvSource({
    "'', cloud-agent",
    "node-role.kubernetes.io/cloud-agent: \"\", cloud-agent",
    "node-role.kubernetes.io/connector: agent, connector",
    "'node-role.kubernetes.io/edge: \"\", node-role.kubernetes.io/selvedge-relay: \"\"', relay"
  })
  void admitsPrivilegedNodeOnlyAfterApproval(String labels, String role) throws IOException {
    var admission = validator(labels, "");

    assertThatThrownBy(() -> admission.verify(request("present"), enrollment()))
        .isNotInstanceOf(JoinRejectedException.class) // The pod tries again.
        .hasMessageContaining("'selvedge approve node1 --role %s'", role);

    enrollment().authority().registrationStore().approve("node1", PrivilegeLevel.CONNECTOR);
    assertThat(admission.verify(request("present"), enrollment()).node()).isEqualTo("node1");
    assertThat(approved()).as("the keys get no more than the current role").hasToString(role);
  }

  @Test
  void admitsConnectorThatTheFabricLists() throws IOException {
    var admission =
        validator(
            "node-role.kubernetes.io/connector: agent",
            ", { node: node1, publicAddresses: [203.0.113.2] }");

    assertThat(admission.verify(request("present"), enrollment()).node()).isEqualTo("node1");
    assertThat(approved()).isEqualTo(PrivilegeLevel.CONNECTOR);
  }

  private PrivilegeLevel approved() {
    return enrollment().authority().registrationStore().read().approvals().levelOf("node1");
  }

  private ServiceAccountJoinValidator validator(String labels, String moreConnectors)
      throws IOException {
    Files.createDirectories(enrollment().authority().registrations());
    Files.writeString(
        directory.resolve("all.yaml"),
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: beijing }
        spec:
          cloudCNI: flannel
          clusterCIDRs: [10.244.0.0/16]
          serviceCIDRs: [10.96.0.0/16]
          connectors: [{ node: cloud1, publicAddresses: [203.0.113.1] }%s]
        --- { apiVersion: v1, kind: Node, metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }, spec: { podCIDR: 10.244.0.0/24 } }
        --- { apiVersion: v1, kind: Node, metadata: { name: node1, labels: { %s } }, spec: { podCIDR: 10.244.1.0/24 } }
        """
            .formatted(moreConnectors, labels));
    var intent = ((IntentLoadResult.Loaded) new ManifestDirectoryReader(directory).read()).intent();
    return new ServiceAccountJoinValidator(
        uid -> new BoundServiceAccountToken("id", Instant.EPOCH, "node1", uid, false),
        _ -> "present",
        () -> intent);
  }

  private NodeEnrollmentAdmin enrollment() {
    return new NodeEnrollmentAdmin(
        new AuthorityDirectory(directory.resolve("authority")),
        directory,
        (_, _) -> new NodeGrantWaiter.PublishedRecords(List.of(), List.of()));
  }

  private static JoinRequest request(String token) {
    var key = RecordKeyPair.generate(new SecureRandom()).recordKey();
    return new JoinRequest(
        "node1", Bytes.of(token.getBytes(StandardCharsets.UTF_8)), key, Bytes.EMPTY, Bytes.EMPTY);
  }
}
