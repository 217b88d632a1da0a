// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import io.selvedge.actors.audit.AuditProjections;
import io.selvedge.actors.audit.AuditRetention;
import io.selvedge.actors.audit.AuditUnavailableException;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.JdbcAuditStatusReader;
import io.selvedge.actors.audit.JdbcAuditTrail;
import io.selvedge.actors.audit.JournalPruningScheduler;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.ShardedEntityClient;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.api.AuthorityApiHandler;
import io.selvedge.api.AuthorityHttpsServer;
import io.selvedge.api.FabricStatusWithHealth;
import io.selvedge.api.InMemoryAuthorityStatus;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.AuthorityFiles;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.bootstrap.AkkaClusterBootstrap;
import io.selvedge.bootstrap.CloudNodeDiscoverySources;
import io.selvedge.console.ConsoleDataSources;
import io.selvedge.console.ConsoleServer;
import io.selvedge.imports.DerivedServiceIpAllocator;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.kube.status.KubeStatusWriter;
import io.selvedge.kube.status.MemberClusterConditions;
import io.selvedge.membership.AkkaAddressConverter;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.ReloadingTlsContext;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.EnumNames;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Health.Time;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.status.StaleDesiredStateReasons;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a cloud node's share of the authority: the journal and the entities that are hosted on this
 * node. The <i>active</i> node also runs the {@link IntentController}. That is the node that reads
 * the manifests or, if the nodes share their directory, the one with the {@link ActiveRole}. Only
 * cloud nodes load this class.
 */
public final class CloudAuthority implements EmbeddedAuthority {
  private static final Logger LOG = LoggerFactory.getLogger(CloudAuthority.class);

  /** The Akka role of the nodes that can become active, and the name of their singleton. */
  private static final String ACTIVE = "active-authority";

  private final Parameters parameters;
  private final ClusterSetRecordLookup records;
  private final Consumer<List<SignedRecord>> publish;
  private final KubernetesObjectListener objects;
  private final EntityFactory cores;
  private final JournalDatabase journal;
  private final RecordBatcher batcher = new RecordBatcher();
  private final ShardedEntityClient entities;
  private final JdbcAuditTrail trail;
  private final JdbcAuditStatusReader statusReader;
  private final AuthorityApiHandler audit;
  private final ConsoleServer console;
  private final @Nullable KubeStatusWriter status;
  private final @Nullable ActiveRole role;
  private final AkkaClusterComponent component;
  private final CountDownLatch activated = new CountDownLatch(1);
  private final List<Thread> backgroundThreads = new CopyOnWriteArrayList<>();
  private volatile @Nullable IntentController controller;
  private volatile IntentController.Progress progress = IntentController.Progress.NONE;
  private volatile @Nullable Cluster cluster;
  private volatile BiConsumer<Map<String, Instant>, FabricHealth> revoker = (_, _) -> {};
  private volatile RolloutReport rollout = RolloutReport.NONE;
  private @Nullable Thread roleThread;

  /**
   * The parameters for opening an authority.
   *
   * @param cloudNodes the names of all cloud nodes, including this one
   * @param key the file with the authority's record signing key, which only its owner may be able
   *     to read
   * @param directories the authority's directories, or null if this node does not read manifests
   * @param retention applies only if this node reads manifests
   */
  public record Parameters(
      String cluster,
      String node,
      SortedSet<String> cloudNodes,
      Path key,
      JournalSettings journal,
      ApiParameters api,
      @Nullable AuthorityDirectories directories,
      CloudNodeDiscoverySources peers,
      AuditRetention retention) {}

  /**
   * The listen address and callbacks of this node's HTTPS API.
   *
   * @param isAuthorized authorizes a client certificate issued by the fabric's CA; must be
   *     thread-safe
   * @param lastSeen supplies the time of each node's last response to this node, by node name; must
   *     be thread-safe
   * @param diagnostics handles diagnostic queries, as described in {@link AuthorityApiHandler}
   */
  public record ApiParameters(
      IpAddress address,
      int port,
      TlsStores stores,
      Predicate<X509Certificate> isAuthorized,
      Supplier<Map<String, Instant>> lastSeen,
      Function<DiagnosticsRequest, ApiResponse> diagnostics) {}

  /**
   * Opens the journal and starts the authority. Waits up to about ten seconds for the database.
   *
   * @param publish receives the records that local entities publish; must not block
   * @throws IOException if the authority cannot start; the message suggests a fix, and a later
   *     attempt may succeed
   */
  public static CloudAuthority open(
      Parameters parameters,
      ClusterSetRecordLookup records,
      Consumer<List<SignedRecord>> publish,
      KubernetesObjectListener objects)
      throws IOException {
    var directories = parameters.directories();
    var files =
        directories != null && AuthorityFiles.isShared(directories.state())
            ? AuthorityFiles.of(directories.state())
            : null;
    try {
      var authority = new CloudAuthority(parameters, records, publish, objects, files != null);
      var role = authority.role;
      if (files != null && role != null) {
        authority.roleThread =
            Thread.ofVirtual()
                .name("active-authority")
                .start(() ->
                    role.run(
                        files, authority::isOutvoted, authority::activate, authority::deactivate));
      } else {
        authority.activate();
      }
      return authority;
    } catch (JournalException failure) {
      throw new IOException(failure.getMessage(), failure);
    }
  }

  private CloudAuthority(
      Parameters parameters,
      ClusterSetRecordLookup records,
      Consumer<List<SignedRecord>> publish,
      KubernetesObjectListener objects,
      boolean shared)
      throws IOException, JournalException {
    this.parameters = parameters;
    this.records = records;
    this.publish = publish;
    this.objects = objects;
    var signer =
        RecordSigningKeyFile.read(
            parameters.key(), "copy the authority's signing key to this path on every cloud node");
    cores = new EntityFactory(parameters.cluster(), signer);
    var api = parameters.api();
    var tls = new ReloadingTlsContext(api.stores());
    journal =
        JournalDatabase.open(
            parameters.journal(),
            new CloudNodeCountCheck(
                parameters.cluster(), parameters.node(), parameters.cloudNodes(), shared));
    role = shared ? new ActiveRole() : null;
    batcher.addListener(publish);
    entities = new ShardedEntityClient(journal, cores, batcher::add);
    trail = new JdbcAuditTrail(journal.reads());
    statusReader = new JdbcAuditStatusReader(journal.reads());
    audit =
        new AuthorityApiHandler(trail, InstantSource.system(), this::liveStatus, api.diagnostics());
    status = parameters.directories() == null ? null : status(parameters.directories(), api, trail);
    console =
        new ConsoleServer(
            new ConsoleDataSources(
                parameters.cluster(),
                parameters.node(),
                statusReader,
                this::liveStatus,
                audit::get,
                api.diagnostics(),
                () -> grantedNodes(records.view().get()),
                this::intent,
                InstantSource.system()),
            ConsoleServer.DEFAULT_PORT);
    var all =
        entities
            .sharding()
            .and(
                new AkkaClusterComponent() {
                  @Override
                  public void startOn(ActorSystem<?> system) {
                    cluster = Cluster.get(system.classicSystem());
                    if (controller != null) {
                      controller.wakeUp(); // It may have failed because the entities were absent.
                    }
                  }
                })
            .and(new AuditProjections(journal, () -> controller != null && controller.isStarting()))
            .and(createEndpoints(tls));
    var pruning =
        new JournalPruningScheduler(journal, parameters.retention(), InstantSource.system());
    component =
        parameters.directories() == null
            ? all
            : all.and(
                new SingletonLeaderElection(
                    ACTIVE,
                    (system, elected) -> {
                      if (elected) {
                        pruning.startOn(system);
                      }
                      if (status != null) {
                        status.leader(elected);
                      }
                      if (role != null) {
                        role.setElected(elected);
                      }
                    }));
  }

  /** Starts the work that only the active node does. */
  private void activate() {
    var directories = parameters.directories();
    if (directories != null) {
      var started =
          IntentController.start(
              directories, cores, entities, records, publish, status, objects, this::onProgress);
      batcher.addListener(started::onPublished);
      controller = started;
      runWhileActive(
          "health",
          new HealthMonitor(
              trail,
              statusReader,
              entities,
              records.view(),
              started::intent,
              parameters.api().diagnostics(),
              (outages, health) -> revoker.accept(outages, health)));
    }
    activated.countDown();
  }

  private void deactivate() {
    backgroundThreads.forEach(Thread::interrupt);
    if (status != null) {
      status.leader(false);
      status.close();
    }
    if (controller != null) {
      controller.close();
    }
  }

  private void onProgress(IntentController.Progress now) {
    var before = progress;
    progress = now;
    if (!Objects.equals(before.manifestHash(), now.manifestHash())
        || !before.keys().equals(now.keys())) {
      batcher.flush();
    }
  }

  /** Creates the component that serves the audit API and the Akka cluster bootstrap endpoint. */
  private AkkaClusterComponent createEndpoints(ReloadingTlsContext tls) {
    var api = parameters.api();
    var bootstrap =
        new AkkaClusterBootstrap(
            new AkkaClusterBootstrap.ManagementEndpoint(api.address(), api.port(), tls),
            parameters.peers(),
            journal.membership()::claimForming,
            isAlone()
                || (role == null
                    && parameters.peers().all().stream().allMatch(api.address()::equals)));
    return new AuthorityHttpsServer(
            audit, bootstrap::routes, api.address(), api.port(), tls, api.isAuthorized())
        .and(bootstrap);
  }

  /**
   * Starts the writer of Kubernetes status fields if the desired state comes from Kubernetes.
   * Returns null otherwise.
   */
  private static @Nullable KubeStatusWriter status(
      AuthorityDirectories directories, ApiParameters api, JdbcAuditTrail trail) {
    var cluster = directories.cluster();
    return cluster == null
        ? null
        : KubeStatusWriter.start(
            cluster.access(),
            new KubeStatusWriter.NodeHealthSource(
                api.diagnostics(), api.lastSeen(), trail::healthVersion),
            ControlLoopClock.SYSTEM);
  }

  /** Returns the nodes that have a grant, without the health that only the audit log has. */
  private static List<FabricStatus.Node> grantedNodes(TrustedFabricView view) {
    var now = Instant.now();
    return view.nodeGrants()
        .map(grant ->
            new FabricStatus.Node(
                grant.name(),
                grant.name(),
                now,
                TextFormatting.of(grant.roles()),
                grant.site(),
                grant.zone(),
                grant.region(),
                List.of(),
                grant.fabricAddress().toString(),
                TextFormatting.of(grant.podCidrs()),
                null,
                null,
                null,
                null))
        .sorted(Comparator.comparing(FabricStatus.Node::name))
        .toList();
  }

  private InMemoryAuthorityStatus liveStatus() {
    var now = progress;
    return new InMemoryAuthorityStatus(
        parameters.api().lastSeen().get(), now.problems(), now.manifestHash(), authorities());
  }

  /** Returns whether a node hosts the authority, but is not a working member of the cluster. */
  public boolean isOutsideCluster(String node) {
    return authorities().stream()
        .anyMatch(each -> each.node().equals(node) && !each.state().equals("Up"));
  }

  private boolean isOutvoted() {
    if (cluster == null) {
      return false;
    }
    var detector = cluster.failureDetector();
    return ActiveRole.isMinority(
        StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
            .filter(member -> member.status().equals(MemberStatus.up()))
            .map(member -> detector.isAvailable(member.address()))
            .toList());
  }

  private List<InMemoryAuthorityStatus.Authority> authorities() {
    if (cluster == null) {
      return List.of();
    }
    var state = cluster.state();
    var members = new HashMap<IpAddress, Member>();
    state
        .getMembers()
        .forEach(
            each -> members.put(AkkaAddressConverter.parse(each.address().host().get()), each));
    var oldest =
        members.values().stream().filter(each -> each.hasRole(ACTIVE)).min(Member.ageOrdering());
    return records
        .view()
        .get()
        .nodeGrants()
        .filter(grant -> grant.roles().contains(NodeRole.CLOUD))
        .sorted(Comparator.comparing(NodeGrant::name))
        .map(grant -> {
          var member = members.get(grant.fabricAddress());
          return new InMemoryAuthorityStatus.Authority(
              grant.name(),
              member == null
                  ? "Absent"
                  : state.getUnreachable().contains(member)
                      ? "Unreachable"
                      : member.status().toString(),
              oldest.filter(each -> each.equals(member)).isPresent());
        })
        .toList();
  }

  @Override
  public boolean isAlone() {
    return journal.isEmbedded();
  }

  @Override
  public void readRecordedHealth() {
    try {
      var _ =
          FabricStatusWithHealth.of(
              statusReader.current(Instant.now()), Time.PRESENT, parameters.api().diagnostics());
    } catch (AuditUnavailableException unavailable) {
      LOG.debug("the previous observations of the audit log are used", unavailable);
    }
  }

  @Override
  public Map<String, Boolean> kubelets() {
    return controller == null ? Map.of() : controller.kubelets();
  }

  @Override
  public AuditReportSink reports() {
    var sink = new JournalingReportSink(entities, InstantSource.system());
    // Reject node reports while the entities publish the records that tunnels need. No report
    // is lost, because nodes resend rejected reports.
    return (node, message) ->
        controller != null && controller.defersReports()
            ? CompletableFuture.failedFuture(
                new RejectedExecutionException("the authority is applying the desired state"))
            : sink.submit(node, message);
  }

  @Override
  public AkkaClusterComponent component() {
    return component;
  }

  @Override
  public String answer(String line) {
    return switch (line) {
      case ConsoleServer.LINK_REQUEST -> console.newLink(true);
      case ConsoleServer.SPARE_LINK_REQUEST -> console.newLink(false);
      default -> audit.line(line);
    };
  }

  @Override
  public Optional<String> absenceReason(String name) {
    return controller == null ? Optional.empty() : controller.absenceReason(name);
  }

  @Override
  public List<Problem> problems() {
    return controller == null ? List.of() : controller.problems();
  }

  @Override
  public Optional<StaleDesiredStateReasons> intentSource() {
    return Optional.ofNullable(controller).map(IntentController::sourceState);
  }

  @Override
  public Optional<Instant> lastBackup() {
    return Optional.ofNullable(controller).map(each -> each.directories.lastBackup());
  }

  /**
   * Returns the intent in effect, or null if the manifests have not been read yet or this node does
   * not read them.
   */
  @Override
  public @Nullable Intent intent() {
    return controller == null ? null : controller.intent();
  }

  /** Sets the conditions of the cluster set that are written to Kubernetes. Does not block. */
  public void updateClusterSet(MemberClusterConditions status) {
    if (controller != null) {
      controller.updateClusterSet(status);
    }
  }

  @Override
  public RolloutReport rollout() {
    return isStatusWriter() ? rollout : RolloutReport.NONE;
  }

  /** Passes the operator's report to the health model and the status writer. Does not block. */
  public void updateRollout(RolloutReport report) {
    rollout = report;
    if (controller != null) {
      controller.updateRollout(report);
    }
  }

  /** Adds a change of the rollout to the history of a fabric. Does not block. */
  public CompletionStage<?> recordRollout(String fabric, RolloutReport report) {

    var command =
        new FabricCommand.RecordRollout(EnumNames.kebab(report.stage()), report.summary());
    return entities.send(new CommandEnvelope(fabric, command));
  }

  /** Sets the derived Services that are added to an intent from a directory of manifests. */
  public void updateDerivedServices(DerivedServiceIpAllocator.DesiredServices request) {
    if (controller != null) {
      controller.updateDerivedServices(request);
    }
  }

  /**
   * Sets the receiver of the start of each recorded outage, and of the fabric's health. It is
   * called about once a minute or more often, but only while the authority works.
   */
  public void setOfflineEdgeRevoker(BiConsumer<Map<String, Instant>, FabricHealth> receiver) {
    revoker = receiver;
  }

  /**
   * Restores the console's sessions once this node is active.
   *
   * @param sockets the directory in which to offer the console to the pod for viewers, or empty
   */
  public void startConsole(Path sessions, String sockets) {
    runWhileActive(
        "console",
        () -> {
          console.restoreSessions(sessions);
          if (!sockets.isEmpty()) {
            console.share(Path.of(sockets));
          }
        });
  }

  /** Returns whether this cloud node is currently the one that writes status to Kubernetes. */
  public boolean isStatusWriter() {
    return controller != null
        && status != null
        && status.isLeader()
        && (role == null || role.isConfirmed());
  }

  /**
   * Returns the directory of the journal's database file if a failed write has closed that file, or
   * null otherwise. See {@link JournalDatabase#closedFile}.
   */
  public @Nullable Path closedFile() {
    return journal.closedFile();
  }

  /** Runs a task on a virtual thread once this node is active, and interrupts it afterwards. */
  public void runWhileActive(String name, Runnable task) {
    Runnable waiting =
        () -> {
          try {
            activated.await();
            task.run();
          } catch (InterruptedException _) {
            // The authority was closed as a standby.
          }
        };
    backgroundThreads.add(Thread.ofVirtual().name(name).start(waiting));
  }

  @Override
  public void close() {
    console.close();
    if (roleThread != null) {
      roleThread.interrupt();
    }
    deactivate();
    try {
      journal.close();
    } catch (JournalException failure) {
      LOG.debug("failed to close the journal cleanly", failure);
    }
  }
}
