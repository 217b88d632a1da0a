// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Observation;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The trusted state that a node derives from its stored records. It depends only on the set of records and the root key, not on the order of arrival. Records that no grant authorizes, or that were signed with a revoked key, are stored but not trusted. A record becomes trusted as soon as its grant arrives.
 * <p>Immutable. Two views are equal if their trusted state is equal.
 */
public final class View {
    private static final Scope FABRIC = new Scope.Fabric();

    private final RecordKey root;
    private final Map<Scope, List<DecodedRecord>> held;
    private final Trust trust;
    private final @Nullable Believed<FabricSettings> settings;
    private final Grants grants;
    private final SortedMap<String, Believed<Community>> communities;
    private final PeerEndpoints sightings;

    private View(
            RecordKey root,
            Map<Scope, List<DecodedRecord>> held,
            Trust trust,
            @Nullable Believed<FabricSettings> settings,
            Grants grants,
            SortedMap<String, Believed<Community>> communities,
            PeerEndpoints sightings) {
        this.root = root;
        this.held = held;
        this.trust = trust;
        this.settings = settings;
        this.grants = grants;
        this.communities = communities;
        this.sightings = sightings;
    }

    /**
     * A trusted payload and a reference to its record, formatted as {@code type subject@version}.
     */
    public record Believed<P extends Payload>(P payload, String record) {
        static <P extends Payload> Believed<P> of(P says, Subject subject, Version version) {
            return new Believed<>(says, says.type() + " " + subject + "@" + version);
        }
    }

    /**
     * Builds the view from decoded records, with the given root key as the trust anchor.
     */
    public static View of(Collection<DecodedRecord> statements, RecordKey root) {
        var held = new HashMap<Scope, List<DecodedRecord>>();
        for (var statement : statements) {
            held.computeIfAbsent(statement.header().scope(), _ -> new ArrayList<>()).add(statement);
        }
        return of(held, root);
    }

    private static View of(Map<Scope, List<DecodedRecord>> held, RecordKey root) {
        var trust = Trust.of(root, held);
        var settings =
                AuthorityClaim.first(
                        FabricSettings.class, held.getOrDefault(FABRIC, List.of()), trust);
        var claims = new ArrayList<AuthorityClaim<NodeGrant>>();
        var nodes = new ArrayList<Subject>();
        var communities = new TreeMap<String, Believed<Community>>();
        held.forEach((scope, said) -> {
            if (scope instanceof Scope.OfNode(var node)) {
                nodes.add(node);
                var claim = AuthorityClaim.first(NodeGrant.class, said, trust);
                if (claim != null) {
                    claims.add(claim);
                }
            } else if (scope instanceof Scope.OfCommunity(var name)) {
                putCommunity(communities, name, said, trust);
            }
        });
        var grants = Grants.of(claims);
        var believed = settings == null ? null : settings.believed();
        var sightings = new PeerEndpoints().with(nodes, held, grants, overlay(believed));
        return new View(root, held, trust, believed, grants, communities, sightings);
    }

    /**
     * Returns the view after some scopes changed. The result equals that of {@link #of} for all current records. A change to one node is cheap, whereas a change to trust or settings rebuilds the whole view.
     * @param changed all current records of each scope that changed
     */
    public View update(Map<Scope, List<DecodedRecord>> changed) {
        var now = new HashMap<>(held);
        boolean rebuild = false;
        var others = new HashSet<Scope>();
        for (var change : changed.entrySet()) {
            var after = List.copyOf(change.getValue());
            var before =
                    after.isEmpty() ? now.remove(change.getKey()) : now.put(change.getKey(), after);
            if (!after.equals(before)) {
                rebuild |=
                        change.getKey().equals(FABRIC)
                                || trust.hangsOn(after)
                                || (before != null && trust.hangsOn(before));
                others.add(change.getKey());
            }
        }
        return rebuild ? of(now, root) : others.isEmpty() ? this : within(now, others);
    }

    /**
     * Returns the view that would result from also storing the given record.
     */
    public View with(SignedRecord record) {
        var after = new ArrayList<>(held(record.scope()));
        Revocations.statement(record).ifPresent(after::add);
        return update(Map.of(record.scope(), after));
    }

    /**
     * Recomputes the given node and Community scopes. Trust and settings must be unchanged.
     */
    private View within(Map<Scope, List<DecodedRecord>> now, Set<Scope> changed) {
        var claims = new TreeMap<Subject, Optional<AuthorityClaim<NodeGrant>>>();
        var nodes = new TreeSet<Subject>();
        var communitiesNow = new TreeMap<>(communities);
        for (var scope : changed) {
            var said = now.getOrDefault(scope, List.of());
            if (scope instanceof Scope.OfNode(var node)) {
                nodes.add(node);
                var claim = AuthorityClaim.first(NodeGrant.class, said, trust);
                if (!Objects.equals(claim, grants.claim(node))) {
                    claims.put(node, Optional.ofNullable(claim));
                }
            } else if (scope instanceof Scope.OfCommunity(var name)) {
                putCommunity(communitiesNow, name, said, trust);
            }
        }
        var grantsNow = claims.isEmpty() ? grants : grants.with(claims);
        if (!claims.isEmpty()) {
            nodes.addAll(touched(grants, grantsNow, now.keySet()));
        }
        var sightingsNow =
                nodes.isEmpty()
                        ? sightings
                        : sightings.with(nodes, now, grantsNow, overlay(settings));
        return new View(root, now, trust, settings, grantsNow, communitiesNow, sightingsNow);
    }

    /**
     * Returns the nodes whose trusted endpoints may be affected by a change of grants.
     */
    private static Set<Subject> touched(Grants before, Grants after, Set<Scope> scopes) {
        Set<Subject> touched = new HashSet<>(after.changedSince(before));
        boolean connectors =
                touched.stream()
                        .anyMatch(node -> before.isConnector(node) || after.isConnector(node));
        if (connectors) {
            scopes.forEach(scope -> {
                if (scope instanceof Scope.OfNode(var node)) {
                    touched.add(node);
                }
            });
        }
        return touched;
    }

    private static void putCommunity(
            Map<String, Believed<Community>> communities,
            String name,
            List<DecodedRecord> said,
            Trust trust) {
        var claim = AuthorityClaim.first(Community.class, said, trust);
        if (claim == null) {
            communities.remove(name);
        } else {
            communities.put(name, claim.believed());
        }
    }

    private static NonUnderlayCidrs overlay(@Nullable Believed<FabricSettings> settings) {
        return new NonUnderlayCidrs(settings == null ? null : settings.payload());
    }

    /**
     * Returns all decoded records of a scope, including untrusted ones.
     */
    public List<DecodedRecord> held(Scope scope) {
        return held.getOrDefault(scope, List.of());
    }

    public Trust trust() {
        return trust;
    }

    /**
     * Returns the rules that decide which records in a scope are garbage.
     */
    public RecordGcRules deaths(Scope scope) {
        return RecordGcRules.in(scope, held(scope), trust);
    }

    /**
     * Returns whether a record should be deleted, based on the stored records of its scope.
     */
    public boolean isDead(SignedRecord record) {
        return !RecordGcRules.areImmortal(record.header().type())
                && deaths(record.scope()).include(record);
    }

    /**
     * Returns the highest epoch in which an authority has published fabric settings, or 0. The epoch increases when the journal is restored or rebuilt.
     */
    public long epoch() {
        return held.getOrDefault(FABRIC, List.of()).stream()
                .filter(said -> said.payload() instanceof FabricSettings)
                .map(DecodedRecord::header)
                .filter(header -> isAuthority(header.writer()) && !isRevoked(header.writer()))
                .mapToLong(header -> header.version().epoch())
                .max()
                .orElse(0);
    }

    /**
     * Returns the fabric settings, or null if they are not yet known.
     */
    public @Nullable Believed<FabricSettings> settings() {
        return settings;
    }

    public SortedMap<Subject, Believed<NodeGrant>> grants() {
        return grants.believed();
    }

    public @Nullable Believed<NodeGrant> grant(Subject node) {
        return grants.believed(node);
    }

    public @Nullable Believed<Endpoint> endpoint(Subject node) {
        return sightings.endpoint(node);
    }

    public @Nullable Believed<Observation> observation(Subject node) {
        return sightings.observation(node);
    }

    public @Nullable Believed<NatMapping> mapping(Subject node) {
        return sightings.mapping(node);
    }

    /**
     * Returns the active connectors that a node reports, starting with the connector through which it sends. Empty if the node has reported none.
     */
    public List<Subject> connectorsOf(Subject node) {
        var said = sightings.connectors(node);
        return said == null ? List.of() : said.payload().connectors();
    }

    /**
     * Returns the pods that a node reports, excluding addresses outside its granted pod CIDRs.
     */
    public LocalPods pods(Subject node) {
        return SelfReportedState.pods(this, node);
    }

    /**
     * Returns the latencies to its peers that a node reports.
     */
    public PeerLatencies links(Subject node) {
        return SelfReportedState.links(this, node);
    }

    /**
     * Returns the nodes whose records were added, changed or removed since an earlier view.
     */
    @SuppressWarnings("ReferenceEquality") // a scope's list is replaced when it changes
    public Set<Subject> rewrittenSince(View before) {
        var nodes = new HashSet<Subject>();
        for (var view : held == before.held ? List.<View>of() : List.of(this, before)) {
            for (var scope : view.held.keySet()) {
                if (scope instanceof Scope.OfNode(var node)
                        && held.get(scope) != before.held.get(scope)) {
                    nodes.add(node);
                }
            }
        }
        return nodes;
    }

    public SortedMap<String, Believed<Community>> communities() {
        return Collections.unmodifiableSortedMap(communities);
    }

    /**
     * Returns the node whose trusted grant has this fabric address, or null.
     */
    public @Nullable Subject nodeAt(IpAddress fabricAddress) {
        return grants.nodeAt(fabricAddress);
    }

    /**
     * Returns the only node whose pod CIDRs overlap the prefix, or null if there are none or several.
     */
    public @Nullable Subject podsIn(Cidr prefix) {
        return grants.podsIn(prefix);
    }

    /**
     * Returns the node whose trusted grant has this record key, or null.
     */
    public @Nullable Subject writerOf(RecordKey key) {
        return grants.writerOf(key);
    }

    /**
     * Returns whether the key belongs to the root or to a listed authority, even a revoked one.
     */
    public boolean isAuthority(RecordKey key) {
        return trust.isAuthority(key);
    }

    public boolean isRevoked(RecordKey key) {
        return trust.isRevoked(key);
    }

    /**
     * Returns the members of a Community. A node is a member only if the Community lists the node and the node's grant lists the Community.
     */
    public SortedSet<Subject> members(String community) {
        var members = new TreeSet<Subject>();
        var record = communities.get(community);
        if (record != null) {
            members.addAll(record.payload().members());
            members.removeIf(node -> !isMember(node, community));
        }
        return members;
    }

    /**
     * Returns whether the node is among the {@link #members} of the Community.
     */
    public boolean isMember(Subject node, String community) {
        var record = communities.get(community);
        var grant = grants.believed(node);
        return record != null
                && grant != null
                && record.payload().members().contains(node)
                && grant.payload().communities().contains(community);
    }

    /**
     * Returns the backbone peers of a node. Two nodes are backbone peers only if each node's grant lists the other.
     */
    public SortedSet<Subject> backbone(Subject node) {
        var own = grants.believed(node);
        var peers = new TreeSet<Subject>();
        if (own != null) {
            for (var peer : own.payload().backbone()) {
                var grant = grants.believed(peer);
                if (grant != null && grant.payload().backbone().contains(node)) {
                    peers.add(peer);
                }
            }
        }
        return peers;
    }

    /**
     * Returns the scopes that {@code self} must replicate. Cloud nodes replicate all scopes.
     */
    public Subscriptions subscriptions(Subject self) {
        return Subscriptions.of(self, this);
    }

    /**
     * Returns the scopes that a node is authorized to read.
     */
    public ScopeAcl clearance(Subject node) {
        return ScopeAcl.of(node, this);
    }

    /**
     * Returns the differences from an earlier view. The cost is linear in the size of both views.
     */
    public ViewChange since(View before) {
        return new ViewChange(
                grants.changedSince(before.grants),
                sightings.changedSince(before.sightings),
                SortedMapDiff.differing(before.communities, communities));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof View that
                && trust.equals(that.trust)
                && Objects.equals(settings, that.settings)
                && grants().equals(that.grants())
                && communities.equals(that.communities)
                && sightings.equals(that.sightings)
                && epoch() == that.epoch();
    }

    @Override
    public int hashCode() {
        return Objects.hash(settings, communities);
    }
}
