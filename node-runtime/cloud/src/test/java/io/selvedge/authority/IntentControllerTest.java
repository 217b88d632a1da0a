// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.authority.EntityCores;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.LocalEntities;
import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.persistence.JournalModeCheck;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.Enrolment.Result.Enrolled;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.directory.FolderIntent;
import io.selvedge.intent.kubernetes.ObjectListener;
import io.selvedge.intent.manifest.EffectiveIntent;
import io.selvedge.intent.manifest.IntentHash;
import io.selvedge.model.RecordType;
import io.selvedge.replication.record.SignedRecord;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a running {@link IntentController} on the demo's manifests, starting from the state after enrollment.
 */
class IntentControllerTest {
    @TempDir private Path temp;

    @Test
    void aRunningAuthorityGoesOnFromTheEnrolment() throws Exception {
        var folders = Folders.ofTheDemo(temp);
        var enrolled = (Enrolled) Enrolment.run(folders, journal(folders), new TreeSet<>());
        var before = Set.copyOf(enrolled.published());
        var told = new AtomicReference<>(IntentController.Told.NOTHING);
        feed(
                folders,
                enrolled,
                told::set,
                look -> {
                    await().during(Duration.ofSeconds(3)).until(() -> news(look, before).isEmpty());
                    var first = told.get().wanted();
                    assertThat(first).isEqualTo(wanted(folders));

                    var communities = folders.intent().resolve("communities.yaml");
                    String text = Files.readString(communities);
                    Files.writeString(communities, text.replace(", beijing.edge4]\n---", "]\n---"));
                    await().atMost(Duration.ofSeconds(20))
                            .until(() -> news(look, before).size() == 4);
                    assertThat(news(look, before))
                            .extracting(record -> record.header().type().toString())
                            .containsExactlyInAnyOrder(
                                    "NodeGrant", "Community", "Roster", "Roster");
                    assertThat(wanted(folders)).isNotEqualTo(first);
                    await().atMost(Duration.ofSeconds(20))
                            .until(() -> wanted(folders).equals(told.get().wanted()));
                    assertThat(told.get().coming()).isEqualTo(told.get().wanted());

                    var intent = Files.move(folders.intent(), temp.resolve("away"));
                    await().during(Duration.ofMillis(1500))
                            .until(() -> news(look, before).size() == 4);
                    Files.move(intent, folders.intent());

                    Files.delete(folders.intent().resolve("communities.yaml"));
                    await().atMost(Duration.ofSeconds(20))
                            .until(() -> news(look, before).size() > 4);

                    var registrations = new RegistrationsFolder(folders.registrations());
                    registrations.put("edge1", registrations.of("edge1").withoutTrust());
                    await().atMost(Duration.ofSeconds(20))
                            .until(() ->
                                    news(look, before).stream()
                                            .anyMatch(IntentControllerTest::isRevocation));
                });
    }

    @ParameterizedTest
    @CsvSource({
        "name: beijing, name: other",
        "10.96.0.0/16, 100.64.0.0/10",
        "spec:, 'spec:\n  fabricCIDR: 172.30.0.0/16'"
    })
    void aFabricThatCannotBeThisOneHoldsNoRevocationUp(String good, String bad) throws Exception {
        var folders = Folders.ofTheDemo(temp);
        var enrolled = (Enrolled) Enrolment.run(folders, journal(folders), new TreeSet<>());
        var fabric = folders.intent().resolve("fabric.yaml");
        Files.writeString(fabric, Files.readString(fabric).replace(good, bad));
        var registrations = new RegistrationsFolder(folders.registrations());
        registrations.put("edge1", registrations.of("edge1").withoutTrust());
        var problems = new AtomicReference<List<String>>(List.of());

        feed(
                folders,
                enrolled,
                told -> problems.set(told.problems()),
                look -> {
                    await().atMost(Duration.ofSeconds(20))
                            .until(() ->
                                    news(look, Set.of()).stream()
                                            .anyMatch(IntentControllerTest::isRevocation));
                    assertThat(problems.get())
                            .anyMatch(problem -> problem.startsWith("fabric.yaml:"));
                });
    }

    @Test
    void whatIsWrongIsToldWhileTheRestCounts() throws Exception {
        var folders = Folders.ofTheDemo(temp);
        var enrolled = (Enrolled) Enrolment.run(folders, journal(folders), new TreeSet<>());
        var before = Set.copyOf(enrolled.published());
        var communities = folders.intent().resolve("communities.yaml");
        var text = Files.readString(communities);
        Files.writeString(
                communities,
                text.replace("[beijing.edge3", "[edge3")
                        .replace(", beijing.edge4]\n---", "]\n---"));
        var problems = new AtomicReference<List<String>>(List.of());
        feed(
                folders,
                enrolled,
                told -> problems.set(told.problems()),
                look -> {
                    await().atMost(Duration.ofSeconds(20))
                            .until(() -> news(look, before).size() == 4);
                    assertThat(problems.get())
                            .singleElement()
                            .asString()
                            .startsWith(
                                    "communities.yaml:14:13: spec.members[0]: 'edge3' is not cluster.node");

                    Files.writeString(communities, text);
                    await().atMost(Duration.ofSeconds(20)).until(() -> problems.get().isEmpty());
                });
    }

    @Test
    void whatWasWantedBeforeARestartIsWantedWhileNobodySaysMore() throws Exception {
        var folders = Folders.ofTheDemo(temp);
        var enrolled = (Enrolled) Enrolment.run(folders, journal(folders), new TreeSet<>());
        var before = Set.copyOf(enrolled.published());
        var wanted = wanted(folders);
        Files.move(folders.intent(), temp.resolve("away"));
        var registrations = new RegistrationsFolder(folders.registrations());
        registrations.put("edge1", registrations.of("edge1").withoutTrust());
        var told = new AtomicReference<>(IntentController.Told.NOTHING);
        feed(
                folders,
                enrolled,
                told::set,
                look -> {
                    await().atMost(Duration.ofSeconds(20))
                            .until(() -> wanted.equals(told.get().wanted()));
                    assertThat(told.get().problems())
                            .singleElement()
                            .asString()
                            .endsWith("what was wanted before stays");
                    assertThat(news(look, before)).anyMatch(IntentControllerTest::isRevocation);
                });
    }

    private static JournalSettings journal(AuthorityFolders folders) throws Exception {
        return JournalSettings.parse("h2", "", folders.state());
    }

    private interface Trial {
        void with(IntentReconciler look) throws Exception;
    }

    /**
     * Runs the test body while a controller applies the manifests to entities in this process.
     */
    private static void feed(
            AuthorityFolders folders,
            Enrolled enrolled,
            Consumer<IntentController.Told> listener,
            Trial trial)
            throws Exception {
        var cores = new EntityCores("beijing", RecordKeyFile.read(folders.key()));
        var claim = new JournalModeCheck("beijing", "cloud1", new TreeSet<>(List.of("cloud1")));
        try (var journal = Journal.open(journal(folders), claim);
                var entities = new LocalEntities(journal, cores);
                var _ =
                        IntentController.start(
                                folders,
                                cores,
                                entities,
                                _ -> CompletableFuture.completedFuture(enrolled.published()),
                                null,
                                ObjectListener.NOBODY,
                                listener)) {
            trial.with(new IntentReconciler(entities, "beijing", new Random(1)));
        }
    }

    /**
     * Computes the hash of the desired state as another process that reads the same files would.
     */
    private static String wanted(AuthorityFolders folders) {
        var declared = (Declared.Whole) new FolderIntent(folders.intent()).declared();
        var standing = new EffectiveIntent(folders.lastGood(), _ -> List.of());
        return IntentHash.of(((IntentResult.Loaded) standing.look("", declared)).good());
    }

    private static boolean isRevocation(SignedRecord record) {
        return record.header().type().equals(RecordType.REVOCATION);
    }

    private static Set<SignedRecord> news(IntentReconciler look, Set<SignedRecord> before)
            throws Exception {
        var now = new HashSet<>(look.published());
        now.removeAll(before);
        return now;
    }
}
