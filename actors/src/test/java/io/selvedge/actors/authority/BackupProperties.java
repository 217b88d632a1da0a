// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static io.selvedge.actors.authority.RecordAssertions.assertNoVersionRegression;
import static io.selvedge.actors.authority.RecordAssertions.assertUniqueAllocations;
import static io.selvedge.actors.authority.RecordAssertions.liveGrants;
import static io.selvedge.actors.authority.RecordAssertions.newest;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that an authority that lost all or part of its journal recovers and stays consistent with
 * the records that it published before.
 */
class BackupProperties {
  private static final int TRIES = 60;
  private static final int STEPS = 6;
  private static final RecordPublicKey AUTHORITY = FabricFixture.keys(99, 0).recordKey();
  private static final RecordPublicKey NEW_AUTHORITY = FabricFixture.keys(98, 0).recordKey();
  private static final RecordPublicKey ROOT = FabricFixture.keys(97, 0).recordKey();

  /**
   * Any prefix of the journal serves as the backup. The nodes still store all records that were
   * published after the backup.
   */
  @Property(tries = TRIES)
  void restoresAnyBackupWithoutVersionRegression(@ForAll long seed) {
    var random = new Random(seed);
    var scenario = new Scenario(random);
    var history = scenario.harness.authority.history();
    var backup = history.subList(0, random.nextInt(history.size() + 1));
    var before = view(scenario.published());

    scenario.harness.restore(imported(backup));
    scenario.recoverRecords(faults(random));
    scenario.harness.reconcile(scenario.last, faults(random));

    var after = scenario.harness.authority.history();
    var more = AuthorityHarness.records(after.subList(imported(backup).size(), after.size()));
    assertNoVersionRegression(scenario.published(), more);
    var all = scenario.publishedPlus(more);
    assertThat(grants(view(all)))
        .as("seed %d, problems %s", seed, scenario.harness.authority.problems())
        .containsExactlyEntriesOf(grants(before));
    assertThat(revoked(view(all))).isEqualTo(revoked(before));
    assertThat(backup.isEmpty() || epoch(after) > epoch(history))
        .as("the restore starts a new epoch")
        .isTrue();
  }

  @Property(tries = TRIES)
  void rebuildsSameStateFromPublishedRecords(@ForAll long seed) {
    var random = new Random(seed);
    var scenario = new Scenario(random);
    var before = view(scenario.published());

    var rebuilt = RebuiltJournal.of("beijing", AUTHORITY, AUTHORITY, scenario.published());
    scenario.harness.restore(rebuilt.history());
    scenario.harness.reconcile(scenario.last, faults(random));

    var more = AuthorityHarness.records(scenario.harness.authority.history());
    assertNoVersionRegression(scenario.published(), more);
    assertThat(more).allMatch(record -> record.version().epoch() == rebuilt.epoch());
    var after = view(scenario.publishedPlus(more));
    assertThat(grants(after)).as("seed %d", seed).isEqualTo(grants(before));
    assertThat(settings(after)).isEqualTo(settings(before));
    assertThat(after.communities().keySet()).isEqualTo(before.communities().keySet());
    assertThat(revoked(after)).isEqualTo(revoked(before));
  }

  /**
   * The journal may end at any event, even in the middle of applying one desired state. The nodes
   * may already have dropped the grants of revoked keys.
   */
  @Property(tries = TRIES)
  void allocatesNothingTwiceAfterJournalLossAtAnyPoint(@ForAll long seed) {
    var random = new Random(seed);
    var scenario = new Scenario(random);
    var history = scenario.harness.authority.history();
    var prefix =
        history.subList(0, first(history) + random.nextInt(history.size() - first(history)) + 1);
    var published = AuthorityHarness.records(prefix);

    var kept = new ArrayList<>(newest(published));
    if (random.nextBoolean()) {
      var view = view(published);
      kept.removeIf(record ->
          record.decode().orElseThrow().payload() instanceof NodeGrant grant
              && view.isRevoked(grant.recordKey()));
    }
    var rebuilt = RebuiltJournal.of("beijing", AUTHORITY, AUTHORITY, kept);
    scenario.harness.restore(rebuilt.history());
    scenario.harness.reconcile(
        PodPoolFixtures.withPools(FabricFixture.generate(random).desiredState(), random),
        faults(random));
    scenario.harness.reconcile(
        PodPoolFixtures.withPools(FabricFixture.generate(random).desiredState(), random),
        faults(random));

    var more = AuthorityHarness.records(scenario.harness.authority.history());
    assertNoVersionRegression(published, more);
    var all = new ArrayList<>(published);
    all.addAll(more);
    var trustedView = view(all);
    var activeGrants =
        liveGrants(all).stream()
            .filter(grant -> !trustedView.isRevoked(grant.recordKey()))
            .toList();
    assertUniqueAllocations(activeGrants);
    assertThat(grants(trustedView).values()).containsExactlyInAnyOrderElementsOf(activeGrants);
    var addresses = new TreeMap<Object, RecordSubjectId>();
    for (var decoded : AuthorityHarness.decode(all)) {
      if (decoded.payload() instanceof NodeGrant grant) {
        var subject = decoded.header().subject();
        assertThat(addresses.merge(grant.fabricAddress(), subject, (one, _) -> one))
            .as("seed %d: an address is never reassigned to another node", seed)
            .isEqualTo(subject);
      }
    }
  }

  @Example
  void allocatesNothingTwiceAfterLossBetweenRevocationAndRoster() {
    allocatesNothingTwiceAfterJournalLossAtAnyPoint(-8432);
  }

  /**
   * The signing key is lost together with the journal. The root key first authorizes a new
   * authority key and later revokes the old key.
   */
  @Property(tries = TRIES)
  void republishesSameStateWithNewAuthorityKey(@ForAll long seed) {
    var random = new Random(seed);
    var scenario = new Scenario(random);
    var old = AUTHORITY;
    var next = NEW_AUTHORITY;
    var first = root(1, new TrustBundle(List.of(old)));
    var before = view(scenario.published(), first);

    var rebuilt =
        RebuiltJournal.of("beijing", ROOT, AUTHORITY, withTrust(scenario.published(), first));
    var newHarness = new AuthorityHarness(random, new CheapSigner(NEW_AUTHORITY));
    newHarness.restore(rebuilt.history());
    newHarness.reconcile(scenario.last, faults(random));

    var more = AuthorityHarness.records(newHarness.authority.history());
    assertThat(more).allMatch(record -> record.header().writer().equals(NEW_AUTHORITY));
    var all = scenario.publishedPlus(more);
    var both = root(2, new TrustBundle(List.of(old, next)));
    assertThat(grants(view(all, both)))
        .as("with both authority keys in the trust bundle")
        .isEqualTo(grants(before));
    var revocation = root(1, new Revocation(AUTHORITY, "its key is lost"));
    var after = view(all, both, revocation);
    assertThat(grants(after))
        .as("after the old authority key is revoked")
        .isEqualTo(grants(before));
    assertThat(settings(after)).isEqualTo(settings(before));
    assertThat(revoked(after)).containsAll(revoked(before)).contains(AUTHORITY);
  }

  /** An authority that has applied a sequence of random desired states under injected faults. */
  private static final class Scenario {
    final AuthorityHarness harness;
    final DesiredState last;
    private final List<SignedRecord> published;

    Scenario(Random random) {
      harness = new AuthorityHarness(random);
      var desired = FabricFixture.generate(random).desiredState();
      for (int step = 0; step < STEPS; step++) {
        desired = FabricFixture.generate(random).desiredState();
        harness.reconcile(desired, faults(random));
      }
      last = desired;
      published = AuthorityHarness.records(harness.authority.history());
    }

    /**
     * Feeds the published records back to the entities until no new events result. Each round may
     * reveal the owners of more records.
     */
    void recoverRecords(Faults faults) {
      int before;
      do {
        before = harness.events();
        harness.recoverRecords(harness.slotOwners(), newest(published), faults);
      } while (harness.events() > before);
    }

    List<SignedRecord> published() {
      return published;
    }

    List<SignedRecord> publishedPlus(Collection<SignedRecord> more) {
      var all = new ArrayList<>(published);
      all.addAll(more);
      return all;
    }
  }

  private static Faults faults(Random random) {
    return random.nextBoolean()
        ? Faults.NONE
        : new Faults(
            random.nextDouble() * 0.3, random.nextDouble() * 0.3, random.nextDouble() * 0.3);
  }

  /**
   * Returns the backup with the start of a new epoch appended, as {@code
   * BackupRestoreEventAppender} does during a restore.
   */
  private static List<JournaledEvent> imported(List<JournaledEvent> backup) {
    var imported = new ArrayList<>(backup);
    if (!backup.isEmpty()) {
      var cluster = new EntityId(EntityKind.FABRIC, "beijing");
      imported.add(new JournaledEvent(cluster, new FabricEvent.EpochStarted(epoch(backup) + 1)));
    }
    return imported;
  }

  /**
   * Returns the index of the event that first publishes the fabric settings. The fabric does not
   * exist before that event.
   */
  private static int first(List<JournaledEvent> history) {
    for (int i = 0; i < history.size(); i++) {
      if (history.get(i).event() instanceof FabricEvent.Published) {
        return i;
      }
    }
    throw new AssertionError("the fabric settings were never published");
  }

  private static long epoch(List<JournaledEvent> history) {
    return history.stream()
        .mapToLong(each ->
            switch (each.event()) {
              case FabricEvent.Created created -> created.epoch();
              case FabricEvent.EpochStarted(var epoch) -> epoch;
              default -> 0;
            })
        .max()
        .orElse(0);
  }

  private static SortedMap<RecordSubjectId, NodeGrant> grants(TrustedFabricView view) {
    var grants = new TreeMap<RecordSubjectId, NodeGrant>();
    view.grants().forEach((subject, grant) -> grants.put(subject, grant.payload()));
    return grants;
  }

  /**
   * Returns the fabric settings without the connectors that have no grant, because the records
   * contain too little information to rebuild those connectors.
   */
  private static FabricSettings settings(TrustedFabricView view) {
    var payload = Objects.requireNonNull(view.settings()).payload();
    var granted = new TreeMap<>(payload.connectors());
    granted.keySet().removeIf(connector -> view.grant(connector) == null);
    return new FabricSettings(
        payload.cluster(),
        payload.clusterCidrs(),
        payload.serviceCidrs(),
        payload.fabricCidr(),
        granted,
        payload.mtu(),
        CloudPodNetworkSettings.NONE,
        ConnectorPorts.DEFAULT,
        FabricDnsSettings.DEFAULT,
        false);
  }

  private static SortedSet<RecordPublicKey> revoked(TrustedFabricView view) {
    var keys = new TreeSet<>(List.of(AUTHORITY, NEW_AUTHORITY));
    for (int node = 0; node < 6; node++) {
      for (int generation = 0; generation < 3; generation++) {
        keys.add(FabricFixture.keys(node, generation).recordKey());
      }
    }
    keys.removeIf(key -> !view.isRevoked(key));
    return keys;
  }

  private static TrustedFabricView view(Collection<SignedRecord> records) {
    return TrustedFabricView.of(
        AuthorityHarness.decode(List.copyOf(newest(List.copyOf(records)))), AUTHORITY);
  }

  private static TrustedFabricView view(List<SignedRecord> records, DecodedRecord... trust) {
    var decoded = new ArrayList<>(AuthorityHarness.decode(List.copyOf(newest(records))));
    decoded.addAll(List.of(trust));
    return TrustedFabricView.of(decoded, ROOT);
  }

  private static List<SignedRecord> withTrust(List<SignedRecord> published, DecodedRecord trust) {
    var all = new ArrayList<>(published);
    all.add(new CheapSigner(ROOT).sign(trust.header(), trust.payload()));
    return all;
  }

  private static DecodedRecord root(long number, io.selvedge.model.Payload payload) {
    var subject = new RecordSubjectId("beijing", "root");
    return new DecodedRecord(
        new RecordHeader(
            payload.type(),
            subject,
            ROOT,
            new ReplicationScope.Fabric(),
            new RecordVersion(1, number)),
        payload);
  }
}
