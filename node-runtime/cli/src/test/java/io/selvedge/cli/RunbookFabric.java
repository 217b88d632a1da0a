// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.LocalEntityClient;
import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.disk.AtomicFile;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.node.ReplicationInputEvent;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Simulates record replication between the nodes of a fabric for the runbook tests.
 *
 * <p>Each node starts from its real directories and stores its records on disk. Two nodes gossip if
 * both of their plans contain the tunnel between them. The authority uses its real journal.
 */
final class RunbookFabric implements AutoCloseable {
  private static final Instant START = Instant.parse("2026-11-23T12:00:00Z");

  /**
   * The simulated seconds (two ticks each) that gossip needs to deliver all records to all nodes.
   */
  private static final int CONVERGENCE_SECONDS = 40;

  private final SortedMap<String, RunningNode> runningNodes = new TreeMap<>();
  private final Set<String> cutOff = new TreeSet<>();
  private final Random random = new Random(1);
  private long ticks;

  /** A running node and the tunnels of its host. */
  private static final class RunningNode {
    final NodeSettings settings;
    final NodeIdentity identity;
    final FileRecordStore file;
    final RecordReplicationStateMachine node;
    private @Nullable TrustedFabricView planned;
    private Set<RecordSubjectId> tunnels = Set.of();

    RunningNode(Path config, Random random) throws IOException {
      settings = NodeSettings.load(config);
      identity = NodeIdentity.load(settings.enrollment());
      var verifier = new RecordVerifier();
      file = FileRecordStore.open(settings.dataDir().resolve("records"), random, verifier);
      node =
          new RecordReplicationStateMachine(
              new RecordReplicationStateMachine.Identity(
                  identity.subject(), identity.signer(), identity.root()),
              new IndexedRecordSet(file.load().records()),
              new RecordVersion(1, 0),
              verifier,
              GossipSettings.DEFAULT);
    }

    /**
     * Returns the planned peers. If the view has no fabric settings, the existing tunnels remain.
     */
    Set<RecordSubjectId> tunnels() {
      var view = node.view();
      if (!Objects.equals(view, planned) && view.settings() != null) {
        planned = view;
        var defaults = settings.hostConfig(identity.grant().roles());
        tunnels = NodeNetworkPlanner.plan(identity.subject(), view, defaults).peers().keySet();
      }
      return tunnels;
    }
  }

  private record Packet(RunningNode from, IpAddress to, Bytes datagram) {}

  void start(String name, Path config) throws IOException {
    var running = new RunningNode(config, random);
    runningNodes.put(name, running);
    store(running, running.node.start(running.identity.records(), now(), random));
  }

  void stop(String name) throws IOException {
    var running = runningNodes.remove(name);
    if (running != null) {
      running.file.close();
    }
  }

  @Override
  public void close() throws IOException {
    for (var name : List.copyOf(runningNodes.keySet())) {
      stop(name);
    }
  }

  /**
   * Disconnects the given edges from all other nodes, and reconnects any that were disconnected
   * before.
   */
  void cutOff(String... names) {
    cutOff.clear();
    cutOff.addAll(List.of(names));
  }

  TrustedFabricView view(String name) {
    return running(name).node.view();
  }

  /**
   * Applies the manifests of a cloud node as {@code IntentController} does, and then gossips the
   * published records to all reachable nodes.
   */
  void reconcileManifests(String name) throws Exception {
    var running = running(name);
    var settings = AuthoritySettings.of(running.settings);
    var directories = Objects.requireNonNull(settings.directories());
    var signer = RecordSigningKeyFile.read(settings.key());
    assertThat(running.node.view().isAuthority(signer.key()))
        .as("the authority key of %s is trusted", name)
        .isTrue();
    assertThat(running.node.view().isRevoked(signer.key()))
        .as("the authority key of %s is revoked", name)
        .isFalse();
    var read = new ManifestDirectoryReader(directories.intent()).read();
    assertThat(read).isInstanceOf(IntentLoadResult.Loaded.class);
    var intent = ((IntentLoadResult.Loaded) read).intent();
    var keys = new NodeKeyRegistrationStore(directories.registrations()).read().byNode();
    var cluster = intent.fabric().cluster();
    var modeCheck = new CloudNodeCountCheck(cluster, name, new TreeSet<>(List.of(name)));
    try (var journal = JournalDatabase.open(settings.journal(), modeCheck);
        var entities = new LocalEntityClient(journal, new EntityFactory(cluster, signer))) {
      var reconciler = new IntentReconciler(entities, cluster, random);
      reconciler.recoverRecords(running.node.records().recordsOf(signer.key()));
      var connectors = Objects.requireNonNull(running.node.view().fabricSettings()).connectors();
      assertThat(SignedRecordFilters.payloads(reconciler.published(), FabricSettings.class))
          .as("the settings that nodes can receive before the manifests are applied")
          .allMatch(each -> each.connectors().equals(connectors));
      reconciler.reconcile(new IntentReconciler.DesiredState(intent, keys, new TreeSet<>()));
      var published = new ReplicationInputEvent.RecordsPublished(reconciler.published());
      store(running, running.node.on(published, now(), random));
    }
    gossip();
  }

  /** Runs gossip between all connected nodes for long enough to converge. */
  void gossip() throws IOException {
    for (int tick = 0; tick < 2 * CONVERGENCE_SECONDS; tick++) {
      ticks++;
      var inFlight = new ArrayDeque<Packet>();
      for (var running : runningNodes.values()) {
        inFlight.addAll(
            on(running, new ReplicationInputEvent.ReachablePeersChanged(reached(running))));
        inFlight.addAll(on(running, new ReplicationInputEvent.Tick()));
      }
      while (!inFlight.isEmpty()) {
        var packet = inFlight.poll();
        for (var to : runningNodes.values()) {
          if (address(to).equals(packet.to())
              && reached(packet.from()).contains(to.identity.subject())) {
            var from = address(packet.from());
            inFlight.addAll(on(to, new ReplicationInputEvent.Datagram(from, packet.datagram())));
          }
        }
      }
    }
  }

  private List<Packet> on(RunningNode running, ReplicationInputEvent input) throws IOException {
    var effects = running.node.on(input, now(), random);
    store(running, effects);
    return effects.stream()
        .filter(ReplicationEffect.Send.class::isInstance)
        .map(ReplicationEffect.Send.class::cast)
        .map(send -> new Packet(running, send.to(), send.datagram()))
        .toList();
  }

  private static void store(RunningNode running, Collection<ReplicationEffect> effects)
      throws IOException {
    for (var effect : effects) {
      if (effect instanceof ReplicationEffect.Store(var records)) {
        running.file.append(records);
      } else if (effect instanceof ReplicationEffect.Delete(var records)) {
        running.file.drop(records);
      }
    }
  }

  private SortedSet<RecordSubjectId> reached(RunningNode running) {
    var reached = new TreeSet<RecordSubjectId>();
    for (var other : runningNodes.values()) {
      boolean isCut =
          cutOff.contains(running.settings.name()) || cutOff.contains(other.settings.name());
      if (!isCut
          && running.tunnels().contains(other.identity.subject())
          && other.tunnels().contains(running.identity.subject())) {
        reached.add(other.identity.subject());
      }
    }
    return reached;
  }

  /**
   * Replaces the CA with a new one, as happens when the authority directory is rebuilt without the
   * old CA.
   */
  static Certificate replaceIssuer(Path authority) throws IOException {
    var issuer = CertificateAuthority.create("beijing", START, new SecureRandom());
    AtomicFile.writeSecret(authority.resolve("ca.key"), issuer.keyPem());
    AtomicFile.writeSecret(authority.resolve("ca.crt"), issuer.certificatePem());
    return issuer.certificate();
  }

  /** Returns the certificate of the CA that issued the node's TLS certificate. */
  static Certificate issuer(Path enrollment) throws IOException, GeneralSecurityException {
    var stores = TlsStores.in(enrollment);
    var password = stores.password().toCharArray();
    return KeyStore.getInstance(stores.keyStore().toFile(), password)
        .getCertificateChain("node")[1];
  }

  private static IpAddress address(RunningNode running) {
    return running.identity.grant().fabricAddress();
  }

  private RunningNode running(String name) {
    return Objects.requireNonNull(runningNodes.get(name), () -> name + " is not running");
  }

  private Instant now() {
    return START.plus(GossipSettings.DEFAULT.tick().multipliedBy(ticks));
  }
}
