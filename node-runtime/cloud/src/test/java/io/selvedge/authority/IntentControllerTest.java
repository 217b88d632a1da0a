// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.LocalEntityClient;
import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.publication.OfflineRevocationSigner;
import io.selvedge.authority.OfflineAuthorityRunner.Result.Enrolled;
import io.selvedge.authority.clusterset.LocalClusterProfileBuilder;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.disk.AtomicFile;
import io.selvedge.imports.DerivedClusterIpService;
import io.selvedge.imports.DerivedServiceIpAllocator;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.RoleApprovals;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.IntentHash;
import io.selvedge.kube.operator.OperatorObjectCache;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordType;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.policy.PolicyRecordPacker;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a running {@link IntentController} on the demo's manifests, starting from the state after
 * enrollment.
 */
@Tag("integration")
class IntentControllerTest {
  @TempDir private static Path original;
  private static Enrolled enrolled;

  @TempDir private Path temp;
  private AuthorityDirectories directories;

  @BeforeAll
  static void enrollOnce() throws Exception {
    enrolled = enroll(AuthorityFixtures.demoDirectories(original));
  }

  @BeforeEach
  void copyDirectories() throws IOException {
    DirectoryCopier.copyContents(original, temp);
    directories =
        new AuthorityDirectories(
            temp.resolve("intent"), temp.resolve("registrations"), temp.resolve("state"));
  }

  private static Enrolled enroll(AuthorityDirectories directories) throws Exception {
    return (Enrolled)
        OfflineAuthorityRunner.run(directories, journal(directories), new TreeSet<>(), true);
  }

  @Test
  void decidesNothingAfterARestoreUntilTheNodesHaveHadTimeToRespond() throws Exception {
    Files.writeString(directories.restored(), "cloud0\ncloud1\n");
    var communities = directories.intent().resolve("communities.yaml");
    Files.writeString(
        communities, Files.readString(communities).replace(", beijing.edge4]\n---", "]\n---"));
    var intent =
        ((IntentLoadResult.Loaded) new ManifestDirectoryReader(directories.intent()).read())
            .intent();
    var status = new AtomicReference<>(IntentController.Progress.NONE);
    withController(
        directories,
        enrolled,
        status::set,
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> status.get().problems().toString().contains("collecting newer records"));
          assertThat(newRecords(reconciler, Set.copyOf(enrolled.published()))).isEmpty();

          var published = new ArrayList<SignedRecord>();
          var marker = Files.writeString(temp.resolve("restored"), "edge1\ncloud1\n");
          var gate = new RestoreGate(marker, reconciler, published::addAll);
          assertThat(gate.check(intent, 0)).asString().contains("cloud1 has replaced edge1");
          assertThat(published).containsExactlyInAnyOrderElementsOf(reconciler.published());
          for (var other : List.of("cloud7", "edge1")) {
            Files.writeString(marker, "cloud0\n" + other);
            assertThat(gate.check(intent, 60_000)).asString().contains(other + " has replaced");
          }
          Files.writeString(marker, "cloud0\ncloud1\n");
          assertThat(gate.check(intent, 59_999)).isNotNull();
          assertThat(gate.takeDue()).isEqualTo(60_000);
          assertThat(gate.check(intent, 60_000)).isNull();
          assertThat(marker).doesNotExist();
        });
  }

  @Test
  void publishesOnlyChangesMadeAfterEnrollment() throws Exception {
    var before = Set.copyOf(enrolled.published());
    var status = new AtomicReference<>(IntentController.Progress.NONE);
    withController(
        directories,
        enrolled,
        status::set,
        reconciler -> {
          await().atMost(Duration.ofSeconds(20)).until(() -> status.get().manifestHash() != null);
          assertThat(newRecords(reconciler, before)).isEmpty();
          var first = status.get().manifestHash();
          assertThat(first).isEqualTo(desiredHash(directories));

          var communities = directories.intent().resolve("communities.yaml");
          String text = Files.readString(communities);
          Files.writeString(communities, text.replace(", beijing.edge4]\n---", "]\n---"));
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> newRecords(reconciler, before).size() == 4);
          assertThat(newRecords(reconciler, before))
              .extracting(record -> record.header().type().toString())
              .containsExactlyInAnyOrder("NodeGrant", "Community", "Roster", "Roster");
          assertThat(desiredHash(directories)).isNotEqualTo(first);
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> desiredHash(directories).equals(status.get().manifestHash()));

          var intent = Files.move(directories.intent(), temp.resolve("away"));
          await().atMost(Duration.ofSeconds(20)).until(() -> !status.get().problems().isEmpty());
          Files.move(intent, directories.intent());
          // The problem is reported before the reconciliation, and cleared by the next
          // one.
          await().atMost(Duration.ofSeconds(20)).until(() -> status.get().problems().isEmpty());
          assertThat(newRecords(reconciler, before)).hasSize(4);

          Files.delete(directories.intent().resolve("communities.yaml"));
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> newRecords(reconciler, before).size() > 4);

          var registrations = new NodeKeyRegistrationStore(directories.registrations());
          registrations.put("edge1", registrations.of("edge1").withKeysRevoked());
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() ->
                  newRecords(reconciler, before).stream()
                      .anyMatch(IntentControllerTest::isRevocation));
        });
  }

  @Test
  void grantsAMorePrivilegedRoleOnlyWhileItIsApproved() throws Exception {
    var registrations = new NodeKeyRegistrationStore(directories.registrations());
    var status = new AtomicReference<>(IntentController.Progress.NONE);
    TestBody staysAnEdge =
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() ->
                  status.get().manifestHash() != null
                      && status
                          .get()
                          .problems()
                          .toString()
                          .contains("'selvedge approve edge8 --role connector'"));
          assertThat(rolesOfEdge8(reconciler)).containsExactly(NodeRole.EDGE);
        };
    declareEdge8("edge: ''");
    KeyFixtures.register(directories.registrations(), "edge8");
    var published = enroll(directories);

    declareEdge8("connector: agent");
    assertThat(OfflineAuthorityRunner.run(directories, journal(directories), new TreeSet<>(), true))
        .isInstanceOf(OfflineAuthorityRunner.Result.Rejected.class);
    withController(directories, published, status::set, staysAnEdge);
    status.set(IntentController.Progress.NONE);
    withController(
        directories,
        published,
        status::set,
        restarted -> {
          staysAnEdge.run(restarted);

          registrations.approve("edge8", PrivilegeLevel.CONNECTOR);
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> rolesOfEdge8(restarted).contains(NodeRole.CONNECTOR));

          declareEdge8("edge: ''");
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> rolesOfEdge8(restarted).contains(NodeRole.EDGE));
          assertThat(registrations.read().approved()).doesNotContainKey("edge8");
        });
  }

  @Test
  void issuesNoGrantToKeysThatWereRegisteredForALesserRole() throws Exception {
    declareEdge8("connector: agent");
    var status = new AtomicReference<>(IntentController.Progress.NONE);
    withController(
        directories,
        enrolled,
        status::set,
        reconciler -> {
          await().atMost(Duration.ofSeconds(20)).until(() -> status.get().manifestHash() != null);
          KeyFixtures.register(directories.registrations(), "edge8");
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> status.get().keys().containsKey("edge8"));

          assertThat(rolesOfEdge8(reconciler)).isEmpty();
        });
  }

  @Test
  void demotedNodeCannotUseAnApprovalWhoseWithdrawalIsNotNoticedYet(@TempDir Path other)
      throws Exception {
    var registrations = new NodeKeyRegistrationStore(directories.registrations());
    KeyFixtures.register(directories.registrations(), "edge8");
    registrations.approve("edge8", PrivilegeLevel.CONNECTOR);
    var outdated = registrations.read().approvals();
    declareEdge8("connector: agent");
    try (var loader = new FakeClusterAuthority(other, "beijing", 1).loader(directories)) {
      loader.start(() -> {});
      Callable<PrivilegeLevel> level =
          () -> {
            loader.load(outdated);
            return RoleApprovals.acceptedLevel("edge8", loader.accepted());
          };
      await().until(level, PrivilegeLevel.CONNECTOR::equals);
      declareEdge8("edge: ''");
      await().until(level, PrivilegeLevel.EDGE::equals);

      declareEdge8("connector: agent");

      await().until(() -> loader.load(outdated).toString().contains("not approved"));
      assertThat(level.call()).isEqualTo(PrivilegeLevel.EDGE);
    }
  }

  private void declareEdge8(String role) throws IOException {
    AtomicFile.write(
        directories.intent().resolve("edge8.yaml"),
        "{ apiVersion: v1, kind: Node, metadata: { name: edge8, labels: { node-role.kubernetes.io/%s } }, spec: { podCIDR: 10.244.8.0/24 } }"
            .formatted(role));
  }

  private static List<NodeRole> rolesOfEdge8(IntentReconciler reconciler) throws Exception {
    return SignedRecordFilters.payloads(reconciler.published(), NodeGrant.class).stream()
        .filter(grant -> grant.name().equals("edge8"))
        .flatMap(grant -> grant.roles().stream())
        .toList();
  }

  @Test
  void journalsARevocationThatIsAlreadyInEffect() throws Exception {
    var signer = RecordSigningKeyFile.read(directories.key());
    var view =
        TrustedFabricView.of(SignedRecordFilters.decoded(enrolled.published()), signer.key());
    var registrations = new NodeKeyRegistrationStore(directories.registrations());
    var key = Objects.requireNonNull(registrations.of("edge1").keys()).recordKey();
    var node = Objects.requireNonNull(view.writerOf(key));
    var provisional =
        OfflineRevocationSigner.sign(
            signer, node, Objects.requireNonNull(view.grant(node)).payload());
    assertThat(view.with(provisional).grant(node)).isNull();
    var stored = new ArrayList<>(enrolled.published());
    stored.add(provisional);
    registrations.put("edge1", registrations.of("edge1").withKeysRevoked());

    withController(
        directories,
        stored,
        _ -> {},
        _ -> {},
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() ->
                  reconciler.published().stream().anyMatch(IntentControllerTest::isRevocation));
          assertThat(reconciler.published())
              .filteredOn(IntentControllerTest::isRevocation)
              .singleElement()
              .satisfies(journaled -> {
                assertThat(journaled.slot()).isEqualTo(provisional.slot());
                assertThat(journaled.version()).isGreaterThan(provisional.version());
                assertThat(journaled.version().epoch())
                    .as("the journal is not considered restored")
                    .isOne();
              });
        });
  }

  @Test
  void doesNotAdviseAnInvitationIfTheOperatorDeploysTheAgents() throws Exception {
    var node =
        "---\n"
            + "{ apiVersion: v1, kind: Node, metadata: { name: edge%d, labels: {"
            + " node-role.kubernetes.io/edge: '' } }, spec: { podCIDRs: [10.244.%1$d.0/24] },"
            + " status: { conditions: [{ type: Ready, status: '%s' }] } }\n";
    Files.writeString(
        directories.intent().resolve("new.yaml"),
        node.formatted(8, "False") + node.formatted(9, "Unknown"));
    var operator = new OperatorObjectCache();
    var fabric = new GenericKubernetesResource();
    fabric.setMetadata(
        new ObjectMetaBuilder().withName("beijing").withUid("1").withGeneration(1L).build());
    fabric.setAdditionalProperty("spec", Map.of("workloads", Map.of("image", "a")));
    operator.onUpdate(
        IntentObjectKind.FABRIC, fabric, new IntentSourceReadResult.Snapshot(List.of(), List.of()));
    var problems = new AtomicReference<List<Problem>>(List.of());

    withController(
        directories,
        enrolled.published(),
        operator,
        _ -> {},
        controller ->
            problems.set(
                await()
                    .atMost(Duration.ofSeconds(60))
                    .until(
                        () -> {
                          assertThat(controller.problems())
                              .as("the fabric never looks complete")
                              .anyMatch(Problem::isError);
                          return controller.problems();
                        },
                        all -> all.size() == 2)),
        _ -> {});

    assertThat(problems.get())
        .extracting(Problem::message, Problem::isError)
        .containsExactlyInAnyOrder(
            tuple("node edge8 has not joined yet", true), tuple("node edge9 is offline", false));
    assertThat(problems.get()).noneMatch(each -> each.fix().contains("invite"));
  }

  @Test
  void publishesDerivedServiceAndRetainsItAfterRestart() throws Exception {
    var ports = new TreeSet<>(List.of(new ServiceSpec.Port("", "TCP", 80, 80, 0)));
    var derived =
        new DerivedClusterIpService(
            "shop",
            DerivedServiceNames.nearest("till"),
            ports,
            0,
            List.of(IpFamily.IPV4),
            List.of());
    var stored = new ArrayList<>(enrolled.published());
    withController(
        directories,
        enrolled.published(),
        _ -> {},
        controller ->
            controller.updateDerivedServices(
                new DerivedServiceIpAllocator.DesiredServices(List.of(derived), true)),
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> !clusterIps(reconciler, derived).isEmpty());
          stored.clear();
          stored.addAll(reconciler.published());
        });

    var progress = new AtomicReference<>(IntentController.Progress.NONE);
    withController(
        directories,
        stored,
        progress::set,
        _ -> {},
        reconciler -> {
          await().atMost(Duration.ofSeconds(20)).until(() -> progress.get().manifestHash() != null);
          assertThat(clusterIps(reconciler, derived)).hasSize(1);
          assertThat(newRecords(reconciler, Set.copyOf(stored))).isEmpty();
        });
  }

  private static List<IpAddress> clusterIps(
      IntentReconciler reconciler, DerivedClusterIpService service) throws Exception {
    return reconciler.published().stream()
        .flatMap(record -> record.decode().stream())
        .flatMap(record ->
            record.payload() instanceof ServiceSpec spec && spec.id().equals(service.id())
                ? spec.clusterIps().stream()
                : Stream.empty())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "name: beijing, name: other",
    "10.96.0.0/16, 100.64.0.0/10",
    "spec:, 'spec:\n  fabricCIDR: 172.30.0.0/16'"
  })
  void publishesRevocationWhenFabricChangeIsRejected(String good, String bad) throws Exception {
    var fabric = directories.intent().resolve("fabric.yaml");
    Files.writeString(fabric, Files.readString(fabric).replace(good, bad));
    var registrations = new NodeKeyRegistrationStore(directories.registrations());
    registrations.put("edge1", registrations.of("edge1").withKeysRevoked());
    var problems = new AtomicReference<List<Problem>>(List.of());

    withController(
        directories,
        enrolled,
        status -> problems.set(status.problems()),
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() ->
                  newRecords(reconciler, Set.of()).stream()
                      .anyMatch(IntentControllerTest::isRevocation));
          assertThat(problems.get()).anyMatch(problem -> problem.subject().equals("fabric.yaml"));
        });
  }

  @Test
  void reportsInvalidObjectAndAppliesTheRest() throws Exception {
    var before = Set.copyOf(enrolled.published());
    var communities = directories.intent().resolve("communities.yaml");
    var text = Files.readString(communities);
    Files.writeString(
        communities,
        text.replace("[beijing.edge3", "[edge3, beijing.edge3")
            .replace(", beijing.edge4]\n---", "]\n---"));
    var problems = new AtomicReference<List<Problem>>(List.of());
    withController(
        directories,
        enrolled,
        status -> problems.set(status.problems()),
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> newRecords(reconciler, before).size() == 4);
          assertThat(problems.get())
              .singleElement()
              .asString()
              .startsWith(
                  "communities.yaml:14:13: spec.members[0]: 'edge3' is not in the form"
                      + " cluster.node");

          Files.writeString(communities, text);
          await().atMost(Duration.ofSeconds(20)).until(() -> problems.get().isEmpty());
        });
  }

  @Test
  void keepsDesiredStateAfterRestartWhenManifestsAreMissing() throws Exception {
    var before = Set.copyOf(enrolled.published());
    var hashBeforeRestart = desiredHash(directories);
    Files.move(directories.intent(), temp.resolve("away"));
    var registrations = new NodeKeyRegistrationStore(directories.registrations());
    registrations.put("edge1", registrations.of("edge1").withKeysRevoked());
    var status = new AtomicReference<>(IntentController.Progress.NONE);
    withController(
        directories,
        enrolled,
        status::set,
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> hashBeforeRestart.equals(status.get().manifestHash()));
          assertThat(status.get().problems())
              .singleElement()
              .asString()
              .endsWith("the previous desired state stays in effect");
          assertThat(newRecords(reconciler, before)).anyMatch(IntentControllerTest::isRevocation);
        });
  }

  @Test
  void retainsPublishedPolicyThatIsLostFromStorageAndSource() throws Exception {
    var lost = Files.writeString(directories.intent().resolve("lost.yaml"), policy("lost"));
    var withPolicy = enroll(directories);
    var stored = Path.of(directories.lastGood() + ".policies");
    Files.writeString(stored, Files.readString(stored).replace("lost", "[["));
    Files.delete(lost);
    Files.writeString(directories.intent().resolve("a.yaml"), policy("a"));
    var status = new AtomicReference<>(IntentController.Progress.NONE);
    withController(
        directories,
        withPolicy,
        status::set,
        reconciler -> {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> policyIds(reconciler).contains("shop/a"));
          assertThat(policyIds(reconciler)).contains("shop/lost");
          assertThat(status.get().problems()).anyMatch(each -> each.message().contains("damaged"));

          Files.delete(Path.of(stored + ".damaged"));
          Files.writeString(directories.intent().resolve("b.yaml"), policy("b"));
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> policyIds(reconciler).contains("shop/b"));
          assertThat(policyIds(reconciler)).doesNotContain("shop/lost");
        });
  }

  private static String policy(String name) {
    return "{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: %s, namespace: shop }, spec: { podSelector: {} } }"
        .formatted(name);
  }

  private static List<String> policyIds(IntentReconciler reconciler) throws Exception {
    var policies = PolicyRecordPacker.unpackPolicies(reconciler.publishedPolicies());
    return policies == null
        ? List.of()
        : policies.values().stream()
            .map(policy -> policy.namespace() + "/" + policy.name())
            .toList();
  }

  @Test
  void admitsAClusterFromTheStoreAndRemovesItWithItsManifest() throws Exception {
    var manifest = directories.intent().resolve("shanghai.yaml");
    Files.writeString(
        manifest,
        "{ apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: shanghai } }");
    var member = new FakeClusterAuthority(temp.resolve("shanghai"), "shanghai", 1);
    var profile =
        LocalClusterProfileBuilder.signForJoin(
            member.authority,
            "shanghai",
            member.view(),
            member.node.values(),
            ClusterSetIntent.NONE);

    withController(
        directories,
        enrolled,
        _ -> {},
        reconciler -> {
          await().atMost(Duration.ofSeconds(20)).until(() -> admissions(reconciler).size() == 1);
          directories
              .clusterSet()
              .update(state -> state.admit(member.ranges(), member.root.key(), profile));
          await().atMost(Duration.ofSeconds(20)).until(() -> admissions(reconciler).size() == 2);
          assertThat(admissions(reconciler)).noneMatch(ClusterSetAdmission::removed);

          Files.delete(manifest);
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> admissions(reconciler).stream().anyMatch(ClusterSetAdmission::removed));
        });
  }

  private static List<ClusterSetAdmission> admissions(IntentReconciler reconciler)
      throws Exception {
    return SignedRecordFilters.payloads(reconciler.published(), ClusterSetAdmission.class);
  }

  private static JournalSettings journal(AuthorityDirectories directories) throws Exception {
    return JournalSettings.parse("h2", "", directories.state());
  }

  private interface TestBody {
    void run(IntentReconciler reconciler) throws Exception;
  }

  /** Runs the test body while a controller applies the manifests to entities in this process. */
  private static void withController(
      AuthorityDirectories directories,
      Enrolled enrolled,
      Consumer<IntentController.Progress> listener,
      TestBody body)
      throws Exception {
    withController(directories, enrolled.published(), listener, _ -> {}, body);
  }

  private static void withController(
      AuthorityDirectories directories,
      List<SignedRecord> stored,
      Consumer<IntentController.Progress> listener,
      Consumer<IntentController> onStart,
      TestBody body)
      throws Exception {
    withController(directories, stored, KubernetesObjectListener.NONE, listener, onStart, body);
  }

  private static void withController(
      AuthorityDirectories directories,
      List<SignedRecord> stored,
      KubernetesObjectListener objects,
      Consumer<IntentController.Progress> listener,
      Consumer<IntentController> onStart,
      TestBody body)
      throws Exception {
    var cores = new EntityFactory("beijing", RecordSigningKeyFile.read(directories.key()));
    var modeCheck = new CloudNodeCountCheck("beijing", "cloud1", new TreeSet<>(List.of("cloud1")));
    try (var journal = JournalDatabase.open(journal(directories), modeCheck);
        var entities = new LocalEntityClient(journal, cores);
        var controller =
            IntentController.start(
                directories,
                cores,
                entities,
                new ClusterSetRecordLookup(
                    () ->
                        TrustedFabricView.of(
                            SignedRecordFilters.decoded(stored), cores.signer().key()),
                    _ -> CompletableFuture.completedFuture(stored)),
                _ -> {},
                null,
                objects,
                listener)) {
      onStart.accept(controller);
      body.run(new IntentReconciler(entities, "beijing", new Random(1)));
    }
  }

  /** Computes the hash of the desired state as another process that reads the same files would. */
  private static String desiredHash(AuthorityDirectories directories) {
    var declared =
        (IntentSourceReadResult.Snapshot)
            new ManifestDirectoryReader(directories.intent()).declared();
    var effective = new EffectiveIntentBuilder(directories.lastGood(), _ -> List.of());
    return IntentHash.of(((IntentLoadResult.Loaded) effective.preview("", declared)).good());
  }

  private static boolean isRevocation(SignedRecord record) {
    return record.header().type().equals(RecordType.REVOCATION);
  }

  private static Set<SignedRecord> newRecords(IntentReconciler reconciler, Set<SignedRecord> before)
      throws Exception {
    var now = new HashSet<>(reconciler.published());
    now.removeAll(before);
    return now;
  }
}
