// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.selvedge.driver.Commands;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.ip.IpDriver;
import io.selvedge.driver.ip.KernelMonitor;
import io.selvedge.driver.ip.PathRouteDriver;
import io.selvedge.driver.ip.ProbeNamespace;
import io.selvedge.driver.nft.BootFilter;
import io.selvedge.driver.nft.BootFilterDriver;
import io.selvedge.driver.nft.HostRules;
import io.selvedge.driver.nft.HostRulesDriver;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.nft.NftQuotaAlarm;
import io.selvedge.driver.nft.TunnelPolicer;
import io.selvedge.model.Cidr;
import io.selvedge.model.Report;
import io.selvedge.node.cluster.PeerRecoveryListener;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.dns.DnsController;
import io.selvedge.node.health.HealthActor;
import io.selvedge.node.health.RelayTrace;
import io.selvedge.node.paths.FpingProber;
import io.selvedge.node.paths.FpingProber.Use;
import io.selvedge.node.paths.HostTraversal;
import io.selvedge.node.paths.PathController;
import io.selvedge.node.paths.PathsActor;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.paths.ProbeRate;
import io.selvedge.node.paths.UdpIkeProber;
import io.selvedge.node.reconcile.MachineActor;
import io.selvedge.node.reconcile.ReconcileStage;
import io.selvedge.node.reconcile.Reconciler;
import io.selvedge.node.replication.FabricActor;
import io.selvedge.node.report.ReportsActor;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.ChangeTimes;
import io.selvedge.node.status.ConfigFaults;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.node.uplinks.UplinkController;
import io.selvedge.node.uplinks.UplinksActor;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.Plan;
import io.selvedge.replication.trust.View;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates the node agent's actors and their dependencies. This is the only place where the concrete drivers and adapters are chosen.
 */
record NodeWiring(
        NodeSettings settings,
        Identity identity,
        StatusRegistry board,
        OperationLedger ledger,
        ReportWiring desk,
        ClusterStarter cluster,
        IkeDaemons daemons,
        @Nullable UplinkController uplinks,
        KernelMonitor kernel,
        DnsController names,
        ProbeCounts probes,
        ProbeRate alertness)
        implements NodeGuardian.Family {
    @Override
    public Behavior<FabricActor.Command> fabric(Consumer<NodeInput> core) {
        return FabricActor.create(settings, identity, board, kernel::changes, core, desk::refused);
    }

    @Override
    public Behavior<NodeEffect.Reconcile> machine(Consumer<NodeInput> core) {
        var commands = new Commands(List.of());
        var forwarders = settings.defaults(identity.grant().roles()).forwarders();
        forwarders.addAll(daemons.workerDevices());
        var ip =
                new IpDriver(
                        commands,
                        HostConfig.sysctls(),
                        forwarders,
                        new ProbeNamespace(commands, settings.probeNamespace()));
        var nft = new NftDriver(commands, settings.dataDir());
        var cni =
                new CniDriver(
                        settings.cniConfDir(),
                        settings.cniIpamDir(),
                        settings.services().cniBinDir());
        var parts = new ArrayList<ReconcileStage<?>>();
        parts.add(ReconcileStage.closing("routes", ip, Plan::ip));
        parts.add(ReconcileStage.closing("filter", nft, Plan::filter));
        parts.add(
                ReconcileStage.opening(
                        "boot-filter", new BootFilterDriver(settings.dataDir()), BootFilter::of));
        parts.add(ReconcileStage.opening("cni", cni, Plan::cni));
        parts.add(
                ReconcileStage.opening(
                        "hosts", new HostRulesDriver(commands, settings.dataDir()), HostRules::of));
        Runnable doubt = () -> core.accept(new NodeInput.MachineDoubted());
        kernel.onChange(doubt);
        kernel.onForeignRule(alertness::raise);
        parts.addAll(daemons.workerParts(doubt));
        var relay = daemons.relayBackend();
        parts.add(ReconcileStage.opening("ipsec", relay, Plan::relay));
        relay.onReturn(doubt);
        var direct = daemons.directBackend();
        if (direct != null) {
            parts.add(ReconcileStage.opening("ipsec-direct", direct, Plan::direct));
            direct.onReturn(doubt);
        }
        return MachineActor.create(
                new Reconciler(
                        parts, ledger, board.faults(), board.heartbeats(), InstantSource.system()),
                board,
                core);
    }

    @Override
    public Behavior<PathsActor.Command> paths(Consumer<NodeInput> core) {
        return PathsActor.create(
                new PathController.Parts(
                        daemons.relayBackend(),
                        daemons.directBackend(),
                        new PathRouteDriver(new Commands(List.of())),
                        ledger,
                        board.flights(),
                        identity.grant().isConnector() ? core.andThen(brake()) : core,
                        probers(Use.PATH, alertness),
                        probers(Use.CONNECTOR, new ProbeRate(SteadyClock::nowMillis, () -> false)),
                        UdpIkeProber::new,
                        reflected ->
                                new HostTraversal(settings.stunPort(), reflected, board.faults()),
                        InstantSource.system()),
                board,
                Node.PRESSURE::isHigh);
    }

    private PathController.Probers probers(Use use, ProbeRate pace) {
        return (source, tos, listener) ->
                new FpingProber(
                        new Commands(List.of()),
                        source,
                        tos,
                        use,
                        probes.counting(Use.PATH, listener),
                        pace);
    }

    @Override
    public Behavior<HealthActor.Command> health(Consumer<NodeInput> core) {
        var host = new Commands(List.of());
        if (identity.grant().isConnector()) {
            stretch(NftQuotaAlarm.UNRELAYED, new RelayTrace(host, board.faults()));
        }
        return HealthActor.create(
                new HealthActor.Parts(
                        host,
                        new ProbeNamespace(host, settings.probeNamespace()).inside(),
                        (where, source, near, listener) ->
                                new FpingProber(
                                        where,
                                        source,
                                        0,
                                        near ? Use.NEAR : Use.HEALTH,
                                        probes.counting(Use.HEALTH, listener),
                                        near
                                                ? new ProbeRate(SteadyClock::nowMillis, () -> false)
                                                : alertness),
                        UdpIkeProber::new,
                        kernel::onForeignRule,
                        listener -> stretch(NftQuotaAlarm.UNANSWERED, listener),
                        alertness::raise,
                        Node.PRESSURE::isHigh,
                        core.andThen(new PeerRecoveryListener(cluster::reconnect)),
                        board));
    }

    private void stretch(NftQuotaAlarm wire, Runnable listener) {
        var stretched = wire.stretch(new Commands(List.of()), listener);
        kernel.onUsedUp(wire.tableName(), stretched::trip);
        kernel.onChange(stretched::renew);
    }

    @Override
    public Behavior<ServicesActor.Command> services(Consumer<NodeInput> core) {
        return ServicesWiring.of(settings, kernel, ledger, board, core, names);
    }

    private Consumer<NodeInput> brake() {
        var brake = new TunnelPolicer(new Commands(List.of()));
        return input -> {
            if (input instanceof NodeInput.PathsSeen(var plan, var observed, _)) {
                board.talkers().take().forEach(brake::slow);
                brake.look(() -> observed.relayChildren(plan), SteadyClock.nowMillis());
                board.leave(new StatusRegistry.Slowed(brake.slowed()));
            }
        };
    }

    @Override
    public Behavior<ReportsActor.Command> reports(Consumer<NodeInput> core) {
        return desk.behavior(settings, identity, board, core, cluster.reports());
    }

    @Override
    public @Nullable Behavior<UplinksActor.RoundOver> uplinks(Consumer<NodeInput> core) {
        return uplinks == null ? null : UplinksActor.create(uplinks, core);
    }

    @Override
    public ChangeTimes changes() {
        return board.changes();
    }

    @Override
    public void unplanned(@Nullable RuntimeException why) {
        faults().ofPlan(why);
    }

    @Override
    public void overlapping(SortedMap<Cidr, Cidr> prefixes) {
        faults().ofUnderlay(prefixes);
    }

    private ConfigFaults faults() {
        return new ConfigFaults(board.faults());
    }

    @Override
    public void decided(View view, Plan plan) {
        faults().ofAddress(view, plan);
        board.leave(new StatusRegistry.Decided(view, plan));
    }

    @Override
    public void report(List<Report> reports) {
        desk.offer(reports);
    }

    @Override
    public void cluster(View view, ActorRef<NodeGuardian.Message> guardian) {
        cluster.update(view, guardian);
    }
}
