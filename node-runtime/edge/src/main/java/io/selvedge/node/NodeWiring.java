// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.hostport.HostPortRestorer;
import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.ip.IpCommandDriver;
import io.selvedge.driver.ip.NetlinkChangeMonitor;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.ip.TunnelRouteDriver;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.EspDropCounters;
import io.selvedge.driver.nft.BootFirewallDriver;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.nft.NftPeerPacketLog;
import io.selvedge.driver.nft.NftQuotaTrafficDetector;
import io.selvedge.driver.nft.NftTableDriver;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.NodeAddressNatRules;
import io.selvedge.driver.nft.TunnelFloodLimiter;
import io.selvedge.membership.ReloadingTlsContext;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Cidr;
import io.selvedge.model.Report;
import io.selvedge.node.cluster.PeerRecoveryListener;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.dns.DnsController;
import io.selvedge.node.health.HostChecks;
import io.selvedge.node.health.PeerHealthProbeActor;
import io.selvedge.node.health.RelayDropTracer;
import io.selvedge.node.paths.FileUsedPeerStore;
import io.selvedge.node.paths.HostConnectorDiscovery;
import io.selvedge.node.paths.HostNatTraversal;
import io.selvedge.node.paths.IcmpProber;
import io.selvedge.node.paths.IcmpProber.Purpose;
import io.selvedge.node.paths.PathControllerActor;
import io.selvedge.node.paths.PodTrafficIdleTracker;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.paths.ProbeRateController;
import io.selvedge.node.paths.TunnelPathController;
import io.selvedge.node.paths.TunnelSockets;
import io.selvedge.node.paths.UdpIkeProber;
import io.selvedge.node.policy.PolicyActor;
import io.selvedge.node.reconcile.HostNetworkReconciler;
import io.selvedge.node.reconcile.HostReconcileActor;
import io.selvedge.node.reconcile.HostReconcileStage;
import io.selvedge.node.replication.ReplicationActor;
import io.selvedge.node.report.ReportOutboxActor;
import io.selvedge.node.services.LocalPodWatcher;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.ChangeLatencyTracker;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.PlanningFaultReporter;
import io.selvedge.node.uplinks.UplinkController;
import io.selvedge.node.uplinks.UplinksActor;
import io.selvedge.paths.RemoteClusterProbeKind;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates the node agent's actors and their dependencies. This is the only place where the concrete
 * drivers and adapters are chosen.
 */
record NodeWiring(
    NodeSettings settings,
    NodeIdentity identity,
    NodeStatusRegistry statusRegistry,
    DriverOperationCounter ledger,
    AuditReportWiring reporting,
    AkkaClusterStarter cluster,
    IkeDaemons daemons,
    @Nullable UplinkController uplinks,
    NetlinkChangeMonitor kernel,
    FirewallDropLog firewallDrops,
    DnsController dns,
    ProbeCounts probes,
    ProbeRateController probeRate,
    PodTrafficIdleTracker activity,
    LocalPodWatcher pods)
    implements NodeGuardian.ChildActorFactory {
  @Override
  public Behavior<ReplicationActor.Command> replication(Consumer<NodeAgentInputEvent> core) {
    core.accept(new FileUsedPeerStore(settings.dataDir()).initialUsage());
    core.accept(discovery().initialChoices());
    return ReplicationActor.create(
        settings, identity, statusRegistry, kernel::changes, core, reporting::rejected);
  }

  @Override
  public Behavior<NodeAgentEffect.Reconcile> reconciler(Consumer<NodeAgentInputEvent> core) {
    var commands = new CommandRunner(List.of());
    var forwarders = settings.hostConfig(identity.grant().roles()).forwardingDevices();
    forwarders.addAll(daemons.workerDevices());
    var ip =
        new IpCommandDriver(
            commands,
            HostNetworkSettings.sysctls(),
            forwarders,
            new ProbePodNamespace(commands, settings.probeNamespace()),
            kernel::hostRevision);
    var nft = new NftDriver(commands, kernel::nftablesRevision);
    var cni =
        new CniDriver(
            settings.cniConfDir(),
            settings.cniIpamDir(),
            settings.services().cniBinDir(),
            settings.services().cniPluginSource(),
            () -> PolicyWiring.awaitDecision(statusRegistry));
    var stages = new ArrayList<HostReconcileStage<?>>();
    stages.add(HostReconcileStage.protective("routes", ip, NodeNetworkPlan::ip));
    stages.add(HostReconcileStage.protective("filter", nft, NodeNetworkPlan::filter));
    var bootFilter = new BootFirewallDriver(settings.dataDir());
    stages.add(HostReconcileStage.dependent("boot-filter", bootFilter, bootFilter::desired));
    stages.add(HostReconcileStage.dependent("cni", cni, NodeNetworkPlan::cni));
    stages.add(
        HostReconcileStage.dependent(
            "hosts", new NftTableDriver(commands, NftTableName.HOST_NAT), NodeAddressNatRules::of));
    stages.add(
        HostReconcileStage.dependent(
            "peers",
            new NftTableDriver(commands, NftTableName.PEERS),
            new NftPeerPacketLog(statusRegistry::connect)::desired));
    Runnable suspectDrift = () -> core.accept(new NodeAgentInputEvent.DriftSuspected());
    kernel.onChange(suspectDrift);
    kernel.onPathRouteLoss(() -> core.accept(new NodeAgentInputEvent.PathRoutesLost()));
    kernel.onForeignRule(probeRate::startFastMode);
    statusRegistry
        .espDrops()
        .set(() -> EspDropCounters.read(CharonSettings.all(settings.dataDir(), settings.charon())));
    stages.addAll(daemons.workerStages(suspectDrift));
    var relay = daemons.relayBackend();
    stages.add(HostReconcileStage.dependent("ipsec", relay, NodeNetworkPlan::relay));
    relay.onReconnect(suspectDrift);
    stages.addAll(daemons.onDemandStages(suspectDrift));
    if (uplinks != null) {
      var shaping = uplinks.shaping();
      stages.add(HostReconcileStage.dependent("shaping", shaping.driver(), shaping::desired));
    }
    return HostReconcileActor.create(
        new HostNetworkReconciler(
            stages,
            ledger,
            statusRegistry.problems(),
            statusRegistry.heartbeats(),
            InstantSource.system()),
        statusRegistry,
        core);
  }

  @Override
  public Behavior<PathControllerActor.Command> paths(Consumer<NodeAgentInputEvent> core) {
    var connector = settings.connector();
    var context = new AtomicReference<ReloadingTlsContext>();
    var sockets =
        new TunnelSockets(
            connector,
            () -> {
              if (context.get() == null) { // Only a connector needs it, and only for TLS clients.
                context.set(new ReloadingTlsContext(TlsStores.in(settings.enrollment())));
              }
              return Objects.requireNonNull(context.get()).get();
            });
    return PathControllerActor.create(
        new TunnelPathController.Dependencies(
            daemons.relayBackend(),
            daemons.directBackend(),
            daemons.endToEndBackend(),
            new TunnelRouteDriver(new CommandRunner(List.of()), kernel::routingRevision),
            ledger,
            statusRegistry.flightRecorder(),
            identity.grant().isConnector() ? core.andThen(policer()) : core,
            probers(Purpose.PATH, probeRate),
            probers(
                Purpose.CONNECTOR,
                new ProbeRateController(MonotonicClock::nowMillis, () -> false, activity)),
            kind ->
                probers(
                    kind == RemoteClusterProbeKind.SLOW ? Purpose.IDLE_CLUSTER : Purpose.CLUSTER,
                    new ProbeRateController(MonotonicClock::nowMillis)),
            UdpIkeProber::new,
            reflected ->
                new HostNatTraversal(
                    settings.stunPort(), sockets, reflected, settings.joinPort(), statusRegistry),
            discovery(),
            new FileUsedPeerStore(settings.dataDir()),
            statusRegistry.problems(),
            activity,
            InstantSource.system()),
        statusRegistry,
        NodeAgent.PRESSURE::isHigh,
        MonotonicClock::nowMillis);
  }

  private HostConnectorDiscovery discovery() {
    return new HostConnectorDiscovery(
        settings.dataDir(), settings.connector().transports(), statusRegistry);
  }

  private TunnelPathController.ProberFactory probers(Purpose use, ProbeRateController rate) {
    return (source, tos, listener) ->
        new IcmpProber(
            new SocketPinger(new CommandRunner(List.of())),
            source,
            tos,
            use,
            probes.counting(
                Purpose.PATH,
                uplinks == null || tos == KernelIpResource.RELAY_PROBE_TOS
                    ? listener
                    : listener.andThen(
                        uplinks
                            .shaping()
                            .listener(new IcmpEchoRequestFormat(source, tos, 0, false)))),
            rate);
  }

  @Override
  public Behavior<PeerHealthProbeActor.Command> health(Consumer<NodeAgentInputEvent> core) {
    var host = new CommandRunner(List.of());
    if (identity.grant().isConnector()) {
      armAlarm(NftQuotaTrafficDetector.UNRELAYED, new RelayDropTracer(host, firewallDrops));
    } else if (identity.grant().isEdge()) {
      activity.monitoredIf(
          armAlarm(NftQuotaTrafficDetector.TRAFFIC, activity::record)::isInstalled);
    }
    return PeerHealthProbeActor.create(
        new PeerHealthProbeActor.Dependencies(
            host,
            new ProbePodNamespace(host, settings.probeNamespace()).inside(),
            (where, source, near, listener) ->
                new IcmpProber(
                    new SocketPinger(where),
                    source,
                    0,
                    near ? Purpose.IN_CLOUD : Purpose.HEALTH,
                    probes.counting(Purpose.HEALTH, listener),
                    near ? new ProbeRateController(MonotonicClock::nowMillis) : probeRate),
            UdpIkeProber::new,
            kernel::onForeignRule,
            listener -> armAlarm(NftQuotaTrafficDetector.UNANSWERED, listener),
            probeRate::startFastMode,
            NodeAgent.PRESSURE::isHigh,
            activity::isIdle,
            hostChecks(host),
            core.andThen(new PeerRecoveryListener(cluster::reconnect)),
            statusRegistry));
  }

  private HostChecks hostChecks(CommandRunner host) {
    var services = settings.services();
    var hostPorts =
        new HostPortRestorer(
            host,
            services.cniResults(),
            Stream.concat(
                    Stream.ofNullable(services.cniBinDir()),
                    Stream.of(Path.of("/opt/cni/bin"), Path.of("/usr/lib/cni")))
                .toList(),
            settings.dataDir().resolve("portmap"),
            settings.hostRoot());
    kernel.onRuleDeleted(hostPorts::onRuleDeleted);
    var monitorEvents = new AtomicLong();
    // The table also changes when a connection depletes the quota for published ports.
    kernel.onTableChange(
        NftTableName.MONITOR.shortName(),
        _ -> {
          monitorEvents.incrementAndGet();
          statusRegistry.notifyChange();
        });
    return new HostChecks(
        new HostChecks.Dependencies(
            host,
            new ProbePodNamespace(host, settings.probeNamespace()).inside(),
            kernel::foreignRuleChanges,
            kernel::changes,
            monitorEvents::get,
            firewallDrops,
            hostPorts,
            identity.grant().isEdge(),
            settings,
            statusRegistry));
  }

  private NftQuotaTrafficDetector.ArmedAlarm armAlarm(
      NftQuotaTrafficDetector alarm, Runnable listener) {
    var armed =
        alarm.arm(new CommandRunner(List.of()), () -> statusRegistry.host().plan(), listener);
    kernel.onQuotaDepleted(NftTableName.MONITOR.shortName(), alarm.quota(), armed::fire);
    kernel.onChange(armed::rearm);
    kernel.onTableChange(NftTableName.MONITOR.shortName(), _ -> armed.verify());
    return armed;
  }

  @Override
  public Behavior<ServicesActor.Command> services(Consumer<NodeAgentInputEvent> core) {
    return ServicesWiring.of(settings, kernel, ledger, statusRegistry, core, dns, pods);
  }

  @Override
  public Behavior<PolicyActor.Command> policies(Consumer<NodeAgentInputEvent> core) {
    return PolicyActor.create(
        new PolicyActor.Dependencies(
            new PolicyWiring(settings, kernel), pods, ledger, statusRegistry, core));
  }

  private Consumer<NodeAgentInputEvent> policer() {
    var policer = new TunnelFloodLimiter(new CommandRunner(List.of()));
    return input -> {
      if (input instanceof NodeAgentInputEvent.PathsObserved(var plan, var observed, _)) {
        statusRegistry.floodDetector().takeOffenders().forEach(policer::throttle);
        policer.check(() -> observed.relayChildren(plan), MonotonicClock.nowMillis());
        statusRegistry.publish(new NodeStatusRegistry.ThrottledPeers(policer.throttledNodes()));
      }
    };
  }

  @Override
  public Behavior<ReportOutboxActor.Command> reports(Consumer<NodeAgentInputEvent> core) {
    return reporting.behavior(
        settings,
        identity,
        statusRegistry,
        core,
        cluster.reports(),
        cluster.diagnostics().statistics());
  }

  @Override
  public @Nullable Behavior<UplinksActor.Tick> uplinks(Consumer<NodeAgentInputEvent> core) {
    return uplinks == null ? null : UplinksActor.create(uplinks, core);
  }

  @Override
  public ChangeLatencyTracker changes() {
    return statusRegistry.changeLatencies();
  }

  @Override
  public void onPlanFailure(@Nullable RuntimeException cause) {
    faults().checkPlan(cause);
  }

  @Override
  public void onOverlap(SortedMap<Cidr, Cidr> prefixes) {
    faults().checkUnderlay(prefixes);
  }

  private PlanningFaultReporter faults() {
    return new PlanningFaultReporter(statusRegistry.problems());
  }

  @Override
  public void onPlanned(TrustedFabricView view, NodeNetworkPlan plan) {
    faults().checkAddress(view, plan);
    statusRegistry.publish(new NodeStatusRegistry.ViewAndPlan(view, plan));
  }

  @Override
  public void report(List<Report> reports) {
    reporting.offer(reports);
  }

  @Override
  public void cluster(TrustedFabricView view, ActorRef<NodeGuardian.Message> guardian) {
    cluster.update(view, guardian);
  }
}
