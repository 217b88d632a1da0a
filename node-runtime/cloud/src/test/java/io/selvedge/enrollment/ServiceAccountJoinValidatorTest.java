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
import io.selvedge.pki.RecordKeyPair;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServiceAccountJoinValidatorTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void rejectsTokenWithMatchingNodeNameButOtherUid() throws IOException {
    Files.writeString(directory.resolve("all.yaml"), SampleManifests.fabricOf(1));
    var intent = ((IntentLoadResult.Loaded) new ManifestDirectoryReader(directory).read()).intent();
    var admission =
        new ServiceAccountJoinValidator(
            uid -> new BoundServiceAccountToken("id", Instant.EPOCH, "node1", uid),
            _ -> "present",
            () -> intent);
    assertThat(admission.verify(request("present")).node()).isEqualTo("node1");
    assertThatThrownBy(() -> admission.verify(request("previous")))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("a recreated Node needs a new token");
  }

  private static JoinRequest request(String token) {
    var key = RecordKeyPair.generate(new SecureRandom()).recordKey();
    return new JoinRequest(
        "node1", Bytes.of(token.getBytes(StandardCharsets.UTF_8)), key, Bytes.EMPTY, Bytes.EMPTY);
  }
}
