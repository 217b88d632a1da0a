// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.Authority.Wish;
import io.selvedge.actors.authority.MemoryAuthority.Faults;
import io.selvedge.actors.authority.MemoryAuthority.Journaled;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.NodeDirectory;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.publication.SlotOwners;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/** Feeds wishes to all entities, as a source of intent does: again and again, until it is quiet. */
final class Rehearsal {
    private static final int PASSES_MAX = 20;

    final MemoryAuthority authority;
    private final Random random;
    private final List<CommandEnvelope> said = new ArrayList<>();

    public Rehearsal(Random random) {
        this(random, new CheapSigner(Wishes.keys(99, 0).recordKey()));
    }

    Rehearsal(Random random, Signer signer) {
        this.random = random;
        this.authority = new MemoryAuthority("beijing", signer, random);
    }

    /** Under faults first, with old messages that arrive late; then until nothing is decided. */
    void fulfil(Wish wish, Faults faults) {
        var router = router(wish);
        authority.suffer(faults);
        for (int pass = 0; pass < 2; pass++) {
            for (int late = 0; late < Math.min(3, said.size()); late++) {
                authority.send(said.get(random.nextInt(said.size())));
            }
            pass(router, wish);
        }
        authority.suffer(Faults.NONE);
        int before;
        int passes = 0;
        do {
            before = events();
            pass(router, wish);
            if (passes++ > PASSES_MAX) {
                throw new AssertionError("does not come to rest");
            }
        } while (events() > before);
    }

    /** Puts all entities back; whoever spoke to them before is gone with them. */
    void restore(Map<EntityId, List<Object>> journals) {
        authority.restore(journals);
        said.clear();
    }

    /** The same, to a backup. */
    void restore(List<Journaled> backup) {
        authority.restore(backup);
        said.clear();
    }

    /**
     * Reads the fabric's records back, before anything is wanted, until all took what is theirs.
     */
    void find(SlotOwners writers, Collection<SignedRecord> held, Faults faults) {
        for (var now : List.of(faults, Faults.NONE, Faults.NONE)) {
            authority.suffer(now);
            IntentRouter.found(writers, held).forEach(authority::send);
            authority.settle();
        }
    }

    int events() {
        return authority.journals().values().stream().mapToInt(List::size).sum();
    }

    /** One that says an intent at once, or in small portions. */
    private IntentRouter router(Wish wish) {
        var keys = new TreeMap<String, NodeKeys>();
        wish.registrations()
                .forEach((name, pair) ->
                        keys.put(name, new NodeKeys(pair.recordKey(), pair.ikeKey())));
        return new IntentRouter(
                wish.intent(),
                keys,
                new TreeSet<>(),
                random.nextBoolean() ? MessageChunks.SIZE : 1 + random.nextInt(200));
    }

    private void pass(IntentRouter router, Wish wish) {
        var chance = new byte[32];
        random.nextBytes(chance);
        var known = authority.directory().orElse(NodeDirectory.UNBORN);
        router.intend(known, wish.localRoutes(), Bytes.of(chance)).outgoing().forEach(this::send);
        authority.settle();
        authority
                .directory()
                .map(router::route)
                .ifPresent(routes -> routes.outgoing().forEach(this::send));
        authority.settle();
    }

    private void send(CommandEnvelope envelope) {
        said.add(envelope);
        authority.send(envelope);
    }

    /** All that any entity ever published, by who did. */
    static Map<EntityId, List<SignedRecord>> published(Map<EntityId, List<Object>> journals) {
        var published = new TreeMap<EntityId, List<SignedRecord>>();
        journals.forEach((id, events) ->
                published.put(
                        id,
                        events.stream().map(Rehearsal::record).flatMap(Optional::stream).toList()));
        return published;
    }

    static List<SignedRecord> records(List<Journaled> history) {
        return history.stream()
                .map(Journaled::event)
                .map(Rehearsal::record)
                .flatMap(Optional::stream)
                .toList();
    }

    static List<SignedRecord> records(Map<EntityId, List<Object>> journals) {
        return published(journals).values().stream().flatMap(List::stream).toList();
    }

    static List<DecodedRecord> statements(List<SignedRecord> records) {
        return records.stream().map(record -> record.statement().orElseThrow()).toList();
    }

    private static Optional<SignedRecord> record(Object event) {
        return switch (event) {
            case FabricEvent.Published(var record) -> Optional.of(record);
            case NodeEvent.Published(var record) -> Optional.of(record);
            case ResourceEvent.Published(var record) -> Optional.of(record);
            default -> Optional.empty();
        };
    }
}
