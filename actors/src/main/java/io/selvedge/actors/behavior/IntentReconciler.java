// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.AckedCommands;
import io.selvedge.actors.authority.IntentRouter;
import io.selvedge.actors.authority.IntentRouterCache;
import io.selvedge.actors.behavior.EntityMessage.Outcome;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.PublishedRecords;
import io.selvedge.actors.fabric.KeyHolders;
import io.selvedge.actors.fabric.NodeDirectory;
import io.selvedge.actors.publication.SlotOwners;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Says what is wanted to the entities of a fabric, until none decides anything more. Everything may
 * be said again at any time, also by two at once. Methods wait for answers. Owned by one thread.
 */
public final class IntentReconciler {
    /** Entities that are asked side by side. */
    private static final int WINDOW = 64;

    private static final int PASSES_MAX = 10;

    private final Entities entities;
    private final EntityId cluster;
    private final RandomGenerator random;
    private final AckedCommands confirmed = new AckedCommands();
    private final IntentRouterCache memory = new IntentRouterCache();
    private NodeDirectory known = NodeDirectory.UNBORN;

    public IntentReconciler(Entities entities, String cluster, RandomGenerator random) {
        this.entities = entities;
        this.cluster = new EntityId(EntityKind.CLUSTER, cluster);
        this.random = random;
    }

    /**
     * What is wanted.
     *
     * @param keys that nodes are registered with, by name
     * @param revoked the nodes that are not wanted because their keys were revoked
     * @param localRoutes what this host reaches already; only read when the fabric is created
     */
    public record Wish(
            Intent intent,
            SortedMap<String, NodeKeys> keys,
            SortedSet<String> revoked,
            SortedSet<Cidr> localRoutes) {
        public Wish {
            keys = Collections.unmodifiableSortedMap(new TreeMap<>(keys));
            revoked = Collections.unmodifiableSortedSet(new TreeSet<>(revoked));
            localRoutes = Collections.unmodifiableSortedSet(new TreeSet<>(localRoutes));
        }

        /** While nobody's keys were revoked. */
        public Wish(Intent intent, SortedMap<String, NodeKeys> keys, SortedSet<Cidr> localRoutes) {
            this(intent, keys, new TreeSet<>(), localRoutes);
        }
    }

    /** Nobody answered, or with a failure; all may be said again. */
    public static final class Unanswered extends Exception {
        Unanswered(Throwable cause) {
            super(String.valueOf(cause.getMessage()), cause);
        }
    }

    /**
     * Has the entities take back what the fabric holds of theirs and their journal does not know.
     * To be done before anything is wanted, or they could publish versions anew.
     */
    public void find(Collection<SignedRecord> held) throws Unanswered, InterruptedException {
        int decided = 1;
        for (int pass = 0; !held.isEmpty() && decided > 0 && pass < PASSES_MAX; pass++) {
            decided = say(IntentRouter.found(writers(held), held), new TreeSet<>(), _ -> {});
            if (decided > 0) {
                confirmed.forget();
            }
        }
    }

    /**
     * Has all be said again next time. To be done some time after nobody answered: what was said
     * then may be heard late, and undo what was said since.
     */
    public void repeat() {
        confirmed.forget();
    }

    /** Has it carried out, as far as possible; gives sentences on what is wrong. */
    public SortedSet<String> fulfil(Wish wish) throws Unanswered, InterruptedException {
        var router = new IntentRouter(wish.intent(), wish.keys(), wish.revoked(), memory);
        var problems = new TreeSet<String>();
        int passes = 0;
        int decided;
        NodeDirectory before;
        do {
            problems.clear();
            before = directory();
            decided = pass(router, before, wish.localRoutes(), problems);
        } while ((decided > 0 || !directory().agreesWith(before)) && ++passes < PASSES_MAX);
        return problems;
    }

    /** All records that stand. */
    public List<SignedRecord> published() throws Unanswered, InterruptedException {
        var asked = new TreeSet<>(List.of(cluster));
        var directory = directory();
        asked.addAll(directory.named().values());
        for (var member : directory.members().values()) {
            var node = new Subject(directory.cluster(), member.uid());
            asked.add(new EntityId(EntityKind.NODE, node.toString()));
        }
        var published = new ArrayList<SignedRecord>();
        for (var entity : asked) {
            int size;
            int read = 0;
            do {
                var standing = answer(entities.ask(entity, new PublishedRecords.From(read)));
                published.addAll(standing.records());
                read += standing.records().size();
                size = standing.size();
            } while (read < size);
        }
        return published;
    }

    private int pass(
            IntentRouter router,
            NodeDirectory directory,
            SortedSet<Cidr> localRoutes,
            SortedSet<String> problems)
            throws Unanswered, InterruptedException {
        confirmed.resume(directory.mandate());
        var chance = new byte[32];
        random.nextBytes(chance);
        var intended = router.intend(directory, localRoutes, Bytes.of(chance));
        problems.addAll(intended.problems());
        int changes = 0;
        for (var change : intended.outgoing()) {
            if (say(List.of(change), problems, _ -> {}) == 0) {
                // It was refused, or heard before: the directory will tell.
                break;
            }
            changes++;
        }
        confirmed.advance(changes);
        if (changes > 0) {
            return changes;
        }
        var routes = router.route(directory, confirmed);
        problems.addAll(routes.problems());
        return say(routes.outgoing(), problems, confirmed::confirm);
    }

    /** Read anew only when the first page tells of a change. */
    private NodeDirectory directory() throws Unanswered, InterruptedException {
        var read = page(NodeDirectory.Behind.NOBODY);
        if (known.agreesWith(read)) {
            return known;
        }
        while (!read.isWhole()) {
            var page = page(read.next());
            read = page.agreesWith(read) ? read.with(page) : page(NodeDirectory.Behind.NOBODY);
        }
        known = read;
        return read;
    }

    private NodeDirectory page(NodeDirectory.Behind behind)
            throws Unanswered, InterruptedException {
        return answer(entities.ask(cluster, behind));
    }

    /** Revocations are the word of the node that had the key. */
    private SlotOwners writers(Collection<SignedRecord> held)
            throws Unanswered, InterruptedException {
        var revoked = held.stream().flatMap(record -> SlotOwners.revoked(record.slot()).stream());
        var holders = new TreeMap<RecordKey, String>();
        for (var keys :
                MessageChunks.of(
                        revoked.toList(),
                        key -> MessageChunks.size(key.hex()),
                        MessageChunks.SIZE)) {
            holders.putAll(
                    answer(entities.ask(cluster, new KeyHolders.Of(new TreeSet<>(keys)))).uids());
        }
        return new SlotOwners(
                cluster.id(),
                key ->
                        Optional.ofNullable(holders.get(key))
                                .map(uid -> new Subject(cluster.id(), uid)));
    }

    /**
     * Says all of it, and gives how much was decided.
     *
     * @param settled takes what led to no problem
     */
    private int say(
            List<CommandEnvelope> outgoing,
            SortedSet<String> problems,
            Consumer<CommandEnvelope> settled)
            throws Unanswered, InterruptedException {
        int decided = 0;
        for (var part : MessageChunks.of(outgoing, _ -> 1, WINDOW)) {
            var answers = part.stream().map(this::send).toList();
            for (int i = 0; i < part.size(); i++) {
                var outcome = answer(answers.get(i));
                decided += outcome.decided();
                problems.addAll(outcome.problems());
                if (outcome.problems().isEmpty()) {
                    settled.accept(part.get(i));
                }
            }
        }
        return decided;
    }

    /** With what is wrong with a claim that it leads to. */
    private CompletionStage<Outcome> send(CommandEnvelope envelope) {
        return entities.send(envelope)
                .thenCompose(own ->
                        own.outgoing().isEmpty()
                                ? CompletableFuture.completedFuture(own)
                                : entities.send(own.outgoing().getFirst()).thenApply(own::and));
    }

    private static <T> T answer(CompletionStage<T> asked) throws Unanswered, InterruptedException {
        try {
            CompletableFuture<T> future = asked.toCompletableFuture();
            return future.get();
        } catch (ExecutionException failed) {
            throw new Unanswered(failed.getCause() == null ? failed : failed.getCause());
        }
    }
}
