// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static io.selvedge.actors.authority.RecordAssertions.assertNoConflictingVersions;
import static io.selvedge.actors.authority.RecordAssertions.assertUniqueAllocations;
import static io.selvedge.actors.authority.RecordAssertions.grants;
import static io.selvedge.actors.authority.RecordAssertions.liveGrants;
import static io.selvedge.actors.authority.RecordAssertions.newest;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks the invariants of the authority's entities under random desired states, message reordering
 * and crashes.
 */
class EntitiesProperties {
  private static final int TRIES = 60;
  private static final int STEPS = 8;
  private static final RecordPublicKey AUTHORITY = FabricFixture.keys(99, 0).recordKey();

  @Property(tries = TRIES)
  void publishesSameStateAsReferenceAuthority(@ForAll long seed) {
    var random = new Random(seed);
    var harness = new AuthorityHarness(random);
    var reference = new Reference();
    for (int step = 0; step < STEPS; step++) {
      var desired = FabricFixture.generate(random).desiredState();
      harness.reconcile(desired, faults(random));
      reference.reconcile(desired, random);
      var records = AuthorityHarness.records(harness.authority.journals());
      assertThat(ViewSummary.of(AuthorityHarness.decode(records), AUTHORITY))
          .as("seed %d, step %d", seed, step)
          .isEqualTo(ViewSummary.of(reference.publishedRecords, AUTHORITY));
    }
  }

  @Property(tries = TRIES)
  void writesEachSlotFromOneEntityWithIncreasingVersions(@ForAll long seed) {
    var random = new Random(seed);
    var harness = new AuthorityHarness(random);
    for (int step = 0; step < STEPS; step++) {
      harness.reconcile(FabricFixture.generate(random).desiredState(), faults(random));
    }
    var journals = harness.authority.journals();
    var owners = harness.slotOwners();
    var last = new TreeMap<RecordSlotKey, RecordVersion>();
    AuthorityHarness.published(journals)
        .forEach((entity, records) -> {
          for (var record : records) {
            assertThat(owners.of(record.slot())).isEqualTo(entity);
            var before = last.put(record.slot(), record.version());
            assertThat(before == null || before.compareTo(record.version()) < 0).isTrue();
          }
        });
    assertThat(last).isNotEmpty();
  }

  @Property(tries = TRIES)
  void neverAllocatesAddressOrPodCidrTwice(@ForAll long seed) {
    var random = new Random(seed);
    var harness = new AuthorityHarness(random);
    for (int step = 0; step < STEPS; step++) {
      harness.reconcile(
          PodPoolFixtures.withPools(FabricFixture.generate(random).desiredState(), random),
          faults(random));
    }
    var allocated = new ArrayList<Object>();
    harness
        .authority
        .journals()
        .values()
        .forEach(events ->
            events.forEach(event -> {
              switch (event) {
                case FabricEvent.AddressAllocated(_, var address) -> allocated.add(address);
                case FabricEvent.PodCidrAllocated(_, var pods) -> allocated.add(pods);
                default -> {}
              }
            }));
    assertThat(allocated).doesNotHaveDuplicates();
    assertUniqueAllocations(liveGrants(AuthorityHarness.records(harness.authority.journals())));
  }

  /**
   * Records that were published after the backup, and that the nodes still store, must remain valid
   * after the restore.
   */
  @Property(tries = TRIES)
  void staysConsistentWithPublishedRecordsAfterRestore(@ForAll long seed) {
    var random = new Random(seed);
    var harness = new AuthorityHarness(random);
    var reference = new Reference();
    Map<EntityId, List<Object>> backup = Map.of();
    int saved = random.nextInt(STEPS);
    var desired = FabricFixture.generate(random).desiredState();
    for (int step = 0; step < STEPS; step++) {
      desired = FabricFixture.generate(random).desiredState();
      harness.reconcile(desired, faults(random));
      reference.reconcile(desired, random);
      if (step == saved) {
        backup = harness.authority.journals();
      }
    }
    var stored = AuthorityHarness.records(harness.authority.journals());

    harness.restore(backup);
    harness.recoverRecords(harness.slotOwners(), newest(stored), faults(random));
    harness.reconcile(desired, faults(random));

    var all = new ArrayList<>(stored);
    all.addAll(AuthorityHarness.records(harness.authority.journals()));
    assertNoConflictingVersions(all);
    assertThat(ViewSummary.of(AuthorityHarness.decode(all), AUTHORITY))
        .as("seed %d", seed)
        .isEqualTo(ViewSummary.of(reference.publishedRecords, AUTHORITY));
    assertUniqueAllocations(grants(all));
  }

  /** All journals are lost, and only the records stored on the nodes remain. */
  @Property(tries = TRIES)
  void rebuildsLostAuthorityFromNodeRecords(@ForAll long seed) {
    var random = new Random(seed);
    var harness = new AuthorityHarness(random);
    var desired = FabricFixture.generate(random).desiredState();
    for (int step = 0; step < STEPS; step++) {
      desired = FabricFixture.generate(random).desiredState();
      harness.reconcile(desired, faults(random));
    }
    var stored = AuthorityHarness.records(harness.authority.journals());
    var before = ViewSummary.of(AuthorityHarness.decode(stored), AUTHORITY);

    harness.restore(Map.of());
    harness.recoverRecords(new RecordOwnerResolver("beijing"), newest(stored), faults(random));
    harness.reconcile(desired, faults(random));

    var all = new ArrayList<>(stored);
    all.addAll(AuthorityHarness.records(harness.authority.journals()));
    assertNoConflictingVersions(all);
    assertThat(ViewSummary.of(AuthorityHarness.decode(all), AUTHORITY))
        .as("seed %d", seed)
        .isEqualTo(before);
    assertUniqueAllocations(grants(all));
  }

  @Property(tries = TRIES)
  void keepsPoolAllocationsAfterJournalLoss(@ForAll long seed) {
    var random = new Random(seed);
    var harness = new AuthorityHarness(random);
    var desired = PodPoolFixtures.withPools(FabricFixture.generate(random).desiredState(), random);
    for (int step = 0; step < STEPS; step++) {
      desired = PodPoolFixtures.withPools(FabricFixture.generate(random).desiredState(), random);
      harness.reconcile(desired, faults(random));
    }
    var stored = AuthorityHarness.records(harness.authority.journals());

    harness.restore(Map.of());
    harness.recoverRecords(new RecordOwnerResolver("beijing"), newest(stored), faults(random));
    harness.reconcile(desired, faults(random));

    var all = new ArrayList<>(stored);
    all.addAll(AuthorityHarness.records(harness.authority.journals()));
    assertNoConflictingVersions(all);
    assertUniqueAllocations(liveGrants(all));
    var before = poolCidrs(liveGrants(stored));
    poolCidrs(liveGrants(all))
        .forEach((name, pods) ->
            assertThat(pods)
                .as("seed %d, %s", seed, name)
                .isEqualTo(before.getOrDefault(name, pods)));
  }

  /**
   * Returns the IPv6 pod CIDRs by node name, omitting nodes that have none. In these tests, IPv6
   * CIDRs only come from pools, so a node must get the same CIDRs after a recovery.
   */
  private static Map<String, List<Cidr>> poolCidrs(List<NodeGrant> grants) {
    var pods = new TreeMap<String, List<Cidr>>();
    grants.forEach(
        grant -> pods.put(grant.name(), grant.podCidrs().stream().filter(Cidr::isV6).toList()));
    pods.values().removeIf(List::isEmpty);
    return pods;
  }

  private static Faults faults(Random random) {
    return random.nextInt(4) == 0
        ? Faults.NONE
        : new Faults(
            random.nextDouble() * 0.3, random.nextDouble() * 0.3, random.nextDouble() * 0.3);
  }

  /** Runs the reference authority and collects the records that it publishes. */
  private static final class Reference {
    private final List<DecodedRecord> publishedRecords = new ArrayList<>();
    private AuthorityState state = new AuthorityState.Empty();

    void reconcile(DesiredState desired, Random random) {
      for (var event : ReferenceAuthority.decide(state, desired, random).events()) {
        state = state.evolve(event);
        if (event instanceof AuthorityEvent.Published published) {
          var header =
              new RecordHeader(
                  published.payload().type(),
                  published.subject(),
                  AUTHORITY,
                  published.scope(),
                  published.version(),
                  published.publication());
          publishedRecords.add(new DecodedRecord(header, published.payload()));
        }
      }
    }
  }
}
