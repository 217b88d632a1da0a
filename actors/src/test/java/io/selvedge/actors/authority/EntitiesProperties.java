// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static io.selvedge.actors.authority.Published.alive;
import static io.selvedge.actors.authority.Published.assertNoTwoShare;
import static io.selvedge.actors.authority.Published.assertNobodyEquivocates;
import static io.selvedge.actors.authority.Published.grants;
import static io.selvedge.actors.authority.Published.newest;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.Authority.Wish;
import io.selvedge.actors.authority.MemoryAuthority.Faults;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.publication.SlotOwners;
import io.selvedge.model.Cidr;
import io.selvedge.model.Header;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Slot;
import io.selvedge.model.Version;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks the invariants of the authority's entities under random desired states, message reordering and crashes.
 */
class EntitiesProperties {
    private static final int TRIES = 60;
    private static final int STEPS = 8;
    private static final RecordKey AUTHORITY = Wishes.keys(99, 0).recordKey();

    @Property(tries = TRIES)
    void whatIsPublishedMeansWhatOneAuthorityAloneWouldPublish(@ForAll long seed) {
        var random = new Random(seed);
        var rehearsal = new Rehearsal(random);
        var alone = new Alone();
        for (int step = 0; step < STEPS; step++) {
            var wish = Wishes.draw(random).wish();
            rehearsal.fulfil(wish, faults(random));
            alone.fulfil(wish, random);
            var records = Rehearsal.records(rehearsal.authority.journals());
            assertThat(Meaning.of(Rehearsal.statements(records), AUTHORITY))
                    .as("seed %d, step %d", seed, step)
                    .isEqualTo(Meaning.of(alone.said, AUTHORITY));
        }
    }

    @Property(tries = TRIES)
    void everySlotIsWrittenByOneEntityAndItsVersionsRise(@ForAll long seed) {
        var random = new Random(seed);
        var rehearsal = new Rehearsal(random);
        for (int step = 0; step < STEPS; step++) {
            rehearsal.fulfil(Wishes.draw(random).wish(), faults(random));
        }
        var journals = rehearsal.authority.journals();
        var writers = rehearsal.authority.writers();
        var last = new TreeMap<Slot, Version>();
        Rehearsal.published(journals)
                .forEach((entity, records) -> {
                    for (var record : records) {
                        assertThat(writers.of(record.slot())).isEqualTo(entity);
                        var before = last.put(record.slot(), record.version());
                        assertThat(before == null || before.compareTo(record.version()) < 0)
                                .isTrue();
                    }
                });
        assertThat(last).isNotEmpty();
    }

    @Property(tries = TRIES)
    void nothingIsGivenTwice(@ForAll long seed) {
        var random = new Random(seed);
        var rehearsal = new Rehearsal(random);
        for (int step = 0; step < STEPS; step++) {
            rehearsal.fulfil(Pools.in(Wishes.draw(random).wish(), random), faults(random));
        }
        var given = new ArrayList<Object>();
        rehearsal
                .authority
                .journals()
                .values()
                .forEach(events ->
                        events.forEach(event -> {
                            switch (event) {
                                case FabricEvent.AddressGiven(_, var address) -> given.add(address);
                                case FabricEvent.PodsGiven(_, var pods) -> given.add(pods);
                                default -> {}
                            }
                        }));
        assertThat(given).doesNotHaveDuplicates();
        assertNoTwoShare(alive(Rehearsal.records(rehearsal.authority.journals())));
    }

    /**
     * Records that were published after the backup, and that the nodes still store, must remain valid after the restore.
     */
    @Property(tries = TRIES)
    void aRestoredBackupContradictsNothingThatWasPublished(@ForAll long seed) {
        var random = new Random(seed);
        var rehearsal = new Rehearsal(random);
        var alone = new Alone();
        Map<EntityId, List<Object>> backup = Map.of();
        int saved = random.nextInt(STEPS);
        var wish = Wishes.draw(random).wish();
        for (int step = 0; step < STEPS; step++) {
            wish = Wishes.draw(random).wish();
            rehearsal.fulfil(wish, faults(random));
            alone.fulfil(wish, random);
            if (step == saved) {
                backup = rehearsal.authority.journals();
            }
        }
        var held = Rehearsal.records(rehearsal.authority.journals());

        rehearsal.restore(backup);
        rehearsal.find(rehearsal.authority.writers(), newest(held), faults(random));
        rehearsal.fulfil(wish, faults(random));

        var all = new ArrayList<>(held);
        all.addAll(Rehearsal.records(rehearsal.authority.journals()));
        assertNobodyEquivocates(all);
        assertThat(Meaning.of(Rehearsal.statements(all), AUTHORITY))
                .as("seed %d", seed)
                .isEqualTo(Meaning.of(alone.said, AUTHORITY));
        assertNoTwoShare(grants(all));
    }

    /**
     * All journals are lost, and only the records stored on the nodes remain.
     */
    @Property(tries = TRIES)
    void aLostAuthorityIsBuiltAgainFromTheFabric(@ForAll long seed) {
        var random = new Random(seed);
        var rehearsal = new Rehearsal(random);
        var wish = Wishes.draw(random).wish();
        for (int step = 0; step < STEPS; step++) {
            wish = Wishes.draw(random).wish();
            rehearsal.fulfil(wish, faults(random));
        }
        var held = Rehearsal.records(rehearsal.authority.journals());
        var before = Meaning.of(Rehearsal.statements(held), AUTHORITY);

        rehearsal.restore(Map.of());
        rehearsal.find(new SlotOwners("beijing"), newest(held), faults(random));
        rehearsal.fulfil(wish, faults(random));

        var all = new ArrayList<>(held);
        all.addAll(Rehearsal.records(rehearsal.authority.journals()));
        assertNobodyEquivocates(all);
        assertThat(Meaning.of(Rehearsal.statements(all), AUTHORITY))
                .as("seed %d", seed)
                .isEqualTo(before);
        assertNoTwoShare(grants(all));
    }

    @Property(tries = TRIES)
    void aLostAuthorityGivesNothingOfWhatNodesHaveToOthers(@ForAll long seed) {
        var random = new Random(seed);
        var rehearsal = new Rehearsal(random);
        var wish = Pools.in(Wishes.draw(random).wish(), random);
        for (int step = 0; step < STEPS; step++) {
            wish = Pools.in(Wishes.draw(random).wish(), random);
            rehearsal.fulfil(wish, faults(random));
        }
        var held = Rehearsal.records(rehearsal.authority.journals());

        rehearsal.restore(Map.of());
        rehearsal.find(new SlotOwners("beijing"), newest(held), faults(random));
        rehearsal.fulfil(wish, faults(random));

        var all = new ArrayList<>(held);
        all.addAll(Rehearsal.records(rehearsal.authority.journals()));
        assertNobodyEquivocates(all);
        assertNoTwoShare(alive(all));
        var before = ofPools(alive(held));
        ofPools(alive(all))
                .forEach((name, pods) ->
                        assertThat(pods)
                                .as("seed %d, %s", seed, name)
                                .isEqualTo(before.getOrDefault(name, pods)));
    }

    /**
     * Returns the IPv6 pod CIDRs by node name, omitting nodes that have none. In these tests, IPv6 CIDRs only come from pools, so a node must get the same CIDRs after a recovery.
     */
    private static Map<String, List<Cidr>> ofPools(List<NodeGrant> grants) {
        var pods = new TreeMap<String, List<Cidr>>();
        grants.forEach(grant ->
                pods.put(grant.name(), grant.podCidrs().stream().filter(Cidr::isV6).toList()));
        pods.values().removeIf(List::isEmpty);
        return pods;
    }

    private static Faults faults(Random random) {
        return random.nextInt(4) == 0
                ? Faults.NONE
                : new Faults(
                        random.nextDouble() * 0.3,
                        random.nextDouble() * 0.3,
                        random.nextDouble() * 0.3);
    }

    /**
     * Runs the reference authority and collects the records that it publishes.
     */
    private static final class Alone {
        private final List<DecodedRecord> said = new ArrayList<>();
        private AuthorityState state = new AuthorityState.Unborn();

        void fulfil(Wish wish, Random random) {
            for (var event : Authority.decide(state, wish, random).events()) {
                state = state.evolve(event);
                if (event instanceof AuthorityEvent.Published it) {
                    var header =
                            new Header(
                                    it.payload().type(),
                                    it.subject(),
                                    AUTHORITY,
                                    it.scope(),
                                    it.version(),
                                    it.publication());
                    said.add(new DecodedRecord(header, it.payload()));
                }
            }
        }
    }
}
