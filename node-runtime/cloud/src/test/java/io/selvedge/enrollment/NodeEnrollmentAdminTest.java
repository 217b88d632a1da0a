// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.settings.NodeIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests enrolling the demo's nodes, from the offline root key to the directories that the nodes
 * start from.
 */
class NodeEnrollmentAdminTest {
  private static final SecureRandom RANDOM = new SecureRandom();

  @TempDir private Path temp;
  private RootKeyDirectory root;
  private AuthorityDirectory authority;

  @BeforeEach
  void makeAuthority() throws IOException {
    root = RootKeyDirectory.create(temp.resolve("root"), RANDOM);
    authority =
        AuthorityDirectory.create(temp.resolve("authority"), root.signer(), "beijing", RANDOM);
    Files.createDirectory(temp.resolve("intent"));
    for (var name : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
      Files.copy(
          Path.of("../../examples/demo").resolve(name), temp.resolve("intent").resolve(name));
    }
  }

  @Test
  void createsLoadableNodeDirectoryWithOwnerOnlyPermissions() throws IOException {
    var enrolled = enroll("cloud1", "edge1");

    var edge = NodeIdentity.load(directory("edge1"));
    assertThat(edge.grant()).isEqualTo(enrolled.grants().getLast());
    assertThat(edge.root()).isEqualTo(root.signer().key());
    assertThat(directory("cloud1").resolve("authority.key")).exists();
    assertThat(directory("edge1").resolve("authority.key")).doesNotExist();
    assertThat(permissions(directory("edge1"))).isEqualTo("rwx------");
    for (var secrets : List.of(root.path(), authority.path(), directory("edge1"))) {
      try (var files = Files.list(secrets)) {
        assertThat(files.filter(Files::isRegularFile))
            .filteredOn(file -> !file.endsWith("lock"))
            .isNotEmpty()
            .allSatisfy(file -> assertThat(permissions(file)).isEqualTo("rw-------"));
      }
    }
  }

  /**
   * Kubernetes is not queried again, because its accepted objects are stored in the authority
   * directory.
   */
  @Test
  void usesStoredDesiredStateWhenSourceIsKubernetes() throws IOException {
    enroll("cloud1");
    var ofCluster = new NodeEnrollmentAdmin(authority, authority.path(), UNREACHABLE_ISSUER);

    assertThat(ofCluster.effectiveIntent())
        .isEqualTo(enrollment(UNREACHABLE_ISSUER).effectiveIntent());
  }

  /** Enrolling a node later must not change the grants of nodes that were enrolled earlier. */
  @Test
  void enrollingLaterNodeKeepsExistingGrants() throws IOException {
    var first = enroll("cloud1").grants().getFirst();

    var second = enroll("edge1");

    assertThat(second.published().stream().flatMap(each -> each.decode().stream()))
        .anyMatch(statement -> statement.payload().equals(first));
    assertThat(NodeIdentity.load(directory("edge1")).records()).hasSizeGreaterThan(2);
  }

  /**
   * Simulates a power loss that leaves a registration and a partly written node directory on disk.
   */
  @Test
  void resumesEnrollmentAfterCrash() throws IOException {
    assertThatThrownBy(() -> enrollment(UNREACHABLE_ISSUER).enroll(directories("edge1")))
        .hasMessage("injected failure");
    assertThat(directory("edge1")).doesNotExist();
    assertThat(NodeEnrollmentAdmin.isIncomplete(directory("edge1"))).isTrue();
    var registered = registered("edge1");
    Files.writeString(temp.resolve("enrolled/.edge1.half/node.p12"), "half");

    enroll("edge1");

    assertThat(NodeIdentity.load(directory("edge1")).signer().key()).isEqualTo(registered);
    assertThat(registered("edge1")).isEqualTo(registered);
    assertThat(NodeEnrollmentAdmin.isIncomplete(directory("edge1"))).isFalse();
  }

  @Test
  void neverOverwritesExistingKeys() throws IOException {
    enroll("edge1");
    var key = registered("edge1");

    assertThatThrownBy(() -> enroll("edge1")).hasMessageContaining("edge1 is already registered");
    Files.move(directory("edge1"), temp.resolve("elsewhere"));
    assertThatThrownBy(() -> enroll("edge1")).hasMessageContaining("selvedge revoke edge1");
    assertThatThrownBy(() -> RootKeyDirectory.create(root.path(), RANDOM))
        .hasMessageContaining("will not be overwritten");
    assertThatThrownBy(
            () -> AuthorityDirectory.create(authority.path(), root.signer(), "beijing", RANDOM))
        .hasMessageContaining("will not be overwritten");

    assertThat(registered("edge1")).isEqualTo(key);
    assertThat(NodeEnrollmentAdmin.isIncomplete(directory("edge1"))).isFalse();
  }

  @Test
  void reportsErrorsBeforeGeneratingKeys() throws IOException {
    assertThatThrownBy(() -> enroll("edge1", "egde2"))
        .hasMessageContaining("does not declare node egde2 (declared nodes: cloud1, edge1");
    Files.writeString(temp.resolve("intent/bad.yaml"), "kind: [");
    assertThatThrownBy(() -> enroll("edge1"))
        .hasMessageContaining("bad.yaml:1:8: is not valid YAML");
    Files.delete(temp.resolve("intent/bad.yaml"));
    authority = AuthorityDirectory.create(temp.resolve("other"), root.signer(), "shanghai", RANDOM);
    assertThatThrownBy(() -> enroll("edge1"))
        .hasMessageContaining("is named beijing")
        .hasMessageContaining("belongs to fabric shanghai");
    authority = new AuthorityDirectory(temp.resolve("none"));
    assertThatThrownBy(() -> enroll("edge1"))
        .hasMessageContaining("created by 'selvedge enroll authority'");

    assertThat(temp.resolve("enrolled")).doesNotExist();
  }

  /** Enrollment must not produce a directory from which the node could not start. */
  @Test
  void rejectsAuthorityThatRootDoesNotTrust() throws IOException {
    var foreignRoot = RootKeyDirectory.create(temp.resolve("foreign-root"), RANDOM);
    var other =
        AuthorityDirectory.create(temp.resolve("other"), foreignRoot.signer(), "beijing", RANDOM);
    Files.writeString(
        authority.path().resolve("root.pub"), Files.readString(other.path().resolve("root.pub")));

    assertThatThrownBy(() -> enroll("edge1"))
        .hasMessageContaining("nodes would not trust the grant");
    assertThat(directory("edge1")).doesNotExist();
  }

  private static final NodeGrantWaiter UNREACHABLE_ISSUER =
      (_, _) -> {
        throw new IOException("injected failure");
      };

  private NodeEnrollmentAdmin.EnrollmentResult enroll(String... nodes) throws IOException {
    var journal = JournalSettings.parse("h2", "", authority.path());
    return enrollment(new OfflineNodeGrantIssuer(journal, new TreeSet<>()))
        .enroll(directories(nodes));
  }

  private NodeEnrollmentAdmin enrollment(NodeGrantWaiter issuer) {
    return new NodeEnrollmentAdmin(authority, temp.resolve("intent"), issuer);
  }

  private SortedMap<String, Path> directories(String... nodes) {
    var directories = new TreeMap<String, Path>();
    for (var node : nodes) {
      directories.put(node, directory(node));
    }
    return directories;
  }

  private Path directory(String node) {
    return temp.resolve("enrolled").resolve(node);
  }

  private RecordPublicKey registered(String node) {
    var read = new NodeKeyRegistrationStore(authority.registrations()).read();
    return Objects.requireNonNull(read.byNode().get(node)).recordKey();
  }

  private static String permissions(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
