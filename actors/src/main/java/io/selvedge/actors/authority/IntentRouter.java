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
import io.selvedge.actors.fabric.FabricMemberIndex;
import io.selvedge.actors.fabric.FabricPrefixCandidates;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.publication.RecordOwnership;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.RecordCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Translates an intent (the desired state of the fabric) into commands for the authority's
 * entities.
 *
 * <p>{@link #fabricCommands} creates the commands for the Fabric entity, which must be sent first.
 * After the Fabric entity has accepted the intent, its directory provides the uid of each node, and
 * {@link #route} creates the commands for all other entities. Commands may be repeated in any
 * order. The caller repeats them until no entity persists a new event.
 */
public final class IntentRouter {
    private final Intent intent;
    private final PersistentSortedMap<String, ServiceIntent> serviceParts;
    private final SortedMap<String, NodeKeys> keys;
    private final SortedSet<String> revoked;
    private final String digest;
    private final int chunkSize;
    private final IntentRouterCache cache;

    /**
     * Creates a router for a desired state (intent) in which no node's keys are revoked.
     *
     * @param keys the registered keys of each node, by node name
     */
    public IntentRouter(Intent intent, SortedMap<String, NodeKeys> keys) {
        this(intent, keys, new TreeSet<>(), MessageChunks.MAX_BYTES);
    }

    /**
     * Creates a router that reuses the digest and service specs that were computed for the previous
     * desired state (intent).
     *
     * @param revoked the names of the nodes that are removed because their keys were revoked
     * @param cache the cache that the caller reuses for successive intents
     */
    public IntentRouter(
            Intent intent,
            SortedMap<String, NodeKeys> keys,
            SortedSet<String> revoked,
            IntentRouterCache cache) {
        this(intent, keys, revoked, cache, MessageChunks.MAX_BYTES);
    }

    /**
     * Creates a router with a custom chunk size.
     *
     * @param chunkSize the approximate maximum size of the changes in one command to the Fabric
     *     entity, in bytes
     */
    IntentRouter(
            Intent intent,
            SortedMap<String, NodeKeys> keys,
            SortedSet<String> revoked,
            int chunkSize) {
        this(intent, keys, revoked, new IntentRouterCache(), chunkSize);
    }

    private IntentRouter(
            Intent intent,
            SortedMap<String, NodeKeys> keys,
            SortedSet<String> revoked,
            IntentRouterCache cache,
            int chunkSize) {
        this.intent = intent;
        this.serviceParts = cache.split(intent);
        this.revoked = Collections.unmodifiableSortedSet(new TreeSet<>(revoked));
        this.keys = Collections.unmodifiableSortedMap(new TreeMap<>(keys));
        this.digest = cache.digest(this.intent, this.keys);
        this.chunkSize = chunkSize;
        this.cache = cache;
    }

    /**
     * The commands to send to entities, and the problems to report to the operator.
     *
     * @param problems messages that each describe an error and its fix
     */
    public record RoutedCommands(List<CommandEnvelope> outgoing, List<String> problems) {
        public RoutedCommands {
            outgoing = List.copyOf(outgoing);
            problems = List.copyOf(problems);
        }
    }

    /**
     * Returns the commands that apply the desired state (intent) to the Fabric entity. They must be
     * sent in order.
     *
     * <p>A large change is split into several commands, which do not yet make the intent current.
     * In that case, send them, read the node directory again and call this method again to get the
     * final command.
     *
     * @param known the current directory of the fabric's nodes
     * @param localRoutes the prefixes that the authority's host already has routes to
     * @param randomBytes 32 random bytes
     */
    public RoutedCommands fabricCommands(
            FabricMemberIndex known, SortedSet<Cidr> localRoutes, Bytes randomBytes) {
        var fabric = intent.fabric();
        if (MessageChunks.size(fabric.toString()) > MessageChunks.MAX_BYTES) {
            return new RoutedCommands(
                    List.of(), List.of(tooLargeMessage("Fabric", fabric.cluster())));
        }
        boolean isNew = known.mandate().equals(IntentVersion.NONE);
        var taken = isNew ? FabricPrefixCandidates.taken(localRoutes) : new TreeSet<Cidr>();
        var chunks =
                MessageChunks.of(
                        FabricInventoryChange.between(
                                known, intent, cache.unnamedServices(serviceParts, known)),
                        FabricInventoryChange::size,
                        chunkSize);
        boolean complete = chunks.size() <= 1;
        long baseRevision = known.mandate().revision();
        var outgoing = new ArrayList<CommandEnvelope>();
        for (var changes : chunks.isEmpty() ? List.of(List.<FabricInventoryChange>of()) : chunks) {
            var admitted = new TreeMap<String, String>();
            var dismissed = new TreeSet<String>();
            var named = new TreeSet<EntityId>();
            for (var change : changes) {
                switch (change) {
                    case FabricInventoryChange.NodeAdded(var node, var uid) ->
                            admitted.put(node, uid);
                    case FabricInventoryChange.NodeRemoved(var node) -> dismissed.add(node);
                    case FabricInventoryChange.ResourceAdded(var entity) -> named.add(entity);
                }
            }
            outgoing.add(
                    new CommandEnvelope(
                            fabric.cluster(),
                            new FabricCommand.Intend(
                                    digest,
                                    baseRevision++,
                                    complete,
                                    fabric,
                                    admitted,
                                    dismissed,
                                    named,
                                    taken,
                                    randomBytes)));
        }
        return new RoutedCommands(outgoing, List.of());
    }

    /**
     * Returns the commands that apply the desired state (intent) to the node, Community and service
     * entities. The result is empty unless the node directory shows that the Fabric entity has
     * accepted this intent.
     */
    public RoutedCommands route(FabricMemberIndex directory) {
        return route(directory, new AckedCommandCache());
    }

    /**
     * Returns the commands for the node, Community and service entities, except for commands that
     * they have already acknowledged.
     */
    public RoutedCommands route(FabricMemberIndex directory, AckedCommandCache acked) {
        return digest.equals(directory.digest())
                ? new RoutingPass(directory, acked).routes()
                : new RoutedCommands(List.of(), List.of());
    }

    /**
     * Estimates the size of a command in bytes. A service is measured by its binary encoding,
     * because its text form is long and there may be thousands of services.
     */
    private static int size(EntityCommand command) {
        return command instanceof ResourceCommand.Declare(_, var payload)
                        && !(payload instanceof Community)
                ? 2 * RecordCodec.payload(payload).size()
                : MessageChunks.size(command.toString());
    }

    /** Explains a service part that is too large although the service has been split. */
    private static String serviceTooLargeMessage(String part) {
        var service = ServiceRecordSplitter.serviceOf(part);
        return (service.equals(part)
                        ? "Service %s was not updated because its selector, external addresses and"
                                + " source ranges exceed %d bytes; remove some of them"
                        : "an endpoint of Service %s was not updated because its list of target"
                                + " ports exceeds %d bytes; use the same target ports on all"
                                + " endpoints, or split the Service")
                .formatted(service, MessageChunks.MAX_BYTES / 2);
    }

    private static String tooLargeMessage(String kind, String name) {
        return ("%s %s exceeds the maximum size of a message between cloud nodes (%d"
                        + " bytes): split it into several smaller objects")
                .formatted(kind, name, MessageChunks.MAX_BYTES);
    }

    /**
     * Returns the commands that let entities recover the records that their journals have lost.
     * Each of the given records, which were collected from nodes, is addressed to the entity that
     * published it. Send these commands at startup, before any desired state, and repeat them until
     * no entity persists a new event.
     *
     * @param owners maps each record to the entity that published it
     */
    public static List<CommandEnvelope> recoveryCommands(
            RecordOwnership owners, Collection<SignedRecord> records) {
        var byEntity = new TreeMap<EntityId, List<SignedRecord>>();
        for (var record : records) {
            byEntity.computeIfAbsent(owners.of(record.slot()), _ -> new ArrayList<>()).add(record);
        }
        var outgoing = new ArrayList<CommandEnvelope>();
        byEntity.forEach((entity, all) -> {
            for (var own : MessageChunks.of(all, SignedRecord::size, MessageChunks.MAX_BYTES)) {
                outgoing.add(new CommandEnvelope(entity, recoveryCommands(entity.kind(), own)));
            }
        });
        return outgoing;
    }

    private static EntityCommand recoveryCommands(EntityKind kind, List<SignedRecord> records) {
        return switch (kind) {
            case CLUSTER -> new FabricCommand.Found(records);
            case NODE -> new NodeCommand.Found(records);
            case COMMUNITY, SERVICE, MEMBERSHIP -> new ResourceCommand.Found(kind, records);
            case POLICY -> new PolicyCommand.Found(records);
            case TUNNEL ->
                    throw new IllegalArgumentException("a Tunnel entity does not publish records");
        };
    }

    /**
     * Collects the commands and problems during one translation of the desired state into commands
     * for the node, Community and service entities.
     */
    private final class RoutingPass {
        private final FabricMemberIndex directory;
        private final AckedCommandCache acked;
        private final Map<String, Subject> present = new TreeMap<>();
        private final List<CommandEnvelope> outgoing = new ArrayList<>();
        private final List<String> problems = new ArrayList<>();
        private final Set<String> pendingServices = new HashSet<>();

        RoutingPass(FabricMemberIndex directory, AckedCommandCache acked) {
            this.acked = acked;
            this.directory = directory;
            directory
                    .members()
                    .forEach((name, member) -> {
                        if (member.wanted()) {
                            present.put(name, new Subject(directory.cluster(), member.uid()));
                        }
                    });
        }

        RoutedCommands routes() {
            routeNodes();
            intent.communities().values().forEach(this::route);
            var services =
                    Objects.requireNonNullElseGet(
                            acked.unsettledServices(serviceParts, present, directory.named()),
                            this::allServices);
            services.forEach(this::declareService);
            intent.clusterSet()
                    .records()
                    .forEach((name, payload) ->
                            send(
                                    new EntityId(EntityKind.MEMBERSHIP, name),
                                    new ResourceCommand.Declare(directory.mandate(), payload)));
            // A membership ends through a new version of its record, never through omission.
            for (var name : named(EntityKind.COMMUNITY)) {
                removeUndeclared(EntityKind.COMMUNITY, name, intent.communities());
            }
            services.forEach(name -> removeUndeclared(EntityKind.SERVICE, name, serviceParts));
            acked.onRouted(
                    new AckedCommandCache.RoutedServices(
                            serviceParts, present, directory.named(), pendingServices));
            return new RoutedCommands(outgoing, problems);
        }

        private SortedSet<String> allServices() {
            var names = new TreeSet<>(named(EntityKind.SERVICE));
            names.addAll(serviceParts.keySet());
            return names;
        }

        private List<String> named(EntityKind kind) {
            var prefix = new EntityId(kind, "").toString();
            return directory.named().subMap(prefix, prefix + Character.MAX_VALUE).values().stream()
                    .map(EntityId::id)
                    .toList();
        }

        private void removeUndeclared(EntityKind kind, String name, Map<String, ?> declared) {
            if (!declared.containsKey(name) && directory.isNamed(kind, name)) {
                send(
                        new EntityId(kind, name),
                        new ResourceCommand.Remove(kind, directory.mandate()));
            }
        }

        private void routeNodes() {
            intent.nodes().forEach(this::checkUid);
            var communities = communitiesByNode();
            var backbone = BackboneSelector.of(intent.nodes().values());
            directory
                    .members()
                    .forEach((name, member) -> {
                        var subject = new Subject(directory.cluster(), member.uid());
                        var node = member.wanted() ? intent.nodes().get(name) : null;
                        var version = directory.mandate();
                        var none = new TreeSet<String>();
                        send(
                                new EntityId(EntityKind.NODE, subject.toString()),
                                node == null
                                        ? new NodeCommand.Remove(
                                                version,
                                                revoked.contains(name)
                                                        ? RemovalReason.REVOKED
                                                        : RemovalReason.UNDECLARED)
                                        : new NodeCommand.Declare(
                                                version,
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
                        ("node %s has uid %s, which was already used under a"
                                        + " different name; assign a unique uid")
                                .formatted(name, node.uid()));
            } else if (!node.uid().isEmpty() && !node.uid().equals(member.uid())) {
                problems.add(
                        ("node %s has uid %s in its manifest, but the fabric"
                                        + " continues to use the existing uid %s for it; remove"
                                        + " metadata.uid")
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
                            ("Community %s lists member %s, which is not in the"
                                            + " fabric; add a Node with that name or remove the"
                                            + " member")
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

        private void declareService(String name) {
            var service = serviceParts.get(name);
            if (service == null) {
                return;
            }
            send(
                    new EntityId(EntityKind.SERVICE, name),
                    new ResourceCommand.Declare(
                            directory.mandate(), cache.spec(name, service, present)));
        }

        private void send(EntityId entity, EntityCommand command) {
            if (!acked.needsSending(entity, command)) {
                return;
            }
            if (entity.kind() == EntityKind.SERVICE) {
                pendingServices.add(entity.id());
            }
            if (size(command) <= MessageChunks.MAX_BYTES) {
                outgoing.add(new CommandEnvelope(entity, command));
            } else {
                var kind = entity.kind().name();
                problems.add(
                        entity.kind() == EntityKind.SERVICE
                                ? serviceTooLargeMessage(entity.id())
                                : tooLargeMessage(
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
