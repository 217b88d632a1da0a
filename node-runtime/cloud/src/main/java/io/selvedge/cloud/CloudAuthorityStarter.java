// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import com.typesafe.config.Config;
import io.selvedge.authority.CloudAuthority;
import io.selvedge.authority.ClusterSetRecordLookup;
import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.authority.files.DatabaseSecret;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.authority.recovery.DatabaseMigration;
import io.selvedge.bootstrap.CloudNodeDiscoverySources;
import io.selvedge.disk.AtomicFile;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.CertificateLifetime;
import io.selvedge.enrollment.CertificateRenewer;
import io.selvedge.enrollment.ClusterSetTokenManager;
import io.selvedge.enrollment.ServiceAccountJoinSettings;
import io.selvedge.failure.FailureReporter;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.imports.KubeServiceImportWriter;
import io.selvedge.kube.imports.ServiceExportStatusWriter;
import io.selvedge.kube.operator.ClusterSetTokenClient;
import io.selvedge.kube.operator.Operator;
import io.selvedge.kube.operator.OperatorObjectCache;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Starts a {@link CloudAuthority} and its background tasks. Any node that has this module on its
 * class path loads the provider as a Java service.
 */
public final class CloudAuthorityStarter implements EmbeddedAuthority.Provider {
  @Override
  public EmbeddedAuthority open(NodeSettings node, EmbeddedAuthority.AuthorityDependencies host)
      throws IOException {
    var active = node.dataDir().resolve("active");
    AtomicFile.delete(active);
    useDatabase(node, host);
    var settings = AuthoritySettings.of(node);
    var tokens = ServiceAccountJoinSettings.of(node, settings.directories());
    var lifetime =
        new CertificateLifetime(node.all().getDuration("authority.certificate-lifetime"));
    requireTrustedKey(settings.key(), host.view().get());
    var cluster = settings.directories() == null ? null : settings.directories().cluster();
    var objects = new OperatorObjectCache();
    var exports =
        cluster != null && cluster.kinds().contains(IntentObjectKind.SERVICE_EXPORT)
            ? new ServiceExportStatusWriter(cluster.access())
            : null;
    var authority =
        CloudAuthority.open(
            parts(node, settings, host),
            new ClusterSetRecordLookup(host.view(), host.records()),
            host.publish(),
            exports == null ? objects : objects.andThen(exports));
    authority.runWhileActive(
        "journal-watch", new JournalMonitor(authority::closedFile, host.problems()));
    var state = settings.directories() == null ? node.dataDir() : settings.directories().state();
    authority.startConsole(
        state.resolve("console-sessions"), node.all().getString("authority.console-sockets"));
    if (cluster != null) {
      authority.runWhileActive("active-marker", () -> keepFile(active));
    }
    if (cluster != null) {
      authority.runWhileActive(
          "operator",
          new Operator(
                  cluster.access(), objects, new OperatorCloudNodeAccess(authority, host, tokens))
              .loop());
    }
    var directories = settings.directories();
    if (directories != null) {
      var writer = cluster == null ? null : new KubeServiceImportWriter(cluster.access());
      authority.runWhileActive(
          "global-services",
          new GlobalServiceSyncLoop(authority, host, node.dns(), writer, exports));
      var enrollment =
          TokenJoinServer.enrollment(
              new AuthorityDirectory(directories.state()), directories.intent(), host);
      authority.runWhileActive(
          "revocations", new GossipedRevocationImportLoop(enrollment, host.view()));
      authority.runWhileActive(
          "token-join", new TokenJoinServer(tokens, enrollment, node, host, authority::intent));
      var revoker = new OfflineEdgeRevoker(enrollment, host.problems(), System::nanoTime);
      authority.setOfflineEdgeRevoker((offline, reached) ->
          revoker.update(
              Objects.requireNonNull(authority.intent()).revokeAfterOffline(),
              host.view().get(),
              offline,
              reached));
      var kubernetes =
          cluster == null ? null : new ClusterSetTokenClient(cluster.access(), objects.tokens());
      var tokenFile = node.all().getString("authority.cluster-token-file");
      if (kubernetes != null || !tokenFile.isEmpty()) {
        authority.runWhileActive(
            "cluster-join", ClusterSetJoinLoop.of(enrollment, tokenFile, kubernetes));
      }
      if (kubernetes != null) {
        authority.runWhileActive(
            "cluster-objects",
            new ClusterObjectUpdateLoop(
                    enrollment,
                    authority,
                    host,
                    kubernetes,
                    TokenJoinServer.port(node),
                    new ClusterSetTokenReconciler(
                        new ClusterSetTokenManager(enrollment.authority())))
                .loop());
      }
    }
    if (settings.directories() != null) {
      var renewer =
          new CertificateRenewer(
              new AuthorityDirectory(settings.directories().state()),
              lifetime,
              host.renewalSender(),
              node.enrollment());
      authority.runWhileActive("renewal", new CertificateRenewalLoop(renewer, host));
    }
    return authority;
  }

  /** Switches to the PostgreSQL database of the pod's Secret, if it has or ever had one. */
  private static void useDatabase(NodeSettings node, EmbeddedAuthority.AuthorityDependencies host)
      throws IOException {
    if (node.all().hasPath("intent.kubernetes")) {
      var secret = System.getenv(DatabaseSecret.VARIABLE);
      var failure =
          new DatabaseMigration(
                  Path.of(node.all().getString("intent.state")),
                  host.identity().subject().cluster(),
                  host.identity().grant().name())
              .run(secret == null ? null : Path.of(secret));
      if (failure != null) {
        host.problems()
            .set(
                "database",
                Problem.error(
                    "the authority still uses its embedded database: " + failure,
                    "correct the database or its Secret, and then delete the authority's pod"));
      }
    }
  }

  /** Keeps the file by which the CLI finds the active pod, until the thread is interrupted. */
  private static void keepFile(Path file) {
    FailureReporter.ofAuthority()
        .retry(
            "failed to write " + file,
            () -> {
              Files.write(file, new byte[0]);
              Thread.sleep(Long.MAX_VALUE);
            });
    var _ = file.toFile().delete();
  }

  private static CloudAuthority.Parameters parts(
      NodeSettings node, AuthoritySettings settings, EmbeddedAuthority.AuthorityDependencies host)
      throws IOException {
    var own = host.identity().grant();
    var cloud = new CloudNodeLookup(host.view());
    // On Kubernetes, nodes are added to a running authority, and the chart checks their number.
    var names = node.all().hasPath("intent.kubernetes") ? new TreeSet<String>() : cloud.names();
    names.add(own.name());
    return new CloudAuthority.Parameters(
        host.identity().subject().cluster(),
        own.name(),
        names,
        settings.key(),
        settings.journal(),
        new CloudAuthority.ApiParameters(
            own.fabricAddress(),
            node.apiPort(),
            TlsStores.in(node.enrollment()),
            cloud::isCloudNode,
            host.lastSeen(),
            host.diagnostics()),
        settings.directories(),
        peers(node.all().getConfig("bootstrap"), cloud),
        settings.retention());
  }

  private static CloudNodeDiscoverySources peers(Config settings, CloudNodeLookup cloud) {
    var serviceAccount = Path.of(settings.getString("service-account"));
    try {
      return new CloudNodeDiscoverySources(
          cloud::hostAddresses,
          settings.getStringList("contact-points").stream().map(IpAddress::parse).toList(),
          serviceAccount,
          Files.isDirectory(serviceAccount) ? settings.getString("pod-selector") : "");
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "selvedge.node.bootstrap.contact-points must be a list of fabric addresses: "
              + invalid.getMessage(),
          invalid);
    }
  }

  /**
   * Checks that the fabric trusts the authority key in the given file. Records signed with any
   * other key would appear to be published, but every node would ignore them.
   */
  private static void requireTrustedKey(Path file, TrustedFabricView view) throws IOException {
    if (Files.exists(file)) {
      var key = RecordSigningKeyFile.read(file).key();
      if (!view.isAuthority(key) || view.isRevoked(key)) {
        throw new IOException(
            ("%s contains the key %.8s, which the nodes do not trust as an authority key, at least"
                    + " not yet: replace it with the authority key from the cloud node that"
                    + " publishes the records")
                .formatted(file, key));
      }
    }
  }
}
