// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.driver.ipsec.LocalIkeKeyPair;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordType;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The real IPsec tunnels from synthetic nodes to their connectors in a lab, in {@link
 * EmulatedSite}s.
 */
final class EmulatedTunnels implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(15);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  /** The host number of the first site on the connector's LAN. */
  private static final int FIRST_HOST = 100;

  /** The number of tunnels for whose sites the connector's /24 has addresses. */
  static final int MAX_SIZE = (255 - FIRST_HOST) * EmulatedSite.EDGES;

  private final List<EmulatedSite> sites = new ArrayList<>();
  private final int size;
  private final ProgressPrinter progress;

  /** The records that a node stores, and its view of them. */
  record StoredRecords(List<SignedRecord> records, TrustedFabricView view) {
    static StoredRecords of(Path nodeFiles, List<SignedRecord> records) throws IOException {
      return new StoredRecords(
          records,
          TrustedFabricView.of(
              records.stream().flatMap(record -> record.decode().stream()).toList(),
              NodeIdentity.load(nodeFiles.resolve("enrollment")).root()));
    }
  }

  ProgressPrinter progress() {
    return progress;
  }

  static Stream<SignedRecord> ofType(List<SignedRecord> records, RecordType type) {
    return records.stream().filter(record -> record.slot().type().equals(type));
  }

  /**
   * Creates the sites, without starting their IKE daemons.
   *
   * @param site the connectors' site
   */
  EmulatedTunnels(
      Lab lab,
      String site,
      TrustedFabricView view,
      List<SyntheticNodes.PrivateKeys> keys,
      ProgressPrinter progress) {
    this.progress = progress;
    var settings = Objects.requireNonNull(view.settings()).payload();
    var lan = Cidr.of(settings.connectors().firstEntry().getValue().getFirst(), 24);
    int size = 0;
    var remoteSelectors = new TreeSet<>(settings.clusterCidrs());
    remoteSelectors.add(settings.fabricCidr());
    for (var group : keys.stream().gather(Gatherers.windowFixed(EmulatedSite.EDGES)).toList()) {
      var connections = new ArrayList<Connection>();
      for (var key : group) {
        var edge = grantOf(key, view);
        var own = new TreeSet<>(edge.podCidrs());
        own.add(edge.fabricAddress().asCidr());
        int port =
            settings.ports().workers()
                ? IkeWorkerDaemon.of(edge.fabricAddress()).port()
                : Connection.IKE_PORT;
        var node = Objects.requireNonNull(view.nodeAt(edge.fabricAddress()));
        for (var connector : ConnectorRanker.forReaching(node, view)) {
          var remote = Objects.requireNonNull(view.grant(connector)).payload();
          var narrow = new TreeSet<>(remote.podCidrs());
          narrow.add(remote.fabricAddress().asCidr());
          boolean standby = settings.hasStandby();
          connections.add(
              new Connection(
                      edge.name(),
                      edge.ikeKey(),
                      remote.name(),
                      remote.ikeKey(),
                      Objects.requireNonNull(settings.connectors().get(connector)),
                      port,
                      true,
                      own,
                      standby ? narrow : remoteSelectors)
                  .withTransit(
                      standby ? new IpsecResource.TrafficSelectors(own, remoteSelectors) : null));
          size++;
        }
      }
      sites.add(
          new EmulatedSite(
              lab,
              "crowd" + sites.size(),
              lab.netns("box-" + site),
              lan.address(FIRST_HOST + sites.size()),
              connections,
              group.stream()
                  .map(key ->
                      new LocalIkeKeyPair(
                          key.ike().ikeKey(), Bytes.of(key.ike().privateKey().getEncoded())))
                  .toList()));
    }
    this.size = size;
  }

  static NodeGrant grantOf(SyntheticNodes.PrivateKeys keys, TrustedFabricView view) {
    var node = Objects.requireNonNull(view.writerOf(keys.record().recordKey()));
    return Objects.requireNonNull(view.grant(node)).payload();
  }

  /** Waits until a connector stores the grants of the synthetic nodes. */
  static StoredRecords awaitGrants(
      Lab lab, String connector, int synthetic, ProgressPrinter progress) throws IOException {
    var files = lab.files().resolve("nodes", connector);
    for (long start = System.nanoTime();
        System.nanoTime() - start < TIMEOUT.toNanos();
        Await.sleep(POLL_INTERVAL.multipliedBy(3))) {
      var records = FileRecordStore.peek(files.resolve("data/records"), _ -> true);
      long admitted =
          ofType(records, RecordType.NODE_GRANT).count() - lab.topology().nodeNames().size();
      progress.print("%d of %d nodes are admitted".formatted(admitted, synthetic));
      if (admitted >= synthetic) {
        return StoredRecords.of(files, records);
      }
    }
    throw new LabException("the connector did not receive all grants within " + TIMEOUT);
  }

  /** Returns the sites, each with {@link EmulatedSite#EDGES} nodes in the order of the keys. */
  List<EmulatedSite> sites() {
    return sites;
  }

  /** Starts new IKE daemons without any tunnels. */
  void restartDaemons() throws IOException {
    for (var site : sites) {
      site.restartDaemon();
    }
  }

  /** Initiates missing tunnels until all are established, and returns the elapsed seconds. */
  double connect() throws IOException {
    long start = System.nanoTime();
    for (; System.nanoTime() - start < TIMEOUT.toNanos(); Await.sleep(POLL_INTERVAL)) {
      long established = 0;
      for (var site : sites) {
        established += site.connect();
      }
      progress.print("%d tunnels established".formatted(established));
      if (established >= size) {
        return (System.nanoTime() - start) / 1e9;
      }
    }
    throw new LabException("not all tunnels were established within " + TIMEOUT);
  }

  @Override
  public void close() {
    sites.forEach(EmulatedSite::close);
  }
}
