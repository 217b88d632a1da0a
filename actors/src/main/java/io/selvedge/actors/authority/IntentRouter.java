// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.fabric.FabricPrefixes;
import io.selvedge.actors.fabric.NodeDirectory;
import io.selvedge.actors.publication.SlotOwners;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.RecordCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Who must hear what of an intent. The Cluster first ({@link #intend}); once it has taken the
 * intent in, its directory tells who everybody is, and the others hear ({@link #route}). All of it
 * may be said again, in any order: whoever feeds entities does so until none decides anything.
 */
public final class IntentRouter {
    private final Intent intent;
    private final SortedMap<String, NodeKeys> keys;
    private final SortedSet<String> revoked;
    private final String digest;
    private final int portion;
    private final IntentRouterCache memory;

    /**
     * @param keys that nodes are registered with, by name
     */
    public IntentRouter(Intent intent, SortedMap<String, NodeKeys> keys) {
        this(intent, keys, new TreeSet<>(), MessageChunks.SIZE);
    }

    /**
     * @param revoked the nodes that are not wanted because their keys were revoked
     * @param memory of whoever routes one intent after the other
     */
    public IntentRouter(
            Intent intent,
            SortedMap<String, NodeKeys> keys,
            SortedSet<String> revoked,
            IntentRouterCache memory) {
        this(intent, keys, revoked, memory, MessageChunks.SIZE);
    }

    /**
     * @param portion how much of an intent the Cluster hears at once
     */
    IntentRouter(
            Intent intent,
            SortedMap<String, NodeKeys> keys,
            SortedSet<String> revoked,
            int portion) {
        this(intent, keys, revoked, new IntentRouterCache(), portion);
    }

    private IntentRouter(
            Intent intent,
            SortedMap<String, NodeKeys> keys,
            SortedSet<String> revoked,
            IntentRouterCache memory,
            int portion) {
        this.intent = intent.inParts();
        this.revoked = Collections.unmodifiableSortedSet(new TreeSet<>(revoked));
        this.keys = Collections.unmodifiableSortedMap(new TreeMap<>(keys));
        this.digest = memory.digest(this.intent, this.keys);
        this.portion = portion;
        this.memory = memory;
    }

    /**
     * What others hear, and what an operator should know.
     *
     * @param problems sentences that name what is wrong and what to do
     */
    public record Routes(List<CommandEnvelope> outgoing, List<String> problems) {
        public Routes {
            outgoing = List.copyOf(outgoing);
            problems = List.copyOf(problems);
        }
    }

    /**
     * What the Cluster hears, in this order. The intent counts once a directory is left with
     * changes for one message; with more of them, ask for the directory again when they were heard.
     *
     * @param known of who is in the fabric now
     * @param localRoutes what the authority's host reaches already
     * @param chance 32 random bytes
     */
    public Routes intend(NodeDirectory known, SortedSet<Cidr> localRoutes, Bytes chance) {
        var fabric = intent.fabric();
        if (MessageChunks.size(fabric.toString()) > MessageChunks.SIZE) {
            return new Routes(List.of(), List.of(tooLarge("Fabric", fabric.cluster())));
        }
        boolean isNew = known.mandate().equals(IntentVersion.NONE);
        var taken = isNew ? FabricPrefixes.taken(localRoutes) : new TreeSet<Cidr>();
        var portions =
                MessageChunks.of(
                        NodeSetChange.between(known, intent), NodeSetChange::size, portion);
        boolean whole = portions.size() <= 1;
        long basis = known.mandate().revision();
        var outgoing = new ArrayList<CommandEnvelope>();
        for (var changes : portions.isEmpty() ? List.of(List.<NodeSetChange>of()) : portions) {
            var admitted = new TreeMap<String, String>();
            var dismissed = new TreeSet<String>();
            var named = new TreeSet<EntityId>();
            for (var change : changes) {
                switch (change) {
                    case NodeSetChange.Admission(var node, var uid) -> admitted.put(node, uid);
                    case NodeSetChange.Dismissal(var node) -> dismissed.add(node);
                    case NodeSetChange.Naming(var entity) -> named.add(entity);
                }
            }
            outgoing.add(
                    new CommandEnvelope(
                            fabric.cluster(),
                            new FabricCommand.Intend(
                                    digest, basis++, whole, fabric, admitted, dismissed, named,
                                    taken, chance)));
        }
        return new Routes(outgoing, List.of());
    }

    /** What the others hear; nothing while the directory is of another intent. */
    public Routes route(NodeDirectory directory) {
        return route(directory, new AckedCommands());
    }

    /** The same, less what they have confirmed. */
    public Routes route(NodeDirectory directory, AckedCommands confirmed) {
        return digest.equals(directory.digest())
                ? new Routing(directory, confirmed).routes()
                : new Routes(List.of(), List.of());
    }

    /** Of a service by its bytes: its words are long, and there may be thousands to measure. */
    private static int size(EntityCommand command) {
        return command instanceof ResourceCommand.Declare(_, ServiceSpec spec)
                ? 2 * RecordCodec.payload(spec).size()
                : MessageChunks.size(command.toString());
    }

    private static String tooLarge(String kind, String name) {
        return "%s %s is larger than what cloud nodes tell each other at once (%d bytes): make several of it"
                .formatted(kind, name, MessageChunks.SIZE);
    }

    /**
     * Who hears of the authority's records that the fabric holds. Say so after a start, before any
     * intent, and again until no entity decides anything; whoever lost records takes them back.
     *
     * @param writers of the directory, or of an authority that knows nothing any more
     */
    public static List<CommandEnvelope> found(
            SlotOwners writers, Collection<SignedRecord> records) {
        var byEntity = new TreeMap<EntityId, List<SignedRecord>>();
        for (var record : records) {
            byEntity.computeIfAbsent(writers.of(record.slot()), _ -> new ArrayList<>()).add(record);
        }
        var outgoing = new ArrayList<CommandEnvelope>();
        byEntity.forEach((entity, all) -> {
            for (var own : MessageChunks.of(all, SignedRecord::size, MessageChunks.SIZE)) {
                outgoing.add(new CommandEnvelope(entity, found(entity.kind(), own)));
            }
        });
        return outgoing;
    }

    private static EntityCommand found(EntityKind kind, List<SignedRecord> records) {
        return switch (kind) {
            case CLUSTER -> new FabricCommand.Found(records);
            case NODE -> new NodeCommand.Found(records);
            case COMMUNITY, SERVICE -> new ResourceCommand.Found(kind, records);
            case TUNNEL -> throw new IllegalArgumentException("a tunnel writes nothing");
        };
    }

    /** One routing under way. */
    private final class Routing {
        private final NodeDirectory directory;
        private final AckedCommands confirmed;
        private final Map<String, Subject> present = new TreeMap<>();
        private final List<CommandEnvelope> outgoing = new ArrayList<>();
        private final List<String> problems = new ArrayList<>();

        Routing(NodeDirectory directory, AckedCommands confirmed) {
            this.confirmed = confirmed;
            this.directory = directory;
            directory
                    .members()
                    .forEach((name, member) -> {
                        if (member.wanted()) {
                            present.put(name, new Subject(directory.cluster(), member.uid()));
                        }
                    });
        }

        Routes routes() {
            routeNodes();
            intent.communities().values().forEach(this::route);
            intent.services().forEach(this::route);
            for (var entity : directory.named().values()) {
                var wanted =
                        entity.kind() == EntityKind.COMMUNITY
                                ? intent.communities()
                                : intent.services();
                if (!wanted.containsKey(entity.id())) {
                    send(entity, new ResourceCommand.Remove(entity.kind(), directory.mandate()));
                }
            }
            return new Routes(outgoing, problems);
        }

        private void routeNodes() {
            intent.nodes().forEach(this::checkUid);
            var communities = communitiesByNode();
            var backbone = Backbone.of(intent.nodes().values());
            directory
                    .members()
                    .forEach((name, member) -> {
                        var subject = new Subject(directory.cluster(), member.uid());
                        var node = member.wanted() ? intent.nodes().get(name) : null;
                        var mandate = directory.mandate();
                        var none = new TreeSet<String>();
                        send(
                                new EntityId(EntityKind.NODE, subject.toString()),
                                node == null
                                        ? new NodeCommand.Remove(
                                                mandate,
                                                revoked.contains(name)
                                                        ? RemovalReason.REVOKED
                                                        : RemovalReason.UNDECLARED)
                                        : new NodeCommand.Declare(
                                                mandate,
                                                new NodeSpec(
                                                        node,
                                                        member.revision(),
                                                        keys.get(name),
                                                        communities.getOrDefault(name, none),
                                                        subjects(
                                                                backbone.getOrDefault(
                                                                        name, none)))));
                    });
        }

        private void checkUid(String name, NodeIntent node) {
            var member = directory.members().get(name);
            if (member == null) {
                problems.add(
                        "node %s has the uid %s, which another name had before; give it a uid of its own"
                                .formatted(name, node.uid()));
            } else if (!node.uid().isEmpty() && !node.uid().equals(member.uid())) {
                problems.add(
                        "node %s has the uid %s in its manifest, but the fabric knows it by %s and keeps that; remove metadata.uid"
                                .formatted(name, node.uid(), member.uid()));
            }
        }

        private void route(CommunityIntent community) {
            var members = new TreeSet<Subject>();
            String own = directory.cluster() + ".";
            for (var member : community.members()) {
                var subject = present.get(member.substring(member.indexOf('.') + 1));
                if (subject == null || !member.startsWith(own)) {
                    problems.add(
                            "Community %s names %s, which is no node of the fabric; add the node or take the member out"
                                    .formatted(community.name(), member));
                } else {
                    members.add(subject);
                }
            }
            send(
                    new EntityId(EntityKind.COMMUNITY, community.name()),
                    new ResourceCommand.Declare(
                            directory.mandate(), new Community(community.name(), members)));
        }

        private void route(String name, ServiceIntent service) {
            send(
                    new EntityId(EntityKind.SERVICE, name),
                    new ResourceCommand.Declare(
                            directory.mandate(), memory.spec(name, service, present)));
        }

        private void send(EntityId entity, EntityCommand command) {
            if (!confirmed.isNews(entity, command)) {
                return;
            }
            if (size(command) <= MessageChunks.SIZE) {
                outgoing.add(new CommandEnvelope(entity, command));
            } else {
                var kind = entity.kind().name();
                problems.add(
                        entity.kind() == EntityKind.SERVICE
                                ? "Service %s has more pods than a record can name, and stays as it was"
                                        .formatted(entity.id())
                                : tooLarge(
                                        kind.charAt(0) + kind.substring(1).toLowerCase(Locale.ROOT),
                                        entity.id()));
            }
        }

        private Map<String, SortedSet<String>> communitiesByNode() {
            var names = new HashMap<String, SortedSet<String>>();
            String own = directory.cluster() + ".";
            for (var community : intent.communities().values()) {
                for (var member : community.members()) {
                    if (member.startsWith(own)) {
                        names.computeIfAbsent(member.substring(own.length()), _ -> new TreeSet<>())
                                .add(community.name());
                    }
                }
            }
            return names;
        }

        private SortedSet<Subject> subjects(Collection<String> names) {
            var subjects = new TreeSet<Subject>();
            for (var name : names) {
                var subject = present.get(name);
                if (subject != null) {
                    subjects.add(subject);
                }
            }
            return subjects;
        }
    }
}
