// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.model.RecordKey;
import io.selvedge.node.settings.Identity;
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
 * Tests enrolling the demo's nodes, from the offline root key to the directories that the nodes start from.
 */
class NodeEnrolmentTest {
    private static final SecureRandom RANDOM = new SecureRandom();

    @TempDir private Path temp;
    private RootFolder root;
    private AuthorityFolder authority;

    @BeforeEach
    void makeAuthority() throws IOException {
        root = RootFolder.make(temp.resolve("root"), RANDOM);
        authority =
                AuthorityFolder.make(temp.resolve("authority"), root.signer(), "beijing", RANDOM);
        Files.createDirectory(temp.resolve("intent"));
        for (var name : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
            Files.copy(
                    Path.of("../../examples/demo").resolve(name),
                    temp.resolve("intent").resolve(name));
        }
    }

    @Test
    void aNodeStartsFromItsFolderAndNobodyElseReadsIt() throws IOException {
        var enrolled = enrol("cloud1", "edge1");

        var edge = Identity.load(folder("edge1"));
        assertThat(edge.grant()).isEqualTo(enrolled.grants().getLast());
        assertThat(edge.root()).isEqualTo(root.signer().key());
        assertThat(folder("cloud1").resolve("authority.key")).exists();
        assertThat(folder("edge1").resolve("authority.key")).doesNotExist();
        assertThat(permissions(folder("edge1"))).isEqualTo("rwx------");
        for (var secrets : List.of(root.folder(), authority.folder(), folder("edge1"))) {
            try (var files = Files.list(secrets)) {
                assertThat(files.filter(Files::isRegularFile))
                        .filteredOn(file -> !file.endsWith("lock"))
                        .isNotEmpty()
                        .allSatisfy(file -> assertThat(permissions(file)).isEqualTo("rw-------"));
            }
        }
    }

    /**
     * Kubernetes is not queried again, because its accepted objects are stored in the authority directory.
     */
    @Test
    void whereKubernetesSaysWhoIsWantedTheAuthorityKnowsThem() throws IOException {
        enrol("cloud1");
        var ofCluster = new NodeEnrolment(authority, authority.folder(), OUT_OF_REACH);

        assertThat(ofCluster.standing()).isEqualTo(enrolment(OUT_OF_REACH).standing());
    }

    /**
     * Enrolling a node later must not change the grants of nodes that were enrolled earlier.
     */
    @Test
    void aLaterNodeChangesNothingForOthers() throws IOException {
        var first = enrol("cloud1").grants().getFirst();

        var second = enrol("edge1");

        assertThat(second.published().stream().flatMap(each -> each.statement().stream()))
                .anyMatch(statement -> statement.payload().equals(first));
        assertThat(Identity.load(folder("edge1")).records()).hasSizeGreaterThan(2);
    }

    /**
     * Simulates a power loss that leaves a registration and a partly written node directory on disk.
     */
    @Test
    void whatACrashLeftIsTakenUpAgain() throws IOException {
        assertThatThrownBy(() -> enrolment(OUT_OF_REACH).enrol(folders("edge1")))
                .hasMessage("injected failure");
        assertThat(folder("edge1")).doesNotExist();
        assertThat(NodeEnrolment.isBegun(folder("edge1"))).isTrue();
        var registered = registered("edge1");
        Files.writeString(temp.resolve("enrolled/.edge1.half/node.p12"), "half");

        enrol("edge1");

        assertThat(Identity.load(folder("edge1")).signer().key()).isEqualTo(registered);
        assertThat(registered("edge1")).isEqualTo(registered);
        assertThat(NodeEnrolment.isBegun(folder("edge1"))).isFalse();
    }

    @Test
    void nothingIsOverwritten() throws IOException {
        enrol("edge1");
        var key = registered("edge1");

        assertThatThrownBy(() -> enrol("edge1")).hasMessageContaining("edge1 is registered");
        Files.move(folder("edge1"), temp.resolve("elsewhere"));
        assertThatThrownBy(() -> enrol("edge1")).hasMessageContaining("selvedge revoke edge1");
        assertThatThrownBy(() -> RootFolder.make(root.folder(), RANDOM))
                .hasMessageContaining("nothing is overwritten");
        assertThatThrownBy(() ->
                        AuthorityFolder.make(authority.folder(), root.signer(), "beijing", RANDOM))
                .hasMessageContaining("nothing is overwritten");

        assertThat(registered("edge1")).isEqualTo(key);
        assertThat(NodeEnrolment.isBegun(folder("edge1"))).isFalse();
    }

    @Test
    void saysWhatIsWrongBeforeAnyKeyIsMade() throws IOException {
        assertThatThrownBy(() -> enrol("edge1", "egde2"))
                .hasMessageContaining("declares no node egde2, but cloud1, edge1");
        Files.writeString(temp.resolve("intent/bad.yaml"), "kind: [");
        assertThatThrownBy(() -> enrol("edge1")).hasMessageContaining("bad.yaml:1:8: is not YAML");
        Files.delete(temp.resolve("intent/bad.yaml"));
        authority = AuthorityFolder.make(temp.resolve("other"), root.signer(), "shanghai", RANDOM);
        assertThatThrownBy(() -> enrol("edge1"))
                .hasMessageContaining("is named beijing")
                .hasMessageContaining("an authority of shanghai");
        authority = new AuthorityFolder(temp.resolve("none"));
        assertThatThrownBy(() -> enrol("edge1")).hasMessageContaining("'enroll authority' made");

        assertThat(temp.resolve("enrolled")).doesNotExist();
    }

    /**
     * Enrollment must not produce a directory from which the node could not start.
     */
    @Test
    void anAuthorityThatTheRootDoesNotNameEnrolsNobody() throws IOException {
        var stranger = RootFolder.make(temp.resolve("foreign-root"), RANDOM);
        var other =
                AuthorityFolder.make(temp.resolve("other"), stranger.signer(), "beijing", RANDOM);
        Files.writeString(
                authority.folder().resolve("root.pub"),
                Files.readString(other.folder().resolve("root.pub")));

        assertThatThrownBy(() -> enrol("edge1")).hasMessageContaining("no node would believe");
        assertThat(folder("edge1")).doesNotExist();
    }

    private static final GrantIssuer OUT_OF_REACH =
            (_, _) -> {
                throw new IOException("injected failure");
            };

    private NodeEnrolment.Enrolled enrol(String... nodes) throws IOException {
        var journal = JournalSettings.parse("h2", "", authority.folder());
        return enrolment(new OfflineAuthority(journal, new TreeSet<>())).enrol(folders(nodes));
    }

    private NodeEnrolment enrolment(GrantIssuer decisions) {
        return new NodeEnrolment(authority, temp.resolve("intent"), decisions);
    }

    private SortedMap<String, Path> folders(String... nodes) {
        var folders = new TreeMap<String, Path>();
        for (var node : nodes) {
            folders.put(node, folder(node));
        }
        return folders;
    }

    private Path folder(String node) {
        return temp.resolve("enrolled").resolve(node);
    }

    private RecordKey registered(String node) {
        var read = new RegistrationsFolder(authority.registrations()).read();
        return Objects.requireNonNull(read.byNode().get(node)).recordKey();
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
