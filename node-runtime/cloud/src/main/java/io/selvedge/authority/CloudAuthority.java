// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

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
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.ReloadingTlsContext;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.EnumNames;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a cloud node's share of the authority: the journal and the entities that are hosted on this
 * node. On the node that reads the manifests, it also runs the {@link IntentController}. Only cloud
 * nodes load this class.
 */
public final class CloudAuthority implements EmbeddedAuthority {
  private static final Logger LOG = LoggerFactory.getLogger(CloudAuthority.class);

  private final JournalDatabase journal;
  private final ShardedEntityClient entities;
  private final AkkaClusterComponent component;
  private final AuthorityApiHandler audit;
  private final ConsoleServer console;
  private final Runnable auditReader;

  private final @Nullable IntentController controller;
  private final List<Thread> backgroundThreads = new CopyOnWriteArrayList<>();

  private volatile BiConsumer<Map<String, Instant>, FabricHealth> revoker = (_, _) -> {};
  private volatile RolloutReport rollout = RolloutReport.NONE;

  private CloudAuthority(
      JournalDatabase journal,
      ShardedEntityClient entities,
      AkkaClusterComponent component,
      AuthorityApiHandler audit,
      ConsoleServer console,
      Runnable auditReader,
      @Nullable IntentController controller) {
    this.journal = journal;
    this.entities = entities;
    this.component = component;
    this.audit = audit;
    this.console = console;
    this.auditReader = auditReader;

    this.controller = controller;
  }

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
    var signer =
        RecordSigningKeyFile.read(
            parameters.key(), "copy the authority's signing key to this path on every cloud node");
    var cores = new EntityFactory(parameters.cluster(), signer);
    var modeCheck =
        new CloudNodeCountCheck(parameters.cluster(), parameters.node(), parameters.cloudNodes());
    var api = parameters.api();
    var tls = new ReloadingTlsContext(api.stores());
    try {
      var journal = JournalDatabase.open(parameters.journal(), modeCheck);
      var batcher = new RecordBatcher();
      batcher.addListener(publish);
      var entities = new ShardedEntityClient(journal, cores, batcher::add);
      var progress = new AtomicReference<>(IntentController.Progress.NONE);

      Supplier<InMemoryAuthorityStatus> live =
          () -> liveStatus(api.lastSeen().get(), progress.get());
      var trail = new JdbcAuditTrail(journal.reads());
      var audit = new AuthorityApiHandler(trail, InstantSource.system(), live, api.diagnostics());
      var status =
          parameters.directories() == null ? null : status(parameters.directories(), api, trail);
      var controller =
          parameters.directories() == null
              ? null
              : IntentController.start(
                  parameters.directories(),
                  cores,
                  entities,
                  records,
                  publish,
                  status,
                  objects,
                  now -> {
                    var before = progress.getAndSet(now);
                    if (!Objects.equals(before.manifestHash(), now.manifestHash())
                        || !before.keys().equals(now.keys())) {
                      batcher.flush();
                    }
                  });
      if (controller != null) {
        batcher.addListener(controller::onPublished);
      }
      var component =
          entities
              .sharding()
              .and(controller == null ? AkkaClusterComponent.NONE : controller.retryOnStart())
              .and(
                  new AuditProjections(
                      journal, () -> controller != null && controller.isStarting()))
              .and(createEndpoints(parameters, tls, audit, journal));
      if (controller != null) {
        component =
            component.and(
                new JournalPruningScheduler(
                    journal, parameters.retention(), InstantSource.system()));
      }
      if (status != null) {
        component = component.and(new SingletonLeaderElection("kubernetes-status", status::leader));
      }
      var statusReader = new JdbcAuditStatusReader(journal.reads());
      var console =
          new ConsoleServer(
              new ConsoleDataSources(
                  parameters.cluster(),
                  parameters.node(),
                  statusReader,
                  live,
                  audit::get,
                  api.diagnostics(),
                  () -> grantedNodes(records.view().get()),
                  () -> controller == null ? null : controller.intent(),
                  InstantSource.system()),
              ConsoleServer.DEFAULT_PORT);
      Runnable auditReader =
          () ->
              FabricStatusWithHealth.of(
                  statusReader.current(Instant.now()), Time.PRESENT, api.diagnostics());
      var authority =
          new CloudAuthority(journal, entities, component, audit, console, auditReader, controller);
      if (controller != null) {
        authority.runInBackground(
            "health",
            new HealthMonitor(
                trail,
                statusReader,
                entities,
                records.view(),
                controller::intent,
                api.diagnostics(),
                (outages, health) -> authority.revoker.accept(outages, health)));
      }
      return authority;
    } catch (JournalException failure) {
      throw new IOException(failure.getMessage(), failure);
    }
  }

  /** Creates the component that serves the audit API and the Akka cluster bootstrap endpoint. */
  private static AkkaClusterComponent createEndpoints(
      Parameters parameters,
      ReloadingTlsContext tls,
      AuthorityApiHandler audit,
      JournalDatabase journal) {
    var api = parameters.api();
    var bootstrap =
        new AkkaClusterBootstrap(
            new AkkaClusterBootstrap.ManagementEndpoint(api.address(), api.port(), tls),
            parameters.peers(),
            journal.membership()::claimForming);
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

  private static InMemoryAuthorityStatus liveStatus(
      Map<String, Instant> lastSeen, IntentController.Progress progress) {
    return new InMemoryAuthorityStatus(lastSeen, progress.problems(), progress.manifestHash());
  }

  @Override
  public void readRecordedHealth() {
    try {
      auditReader.run();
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

  /** See {@link ConsoleServer#restoreSessions}. */
  public void restoreConsoleSessions(Path file) {
    console.restoreSessions(file);
  }

  /** Offers the console to the pod for viewers, through sockets in a directory. */
  public void shareConsole(Path directory) {
    runInBackground("console-sockets", () -> console.share(directory));
  }

  /** Returns whether this cloud node is currently the one that writes status to Kubernetes. */
  public boolean isStatusWriter() {
    return controller != null && controller.isStatusWriter();
  }

  /**
   * Returns the directory of the journal's database file if a failed write has closed that file, or
   * null otherwise. See {@link JournalDatabase#closedFile}.
   */
  public @Nullable Path closedFile() {
    return journal.closedFile();
  }

  /** Runs a background task on a virtual thread, which is interrupted when the authority closes. */
  public void runInBackground(String name, Runnable task) {
    backgroundThreads.add(Thread.ofVirtual().name(name).start(task));
  }

  @Override
  public void close() {
    console.close();
    backgroundThreads.forEach(Thread::interrupt);
    if (controller != null) {
      controller.close();
    }
    try {
      journal.close();
    } catch (JournalException failure) {
      LOG.debug("failed to close the journal cleanly", failure);
    }
  }
}
