// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.DirectoryCopier;
import io.selvedge.authority.clusterset.ClusterSetIntentAssembler;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.record.Signer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A cluster with one cloud node, whose join listener is on the loopback interface. It signs the
 * output of the real {@link ClusterSetIntentAssembler} instead of running the entities.
 */
public final class LoopbackCluster implements AutoCloseable {
  private final String name;
  private final Path directory;
  private final InstantSource clock;
  private final NodeEnrollmentAdmin enrollment;
  private final List<SignedRecord> records = new ArrayList<>();
  private final Map<String, Payload> published = new HashMap<>();
  private final AtomicBoolean stalled = new AtomicBoolean();
  private final JoinHttpsServer listener;
  private final JoinServerInfo server;
  private long sequence;

  /** The files and the published records of a cluster whose cloud node is enrolled. */
  record Enrolled(Path directory, String name, List<SignedRecord> records) {
    Enrolled copyTo(Path target) throws IOException {
      DirectoryCopier.copyContents(directory, target);
      return new Enrolled(target, name, records);
    }
  }

  public LoopbackCluster(Path directory, String name, String podCidr, InstantSource clock)
      throws IOException {
    this(enroll(directory, name, podCidr), clock);
  }

  LoopbackCluster(Enrolled enrolled, InstantSource clock) throws IOException {
    this.name = enrolled.name();
    this.directory = enrolled.directory();
    this.clock = clock;
    records.addAll(enrolled.records());
    enrollment =
        new NodeEnrollmentAdmin(
            new AuthorityDirectory(directory.resolve("authority")),
            directory.resolve("intent"),
            (_, _) -> new NodeGrantWaiter.PublishedRecords(publish(), List.of()));
    listener =
        Objects.requireNonNull(
            JoinHttpsServer.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                enrollment,
                ServiceAccountJoinValidator.NONE,
                clock));
    server = new InvitationIssuer(enrollment, List.of("127.0.0.1:" + listener.port())).endpoint();
  }

  static Enrolled enroll(Path directory, String name, String podCidr) throws IOException {
    var manifests = Files.createDirectories(directory.resolve("intent"));
    Files.writeString(
        manifests.resolve("fabric.yaml"),
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: %s }
        spec:
          clusterCIDRs: [%s]
          serviceCIDRs: [10.96.0.0/16]
          connectors: [{ node: cloud1, publicAddresses: [192.168.77.2] }]
        ---
        apiVersion: v1
        kind: Node
        metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
        spec: { podCIDRs: [%s] }
        """
            .formatted(name, podCidr, Cidr.parse(podCidr).block(24, 0)));
    var random = new SecureRandom();
    var root = RootKeyDirectory.create(directory.resolve("root"), random);
    var authority =
        AuthorityDirectory.create(directory.resolve("authority"), root.signer(), name, random);
    var offline =
        new OfflineNodeGrantIssuer(
            JournalSettings.parse("h2", "", authority.path()), new TreeSet<>());
    var nodes = new TreeMap<>(Map.of("cloud1", directory.resolve("cloud1")));
    var result = new NodeEnrollmentAdmin(authority, manifests, offline).enroll(nodes);
    return new Enrolled(directory, name, List.copyOf(result.published()));
  }

  public NodeEnrollmentAdmin enrollment() {
    return enrollment;
  }

  public JoinServerInfo server() {
    return server;
  }

  public ClusterSetTokenManager invitations() {
    return new ClusterSetTokenManager(enrollment.authority());
  }

  public ClusterSetJoiner join() {
    return new ClusterSetJoiner(enrollment, clock);
  }

  public ClusterSetState state() throws IOException {
    return enrollment.authority().clusterSet().read().state();
  }

  /** Sets whether the authority has stopped publishing, so that the host's responses fail. */
  public void stall(boolean now) {
    stalled.set(now);
  }

  /** Adds a line such as {@code zone: pudong} to the spec of the Fabric. */
  public void addToFabric(String field) throws IOException {
    var file = directory.resolve("intent").resolve("fabric.yaml");
    Files.writeString(
        file, Files.readString(file).replace("  connectors:", "  " + field + "\n  connectors:"));
  }

  public void declare(String cluster, String cidrs) throws IOException {
    declareSpec(cluster, "cidrs: [%s]".formatted(cidrs));
  }

  public void declareSpec(String cluster, String spec) throws IOException {
    Files.writeString(
        directory.resolve("intent").resolve(cluster + ".yaml"),
        "{ apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: %s }, spec: { %s } }"
            .formatted(cluster, spec));
  }

  public void declareCommunity(String members) throws IOException {
    Files.writeString(
        directory.resolve("intent").resolve("community.yaml"),
        "{ apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: all }, spec: { members: [%s] } }"
            .formatted(members));
  }

  /** Declares an empty Cluster, and returns its token after a round trip through the text form. */
  public ClusterSetToken invite(String cluster) throws IOException {
    declare(cluster, "");
    return ClusterSetToken.parse(
        invitations().invite(cluster, server, null, clock.instant()).text());
  }

  public SortedMap<String, ClusterSetInventoryEntry> inventory() throws IOException {
    return ClusterSetInventory.read(enrollment, publish(), clock.instant());
  }

  public ClusterSetInventoryEntry entry(String cluster) throws IOException {
    return Objects.requireNonNull(inventory().get(cluster));
  }

  synchronized List<SignedRecord> publish() throws IOException {
    var authority = enrollment.authority();
    if (!stalled.get()) {
      var state = state();
      records.addAll(state.remoteRecords());
      var view =
          PublishedAuthorityRecords.view(SignedRecordFilters.newest(records), authority.root());
      var planned =
          ClusterSetIntentAssembler.plan(
              enrollment.effectiveIntent(), state, view, List.of(authority.trust()), false);
      for (var record : planned.intent().clusterSet().records().entrySet()) {
        if (!record.getValue().equals(published.put(record.getKey(), record.getValue()))) {
          records.add(sign(authority.signer(), record.getValue()));
        }
      }
    }
    return SignedRecordFilters.newest(records);
  }

  private SignedRecord sign(Signer signer, Payload payload) {
    sequence += 2;
    var version = new RecordVersion(1, sequence);
    return switch (payload) {
      case ClusterSetAdmission admission ->
          signer.sign(
              ClusterSetAdmission.subject(name, admission.name()),
              new ReplicationScope.ClusterSet(),
              version,
              payload);
      case MemberClusterProfile _ ->
          signer.sign(
              MemberClusterProfile.subject(name),
              new ReplicationScope.OfMemberCluster(name),
              version,
              payload);
      default ->
          signer.sign(
              new RecordSubjectId(name, "membership"),
              new ReplicationScope.Fabric(),
              version,
              payload);
    };
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
