// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.selvedge.disk.DirectoryLock;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.CpuPressure;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.ip.NetlinkChangeMonitor;
import io.selvedge.driver.ip.PodPinger;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.nft.BootFirewallDriver;
import io.selvedge.driver.nft.DropCounters;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.policy.NftPolicyTable;
import io.selvedge.driver.nft.service.DnsFallbackTable;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.SecretFile;
import io.selvedge.logging.LogToStderr;
import io.selvedge.membership.EdgeAkkaSerializerConfig;
import io.selvedge.membership.MailboxLimiter;
import io.selvedge.model.Problem;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.core.NodeAgentStateMachine;
import io.selvedge.node.diagnostics.NodeStatusBuilder;
import io.selvedge.node.diagnostics.TunnelFlightRecordWriter;
import io.selvedge.node.dns.DnsController;
import io.selvedge.node.dns.DnsFallbackController;
import io.selvedge.node.dns.PodDnsRedirectManager;
import io.selvedge.node.install.DataFormatVersionCheck;
import io.selvedge.node.install.SysctlBackup;
import io.selvedge.node.metrics.MetricsServer;
import io.selvedge.node.paths.PodTrafficIdleTracker;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.paths.ProbeRateController;
import io.selvedge.node.reconcile.FileWatch;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.HeapUsage;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.QueueStats;
import io.selvedge.node.uplinks.UplinkController;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * A running node: the node agent's actors, the drivers and the status socket.
 *
 * <p>The Akka cluster member, which includes the authority on cloud nodes, runs in a separate actor
 * system and may fail without affecting the agent. Closing a node does not delete any tunnel: the
 * IKE daemons and the kernel state are left unchanged.
 */
public final class NodeAgent implements LivenessCheck, AutoCloseable {
  static final CpuPressure PRESSURE = new CpuPressure();

  /** The time without a heartbeat after which a component is considered hung. */
  private static final Duration HUNG_AFTER = Duration.ofMinutes(1);

  /**
   * The time without a heartbeat after which a component is considered hung while the host is
   * overloaded. The timeout is longer than usual because a restart would not help: the new process
   * would also wait for the CPU.
   */
  private static final Duration HUNG_AFTER_OVERLOADED = Duration.ofMinutes(5);

  private final DirectoryLock lock;
  private final ActorSystem<NodeGuardian.Message> agent;
  private final LineProtocolServer status;
  private final MetricsServer http;
  private final AkkaClusterStarter cluster;
  private final NetlinkChangeMonitor kernel;
  private final FileWatch files;
  private final NodeStatusRegistry statusRegistry;
  private final DnsController dns;
  private final JoinRelay joinRelay;
  private final NodeRoleChange role;

  private NodeAgent(
      DirectoryLock lock,
      ActorSystem<NodeGuardian.Message> agent,
      LineProtocolServer status,
      MetricsServer http,
      AkkaClusterStarter cluster,
      NetlinkChangeMonitor kernel,
      FileWatch files,
      NodeStatusRegistry statusRegistry,
      DnsController dns,
      JoinRelay joinRelay,
      NodeRoleChange role) {
    this.role = role;
    this.joinRelay = joinRelay;
    this.dns = dns;
    this.lock = lock;
    this.agent = agent;
    this.status = status;
    this.http = http;
    this.cluster = cluster;
    this.kernel = kernel;
    this.files = files;
    this.statusRegistry = statusRegistry;
  }

  /**
   * Starts a node and returns without waiting for it to become healthy.
   *
   * @throws IllegalArgumentException if a setting or the enrollment is invalid; the message
   *     describes the fix
   */
  public static NodeAgent start(NodeSettings settings) throws IOException {
    // Start Akka in parallel: it takes as long as everything else here and depends on none of
    // it.
    var guardian = new CompletableFuture<Behavior<NodeGuardian.Message>>();
    var statusRegistry = new NodeStatusRegistry();
    var mailboxes =
        new MailboxLimiter(
            actor -> statusRegistry.heartbeats().markFailed(actor + " (its mailbox was full)"));
    statusRegistry.registerQueue(
        "mailboxes", () -> new QueueStats(mailboxes.queued(), mailboxes.dropped()));
    var agent =
        CompletableFuture.supplyAsync(
            () ->
                ActorSystem.create(
                    Behaviors.<NodeGuardian.Message>setup(_ -> guardian.join()),
                    "fabric",
                    mailboxes.setup(EdgeAkkaSerializerConfig.of(ConfigFactory.load("fabric")))),
            task -> Thread.ofPlatform().name("fabric-start").start(task));
    try {
      return start(
          settings,
          statusRegistry,
          behavior -> {
            guardian.complete(behavior);
            return agent.join();
          });
    } finally {
      guardian.complete(Behaviors.stopped());
    }
  }

  private static NodeAgent start(
      NodeSettings settings,
      NodeStatusRegistry statusRegistry,
      Function<Behavior<NodeGuardian.Message>, ActorSystem<NodeGuardian.Message>> system)
      throws IOException {
    var identity = NodeIdentity.load(settings.enrollment());
    SecretFile.createDirectories(settings.dataDir());
    DataFormatVersionCheck.requireSupported(settings.dataDir());
    var lock = DirectoryLock.acquire(settings.dataDir());
    new SysctlBackup(settings.dataDir()).save();
    var reporting = new AuditReportWiring();
    statusRegistry
        .problems()
        .setListener((fault, cleared) -> {
          reporting.fault(fault.code(), fault.toString(), cleared);
          statusRegistry.notifyChange();
        });
    FailureReporter.publishTo(statusRegistry.problems()::set);
    var ledger = new DriverOperationCounter(reporting::operation);
    var host = new CommandRunner(List.of());
    var pods = new PodPinger(host, new ProbePodNamespace(host, settings.probeNamespace()));
    var cluster =
        new AkkaClusterStarter(settings, identity, statusRegistry, PRESSURE::isHigh, pods);
    if (!identity
        .grant()
        .isConnector()) { // connectors write no tunnel failure logs, which would duplicate
      // those of thousands of edge nodes
      var flights =
          new TunnelFlightRecordWriter(
              identity.grant().name(),
              settings.dataDir(),
              statusRegistry.flightRecorder(),
              peer -> cluster.diagnostics().fetchFlightRecord(peer),
              Duration.ofSeconds(10));
      statusRegistry.flightRecorder().onFailure(flights::failed);
    }
    var probes = new ProbeCounts();
    var kernel = new NetlinkChangeMonitor(settings.managedDevices());
    kernel.onCounterChange(statusRegistry::notifyChange);
    var dnsFallback =
        new DnsFallbackController(
            settings.dns(),
            new DnsFallbackTable(host),
            statusRegistry,
            gap -> reporting.pastFault(DnsController.COMPONENT, gap));
    kernel.onTableChange(NftTableName.DNS_FALLBACK.shortName(), _ -> dnsFallback.onTableChange());
    var firewallDrops = new FirewallDropLog(statusRegistry::notifyChange);
    var podDns =
        new PodDnsRedirectManager(
            host,
            pods.probe(),
            firewallDrops,
            statusRegistry.problems(),
            () -> kernel.changes() + kernel.foreignRuleChanges());
    kernel.onTableChange(NftTableName.DNS_NAT.shortName(), _ -> podDns.onTableChange());
    var dns =
        new DnsController(settings.dns(), settings.dataDir(), statusRegistry, dnsFallback, podDns);
    var daemons = IkeDaemons.of(settings, identity, why -> reporting.repaired("ipsec", why));
    daemons.watch(kernel);
    var activity = new PodTrafficIdleTracker(MonotonicClock::nowMillis);
    var uplinks =
        identity.grant().isEdge()
            ? new UplinkController(settings, kernel::changes, statusRegistry, activity)
            : null;
    var wiring =
        new NodeWiring(
            settings,
            identity,
            statusRegistry,
            ledger,
            reporting,
            cluster,
            daemons,
            uplinks,
            kernel,
            firewallDrops,
            dns,
            probes,
            new ProbeRateController(MonotonicClock::nowMillis, PRESSURE::isHigh, activity),
            activity,
            ServicesWiring.podWatch(settings));
    long started = System.nanoTime();
    var core = core(settings, identity);
    if (uplinks != null) {
      var _ = core.on(new NodeAgentInputEvent.UplinkChanged(uplinks.next()));
    }
    var agent = system.apply(NodeGuardian.create(core, wiring));
    statusRegistry.setDropCounter(DropCounters::total);
    var _ =
        statusRegistry
            .started()
            .thenRun(() ->
                Thread.startVirtualThread(() ->
                    cluster
                        .diagnostics()
                        .statistics()
                        .sample(settings.dataDir().resolve("data-volume"))));
    var nodeStatus =
        new NodeStatusBuilder(
            identity.grant().name(),
            statusRegistry,
            ledger,
            () -> Duration.ofNanos(System.nanoTime() - started),
            cluster::clusterManager,
            daemons.relay()::selection,
            new NftDriver(new CommandRunner(List.of())));
    var http =
        new MetricsServer(
            statusRegistry,
            () -> hung(statusRegistry),
            () -> nodeStatus.metrics(probes, settings.enrollment()));
    http.listen(settings.metricsPort());
    if (settings.all().getInt("metrics.cloud-port") != 0) {
      http.listenForCloudPods(NodeSettings.port(settings.all(), "metrics.cloud-port"));
    }
    var revocations =
        new RevocationReceiver(
            settings.name(),
            () -> {
              var state = statusRegistry.viewAndPlan();
              return state == null ? null : state.view();
            },
            record ->
                agent.tell(
                    new NodeGuardian.InputReceived(
                        new NodeAgentInputEvent.AuthorityRecordsPublished(List.of(record)))));
    var status =
        LineProtocolServer.open(
            settings.socket(),
            LineProtocolServer.Handler.of(line ->
                line.startsWith(RevocationReceiver.PREFIX)
                    ? revocations.answer(line)
                    : answer(line, nodeStatus, http, cluster)));
    var files = watchFiles(settings, agent);
    var joinRelay = new JoinRelay(settings, statusRegistry);
    var previous = System.getProperty("selvedge.previous-authority");
    var role =
        new NodeRoleChange(
            settings.enrollment(), identity.grant(), previous == null ? null : Path.of(previous));
    return new NodeAgent(
        lock, agent, status, http, cluster, kernel, files, statusRegistry, dns, joinRelay, role);
  }

  /**
   * Watches the files that the plan writes, and the whole CNI configuration directory, and triggers
   * a drift check when they change.
   */
  private static FileWatch watchFiles(
      NodeSettings settings, ActorSystem<NodeGuardian.Message> agent) {
    return new FileWatch(
        List.of(
            settings.cniConfDir(),
            settings.cniConfDir().resolve(CniDriver.FILE),
            settings.dataDir().resolve(BootFirewallDriver.FILE),
            settings.dataDir().resolve(NftPolicyTable.BOOT_FILE)),
        () -> agent.tell(new NodeGuardian.InputReceived(new NodeAgentInputEvent.DriftSuspected())));
  }

  private static NodeAgentStateMachine core(NodeSettings settings, NodeIdentity identity) {
    var defaults = settings.hostConfig(identity.grant().roles());
    var reconcile = settings.reconcile();
    return new NodeAgentStateMachine(
        new IncrementalPlanner(identity.subject(), defaults)::next,
        reconcile.interval(),
        reconcile.backoff());
  }

  /** Returns the response to one request line on the node's socket. */
  static String answer(
      String line, NodeStatusBuilder status, MetricsServer http, AkkaClusterStarter cluster) {
    if (LineProtocolServer.isHttp(line)) {
      return http.answer(line);
    }
    var request = line.strip();
    if (request.startsWith("GET ")) {
      var answer = cluster.diagnostics().answer(request.substring("GET ".length()));
      return answer == null ? cluster.queryAuthority(line) : answer;
    }
    return switch (request) {
      case "status" -> status.json();
      case "metrics" -> http.metrics();
      case "log" -> LogToStderr.recentLines();
      case "restart-cluster" -> "{\"restarting\":" + cluster.restart() + "}";
      default ->
          "{\"error\":\"unknown request; expected status, metrics, log, restart-cluster or a line"
              + " such as GET /v1/checks\"}";
    };
  }

  /**
   * Triggers a drift check if a file of the plan has changed since the last call. Must be called
   * from one thread, every few seconds.
   */
  public void checkFiles() {
    files.check();
  }

  /**
   * Adapts the agent to the node's current role, and returns whether it must restart for that. Must
   * be called every few seconds.
   */
  public boolean followRole() {
    var state = statusRegistry.viewAndPlan();
    var grant = state == null ? null : state.ownGrant();
    if (grant == null) {
      return false;
    }
    joinRelay.update(grant);
    var outbox = statusRegistry.reports().outbox();
    try {
      boolean needsRestart = role.needsRestart(grant, outbox != null && outbox.isAnyDelivered());
      statusRegistry.problems().clear("role");
      return needsRestart;
    } catch (IOException failed) {
      statusRegistry
          .problems()
          .set(
              "role",
              Problem.error(
                  "failed to take on the node's new role: " + failed, "check the host's disk"));
      return false;
    }
  }

  /** Returns whether the agent must restart with other settings; see {@link SettingsTrial}. */
  public boolean needsRestart(SettingsTrial trial, long uptimeSeconds) throws IOException {
    if (trial.isSettled()) {
      return false;
    }
    var state = statusRegistry.viewAndPlan();
    var grant = state == null ? null : state.ownGrant();
    boolean needsNoTunnel =
        state != null && grant != null && !grant.isEdge() && state.plan().peers().isEmpty();
    // A daemon that cannot switch its backend keeps its tunnels, but only until the next reboot.
    boolean connected =
        statusRegistry.problems().get("ipsec") == null
            && (needsNoTunnel || statusRegistry.link().isMeasured());
    return trial.needsRestart(uptimeSeconds, connected, statusRegistry.problems());
  }

  /** Sets the task that collects the support bundle when a cloud node requests it. */
  public void setSupportBundle(Callable<byte[]> collector) {
    statusRegistry.setSupportBundle(collector);
  }

  public void publish(HeapUsage heap) {
    statusRegistry.publish(heap);
  }

  /** Blocks until the node agent's actor system has terminated. */
  public void awaitTermination() {
    agent.getWhenTerminated().toCompletableFuture().join();
  }

  /**
   * Blocks until the node agent's actor system has terminated or the timeout has elapsed, and
   * returns whether it has terminated.
   */
  public boolean awaitTermination(Duration timeout) throws InterruptedException {
    try {
      agent
          .getWhenTerminated()
          .toCompletableFuture()
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException stillRunning) {
      return false;
    } catch (ExecutionException failed) {
      throw new IllegalStateException("the node agent's actor system failed", failed.getCause());
    }
  }

  @Override
  public CompletionStage<Void> started() {
    return statusRegistry.started();
  }

  @Override
  public SortedMap<String, Duration> hung() {
    return hung(statusRegistry);
  }

  private static SortedMap<String, Duration> hung(NodeStatusRegistry statusRegistry) {
    var hung = statusRegistry.heartbeats().overdue(HUNG_AFTER);
    return !hung.isEmpty() && PRESSURE.isHigh()
        ? statusRegistry.heartbeats().overdue(HUNG_AFTER_OVERLOADED)
        : hung;
  }

  @Override
  public void reportHung(Duration timeout) {
    // On an overloaded host, a late component is probably only waiting for the CPU.
    boolean starved = !statusRegistry.heartbeats().overdue(timeout).isEmpty() && PRESSURE.isHigh();
    statusRegistry.reportHung(starved ? HUNG_AFTER : timeout);
  }

  @Override
  public void close() throws IOException {
    status.close();
    http.close();
    joinRelay.close();
    kernel.close();

    dns.close();
    cluster.close();
    agent.terminate();
    awaitTermination();
    lock.close();
  }
}
