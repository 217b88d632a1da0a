// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.dryrun.DryRunResult.Action;
import io.selvedge.dryrun.DryRunResult.PairChange;
import io.selvedge.dryrun.DryRunResult.ResourceChange;
import io.selvedge.dryrun.DryRunResult.TunnelChange;
import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.Role;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.Plan;
import io.selvedge.plan.Planner;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.lang.management.ManagementFactory;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks that a dry run predicts the changes that applying the new desired state causes. */
class DryRunTest {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final String CLUSTER = "beijing";
    private static final HostNetworkSettings HOST =
            new HostNetworkSettings(
                    "ipsec0",
                    "ipsec1",
                    "selvedge0",
                    "cni0",
                    7946,
                    7948,
                    2551,
                    0,
                    true,
                    false,
                    List.of());

    private final RecordSigner root = signer();
    private final RecordSigner signer = signer();
    private final IntentReconciler reconciler =
            new IntentReconciler(
                    new InMemoryEntityClient(
                            new InMemoryAuthority(CLUSTER, signer, new SplittableRandom(1))),
                    CLUSTER,
                    new SplittableRandom(2));
    private final TreeMap<String, NodeKeys> keys = new TreeMap<>();
    private final TreeMap<String, NodeIntent> nodes = new TreeMap<>();
    private final TreeMap<String, CommunityIntent> communities = new TreeMap<>();

    @BeforeEach
    void startWithThreeEdges() throws Exception {
        add(0, 3);
        for (int i = 0; i <= 3; i++) {
            keys.put("n" + i, new NodeKeys(signer().key(), IkeKeys.generate(RANDOM).ikeKey()));
        }
        community("line", 1, 2);
        reconcile(intent());
    }

    @Test
    void predictedChangesMatchAppliedChanges() throws Exception {
        var now = intent();
        var before = plans();
        community("line", 1, 3);
        var forecast = forecast(now, intent());

        var byRelay = "community line; relayed because no direct path is known";
        assertThat(forecast.tunnels())
                .contains(
                        new TunnelChange(Action.REMOVE, "n1", "n2", byRelay),
                        new TunnelChange(Action.ADD, "n1", "n3", byRelay));
        assertThat(forecast.pairs())
                .containsExactlyInAnyOrder(
                        new PairChange(
                                Action.REMOVE,
                                "n1",
                                "n2",
                                "10.0.1.0/24",
                                "10.0.2.0/24",
                                "community line"),
                        new PairChange(
                                Action.ADD,
                                "n1",
                                "n3",
                                "10.0.1.0/24",
                                "10.0.3.0/24",
                                "community line"));
        assertThat(forecast.nodes()).isEmpty();
        assertThat(forecast.affectedNodes()).contains("n1", "n2", "n3");

        reconcile(intent());
        var after = plans();
        for (var node : after.keySet()) {
            var added = new TreeSet<>(after.get(node));
            added.removeAll(before.get(node));
            var removed = new TreeSet<>(before.get(node));
            removed.removeAll(after.get(node));
            assertThat(resources(forecast, node, Action.ADD)).as(node).isEqualTo(added);
            assertThat(resources(forecast, node, Action.REMOVE)).as(node).isEqualTo(removed);
        }
        assertThat(forecast(intent(), intent()).resourceChanges()).isEmpty();
    }

    @Test
    void predictsUnenrolledNodeAsIfEnrolled() throws Exception {
        var now = intent();
        add(4, 4);
        community("line", 1, 2, 4);
        var forecast = forecast(now, intent());

        assertThat(forecast.nodes())
                .singleElement()
                .hasToString(
                        "NodeChange[action=add, name=n4, description=edge at site s4, pod CIDRs 10.0.4.0/24]");
        assertThat(forecast.unenrolled()).containsExactly("n4");
        assertThat(forecast.affectedNodes()).contains("n1").doesNotContain("n4");
        assertThat(forecast.resourceChanges()).containsKey("n4");
        assertThat(forecast.problems()).isEmpty();
        assertThat(forecast.summary())
                .startsWith("nodes +1, tunnels +")
                .endsWith("filter pairs +4");
    }

    @Test
    void removingNodeRemovesItsTunnels() throws Exception {
        var now = intent();
        nodes.remove("n2");
        community("line", 1);
        var forecast = forecast(now, intent());

        assertThat(forecast.nodes())
                .extracting(node -> node.action())
                .containsExactly(Action.REMOVE);
        assertThat(forecast.tunnels())
                .filteredOn(tunnel -> tunnel.action() == Action.REMOVE)
                .extracting(tunnel -> tunnel.low() + " " + tunnel.high())
                .contains("n0 n2", "n1 n2");
        assertThat(forecast.affectedNodes()).contains("n0", "n1").doesNotContain("n2");
    }

    @Test
    void predictsAllNodesAsAddedForNewFabric() {
        var snapshot =
                new FabricSnapshot(CLUSTER, root.key(), signer.key(), List.of(), new TreeMap<>());

        var forecast = DryRun.of(snapshot, null, intent(), _ -> HOST);

        assertThat(forecast.nodes()).hasSize(4);
        assertThat(forecast.unenrolled()).hasSize(4);
    }

    /** Uses ten Communities of 100 nodes each, and removes one member from one of them. */
    @Test
    void predictsThousandNodesWithinSeconds() throws Exception {
        add(4, 999);
        for (int i = 0; i < 10; i++) {
            var members = new TreeSet<String>();
            for (int node = Math.max(1, i * 100); node < (i + 1) * 100; node++) {
                members.add(CLUSTER + ".n" + node);
            }
            communities.put("c" + i, new CommunityIntent("c" + i, members));
        }
        var now = intent();
        communities.computeIfPresent(
                "c5",
                (name, all) -> {
                    var smaller = new TreeSet<>(all.members());
                    smaller.remove(CLUSTER + ".n500");
                    return new CommunityIntent(name, smaller);
                });
        var clock = ManagementFactory.getThreadMXBean();
        long start = clock.getCurrentThreadCpuTime();

        var forecast = forecast(now, intent());

        assertThat(forecast.pairs()).hasSize(99);
        var cost = Duration.ofNanos(clock.getCurrentThreadCpuTime() - start);
        assertThat(cost).isLessThan(Duration.ofSeconds(20));
    }

    private static Set<String> resources(DryRunResult forecast, String node, Action turn) {
        var resources = new TreeSet<String>();
        forecast.resourceChanges().getOrDefault(node, List.of()).stream()
                .filter(change -> change.action() == turn)
                .map(ResourceChange::resource)
                .forEach(resources::add);
        return resources;
    }

    /** Returns the resource keys in each node's plan, computed from the published records. */
    private SortedMap<String, Set<String>> plans() throws Exception {
        var decoded = records().stream().flatMap(record -> record.decode().stream()).toList();
        var view = View.of(decoded, root.key());
        var plans = new TreeMap<String, Set<String>>();
        view.grants()
                .forEach((node, grant) ->
                        plans.put(grant.payload().name(), keys(Planner.plan(node, view, HOST))));
        return plans;
    }

    private static Set<String> keys(Plan plan) {
        var keys = new TreeSet<String>();
        keys.addAll(plan.ip().keySet());
        keys.addAll(plan.filter().keySet());
        keys.addAll(plan.cni().keySet());
        keys.addAll(plan.relay().keySet());
        keys.addAll(plan.direct().keySet());
        plan.peers()
                .values()
                .forEach(peer -> peer.routes().forEach(route -> keys.add(route.key())));
        return keys;
    }

    private DryRunResult forecast(Intent now, Intent then) throws Exception {
        var snapshot = new FabricSnapshot(CLUSTER, root.key(), signer.key(), records(), keys);
        return DryRun.of(snapshot, now, then, _ -> HOST);
    }

    private List<SignedRecord> records() throws Exception {
        var records = new ArrayList<>(reconciler.published());
        var trusted =
                new TrustBundle.Authority(signer.key(), new AuthorityConstraints.Unconstrained());
        records.add(new OfflineRootKey(root, CLUSTER).trust(1, List.of(trusted)));
        return records;
    }

    private void reconcile(Intent intent) throws Exception {
        assertThat(
                        reconciler.reconcile(
                                new IntentReconciler.DesiredState(intent, keys, new TreeSet<>())))
                .isEmpty();
    }

    private void add(int from, int to) {
        for (int i = from; i <= to; i++) {
            var roles = i == 0 ? List.of(Role.CLOUD, Role.CONNECTOR) : List.of(Role.EDGE);
            var pods = Cidr.parse("10.%d.%d.0/24".formatted(i / 256, i % 256));
            nodes.put(
                    "n" + i,
                    new NodeIntent(
                            "n" + i,
                            "u" + i,
                            new TreeSet<>(roles),
                            "s" + i,
                            "",
                            "",
                            new TreeSet<>(List.of(pods)),
                            List.of()));
        }
    }

    private void community(String name, int... members) {
        var names = new TreeSet<String>();
        for (int member : members) {
            names.add(CLUSTER + ".n" + member);
        }
        communities.put(name, new CommunityIntent(name, names));
    }

    private Intent intent() {
        var connectors = new TreeMap<String, List<IpAddress>>();
        connectors.put("n0", List.of(IpAddress.parse("203.0.113.2")));
        return new Intent(
                new FabricIntent(
                        CLUSTER,
                        new TreeSet<>(List.of(Cidr.parse("10.0.0.0/14"))),
                        new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16"))),
                        connectors),
                nodes,
                communities);
    }

    private static RecordSigner signer() {
        var keys = RecordKeyPair.generate(RANDOM);
        return new RecordSigner(keys.privateKey(), keys.recordKey());
    }
}
