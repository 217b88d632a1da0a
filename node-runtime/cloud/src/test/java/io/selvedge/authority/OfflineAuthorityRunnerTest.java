// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.OfflineAuthorityRunner.Result.Enrolled;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests generating the initial records of nodes from the demo's manifests. */
class OfflineAuthorityRunnerTest {
  @TempDir Path temp;
  private AuthorityDirectories directories;

  OfflineAuthorityRunnerTest() {
    this.directories = new AuthorityDirectories(Path.of(""), Path.of(""), Path.of(""));
  }

  @BeforeEach
  void createDirectories() throws IOException {
    directories = AuthorityFixtures.demoDirectories(temp);
  }

  @Test
  void producesInitialRecordsForEachNode() throws IOException {
    var enrolled = enroll();

    assertThat(enrolled.problems()).isEmpty();
    assertThat(enrolled.published())
        .as(
            "the fabric settings, five grants, two Communities, one roster"
                + " per scope, the policy index and the pods of five nodes")
        .hasSize(22)
        .allMatch(new RecordVerifier());
    assertThat(enrolled.grants())
        .extracting(NodeGrant::name)
        .containsExactlyInAnyOrder("cloud1", "edge1", "edge2", "edge3", "edge4");
    var file = temp.resolve("records");
    RecordBundleFile.write(file, OfflineAuthorityRunner.recordsFor("edge1", enrolled.published()));
    assertThat(RecordBundleFile.read(file))
        .extracting(OfflineAuthorityRunnerTest::grantee)
        .containsExactlyInAnyOrder(
            "FabricSettings", "cloud1", "edge1", "PolicySnapshotIndex", "NodePods");
    assertThat(RecordBundleFile.read(file)).allMatch(new RecordVerifier());
  }

  @Test
  void publishesNoPoliciesFromAnExcerptOfTheManifests() throws IOException {
    var journal = JournalSettings.parse("h2", "", temp.resolve("excerpt"));

    var result = OfflineAuthorityRunner.run(directories, journal, new TreeSet<>(), false);

    assertThat(((OfflineAuthorityRunner.Result.Enrolled) result).published())
        .isNotEmpty()
        .noneMatch(record -> record.slot().type().isPolicy());
  }

  @Test
  void secondRunPublishesSameRecords() throws IOException {
    var first = enroll();

    var second = enroll();

    assertThat(second.published())
        .extracting(SignedRecord::bytes)
        .containsExactlyInAnyOrderElementsOf(
            first.published().stream().map(SignedRecord::bytes).toList());
  }

  @Test
  void reportsNodesWithoutValidRegistration() throws IOException {
    Files.delete(directories.registrations().resolve("edge2.properties"));
    Files.writeString(directories.registrations().resolve("edge3.properties"), "record-key=00\n");

    assertThat(enroll().problems())
        .hasSize(3)
        .anyMatch(each -> each.contains("node edge2 has no registered keys"))
        .anyMatch(each -> each.contains("edge3.properties"));
  }

  @Test
  void rejectsInvalidManifestsWithoutCreatingJournal() throws IOException {
    Files.writeString(directories.intent().resolve("bad.yaml"), "kind: [");
    assertThat(OfflineAuthorityRunner.run(directories, journal(), new TreeSet<>(), true))
        .isInstanceOf(OfflineAuthorityRunner.Result.Rejected.class);
    assertThat(directories.state().resolve("journal")).doesNotExist();
  }

  @Test
  void rejectsTruncatedRecordsFile() throws IOException {
    var file = temp.resolve("records");
    RecordBundleFile.write(file, enroll().published());
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(bytes, bytes.length - 1));

    assertThatThrownBy(() -> RecordBundleFile.read(file)).hasMessageContaining("enroll");
  }

  private static String grantee(SignedRecord record) {
    Payload payload = record.decode().map(DecodedRecord::payload).orElseThrow();
    return payload instanceof NodeGrant grant ? grant.name() : payload.type().toString();
  }

  private JournalSettings journal() {
    return JournalSettings.parse("h2", "", directories.state());
  }

  private Enrolled enroll() throws IOException {
    return (Enrolled) OfflineAuthorityRunner.run(directories, journal(), new TreeSet<>(), true);
  }
}
