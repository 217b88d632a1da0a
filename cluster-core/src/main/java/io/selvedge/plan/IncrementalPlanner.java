// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.CloudNetwork;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Believed;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes a node's plan incrementally, recomputing only the parts that depend on changed records. Each result equals {@link Planner#plan} for the same view and shares its unchanged parts with the previous plan. If nothing changes, the previous plan object is returned. Not thread-safe.
 */
public final class IncrementalPlanner {
    private final Subject self;
    private final HostConfig defaults;
    private final ViewDiff known = new ViewDiff();
    private final Peers peers;
    private final PrefixPairs pairs;
    private final Map<Subject, IpAddress> authorities = new HashMap<>();
    private SortedSet<IpAddress> unpaced = new TreeSet<>();
    private @Nullable Believed<FabricSettings> settings;
    private @Nullable Believed<NodeGrant> own;
    private @Nullable NodeBaseline ground;
    private @Nullable Parts parts;
    private @Nullable Plan plan;

    /**
     * The last plan, including the additions of {@link CloudPlanner}.
     */
    private @Nullable Plan joined;

    public IncrementalPlanner(Subject self, HostConfig defaults) {
        this.self = self;
        this.defaults = defaults;
        this.peers = new Peers(self, defaults);
        this.pairs = new PrefixPairs(self);
    }

    /**
     * Returns the plan for the view. If planning throws an exception, the cached state is discarded and the next call plans from scratch.
     */
    public Plan next(View view) {
        try {
            return planned(view);
        } catch (RuntimeException bug) {
            forget();
            throw bug;
        }
    }

    @SuppressWarnings("ReferenceEquality") // Parts are replaced when they change.
    private Plan planned(View view) {
        var settings = served(view.settings());
        if (settings == null) {
            forget();
            return new Plan(
                    self,
                    null,
                    new TreeMap<>(),
                    new TreeMap<>(),
                    new TreeMap<>(),
                    new TreeMap<>(),
                    new TreeMap<>(),
                    new TreeMap<>(),
                    CloudPlan.NONE);
        }
        var own = granted(view.grant(self));
        if (own == null || !defaults.serves(own.payload().fabricAddress().asCidr())) {
            forget();
            return closed(NodeBaseline.of(settings, null, new TreeSet<>(), defaults));
        }
        var changes = known.learn(view);
        var ground = groundOf(settings, own, unpaced(own.payload(), changes));
        peers.update(view, settings, own, changes);
        pairs.update(
                view,
                own.payload(),
                settings.payload().cloud().attaches(own.payload()),
                ground,
                changes);
        var before = parts;
        var bare = take(own, ground);
        if (settings.payload().cloud().equals(CloudNetwork.NONE)) {
            return bare;
        }
        boolean moved =
                settings.payload().hasStandby()
                        && joined != null
                        && !joined.cloud().connector().isEmpty()
                        && !changes.sighted().isEmpty();
        if (joined == null || parts != before || !changes.grants().isEmpty() || moved) {
            var next = new CloudPlanner(bare, view, settings, own.payload(), defaults).plan();
            joined = next.equals(joined) ? joined : next;
        }
        return Objects.requireNonNull(joined);
    }

    private @Nullable Believed<FabricSettings> served(@Nullable Believed<FabricSettings> believed) {
        if (believed == null || defaults.ipv6()) {
            return believed;
        }
        var says = believed.payload();
        return new Believed<>(
                new FabricSettings(
                        says.cluster(),
                        defaults.served(says.clusterCidrs()),
                        defaults.served(says.serviceCidrs()),
                        says.fabricCidr(),
                        says.connectors(),
                        says.mtu(),
                        says.lanKey(),
                        says.cloud(),
                        says.ports()),
                believed.record());
    }

    private @Nullable Believed<NodeGrant> granted(@Nullable Believed<NodeGrant> believed) {
        if (believed == null || defaults.ipv6()) {
            return believed;
        }
        var says = believed.payload();
        return new Believed<>(
                new NodeGrant(
                        says.name(),
                        says.roles(),
                        says.site(),
                        says.zone(),
                        says.region(),
                        says.fabricAddress(),
                        defaults.served(says.podCidrs()),
                        says.publicAddresses(),
                        says.communities(),
                        says.backbone(),
                        says.recordKey(),
                        says.ikeKey(),
                        says.possession(),
                        says.access(),
                        says.publicPort()),
                believed.record());
    }

    private SortedSet<IpAddress> unpaced(NodeGrant own, ViewDiff.Changes changes) {
        changes.grants()
                .forEach((node, change) -> {
                    var grant = change.after();
                    if (grant != null && grant.payload().hasAuthority()) {
                        authorities.put(node, grant.payload().fabricAddress());
                    } else {
                        authorities.remove(node);
                    }
                });
        var all = new TreeSet<IpAddress>();
        if (own.isHub()) {
            all.add(own.fabricAddress());
            all.addAll(authorities.values());
        }
        return all;
    }

    private NodeBaseline groundOf(
            Believed<FabricSettings> settings,
            Believed<NodeGrant> own,
            SortedSet<IpAddress> unpaced) {
        var standing = ground;
        if (standing == null
                || !settings.equals(this.settings)
                || !own.equals(this.own)
                || !unpaced.equals(this.unpaced)) {
            standing = NodeBaseline.of(settings, own, unpaced, defaults);
        }
        this.settings = settings;
        this.own = own;
        this.unpaced = unpaced;
        ground = standing;
        return standing;
    }

    private Plan take(Believed<NodeGrant> own, NodeBaseline ground) {
        var next =
                new Parts(
                        ground,
                        pairs.filter(),
                        peers.resources(Daemon.RELAY),
                        peers.resources(Daemon.DIRECT),
                        peers.plans());
        if (plan == null || parts == null || !next.isSame(parts)) {
            parts = next;
            plan = next.plan(self, own.payload().fabricAddress());
        }
        return plan;
    }

    /**
     * The immutable parts from which a plan is assembled.
     */
    private record Parts(
            NodeBaseline ground,
            SortedMap<String, Planned<FilterResource>> filter,
            SortedMap<String, Planned<IpsecResource>> relay,
            SortedMap<String, Planned<IpsecResource>> direct,
            SortedMap<Subject, PeerPlan> peers) {
        @SuppressWarnings("ReferenceEquality") // A map is replaced whenever it changes.
        boolean isSame(Parts other) {
            return ground == other.ground
                    && filter == other.filter
                    && relay == other.relay
                    && direct == other.direct
                    && peers == other.peers;
        }

        Plan plan(Subject self, IpAddress address) {
            return new Plan(
                    self,
                    address,
                    ground.ip(),
                    filter,
                    ground.cni(),
                    relay,
                    direct,
                    peers,
                    CloudPlan.NONE);
        }
    }

    private Plan closed(NodeBaseline ground) {
        return new Plan(
                self,
                null,
                ground.ip(),
                ground.filter(),
                ground.cni(),
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                CloudPlan.NONE);
    }

    private void forget() {
        known.forget();
        peers.forget();
        pairs.forget();
        authorities.clear();
        settings = null;
        own = null;
        ground = null;
        parts = null;
        plan = null;
        joined = null;
    }
}
