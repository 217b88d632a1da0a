// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.model.ServiceOptionsBuilder.serviceOptions;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;

import io.selvedge.model.ExportedEdge;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExportReader;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestPayloads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The Services and exports that a node of the host cluster beijing knows. Shanghai is in the same
 * zone, suzhou in the same region, and berlin in neither. All clusters share one Community, and all
 * are reachable at first.
 */
public final class GlobalServiceFixture {
  public static final TestCluster BERLIN = new TestCluster("berlin", 3);
  public static final List<TestCluster> REMOTES = List.of(SHANGHAI, SUZHOU, BERLIN);
  public static final String TILL = "shop/till";
  public static final Port WEB = new Port("web", "TCP", 80, 8080, 0);
  public static final int CONNECTOR = 0;
  public static final int EDGE = 1;
  private static final String COMMUNITY = "all";

  public final Map<RecordSubjectId, FlapDampedLinkState> links = new HashMap<>();
  public TrustedServices services = TrustedServices.NONE;
  public TrustedServiceExports exports = TrustedServiceExports.NONE;
  public TrustedFabricView view;
  private long sequence = 1;

  public GlobalServiceFixture() {
    var records = new ArrayList<>(BEIJING.localRecords(BEIJING, COMMUNITY));
    for (var each : List.of(BEIJING, SHANGHAI, SUZHOU, BERLIN)) {
      var plain = each.profile();
      var profile =
          new MemberClusterProfile(
              each.number() < 2 ? "east" : each.name(),
              each.equals(BERLIN) ? "europe" : "china",
              plain.trust(),
              plain.connectors(),
              plain.members(),
              false);
      records.add(BEIJING.admit(each.admission(COMMUNITY), 1));
      records.add(each.sign(each.authority(), profile, 1));
    }
    view =
        TrustedFabricView.of(
            records.stream().map(each -> each.decode().orElseThrow()).toList(),
            BEIJING.root().key());
    down();
  }

  /** Replaces the record of the same type and subject in the view. */
  public void replace(SignedRecord record) {
    var stored = new ArrayList<>(view.stored(record.scope()));
    stored.removeIf(each -> each.header().slot().equals(record.slot()));
    stored.add(record.decode().orElseThrow());
    view = view.update(Map.of(record.scope(), stored));
  }

  /** Changes the IP families of a cluster. */
  public void setFamilies(TestCluster cluster, IpFamily... families) {
    var changed = cluster.withFamilies(families);
    if (cluster.equals(BEIJING)) {
      changed.localRecords(BEIJING, COMMUNITY).forEach(this::replace);
    }
    replace(BEIJING.admit(changed.admission(COMMUNITY), ++sequence));
    replace(changed.sign(changed.authority(), changed.profile(), ++sequence));
  }

  /** Publishes a record of a node of beijing about itself. */
  public void publish(int node, Payload payload) {
    var subject = BEIJING.subject(node);
    replace(
        BEIJING
            .signer(node)
            .sign(
                subject,
                new ReplicationScope.OfNode(subject),
                new RecordVersion(1, ++sequence),
                payload));
  }

  /** Lets the connector report these clusters as down, and all others as reachable. */
  public void down(TestCluster... clusters) {
    var routes = new TreeMap<String, RemoteClusterRoutes.Route>();
    for (var each : REMOTES) {
      var state =
          List.of(clusters).contains(each)
              ? RemoteClusterRoutes.State.DOWN
              : RemoteClusterRoutes.State.DIRECT;
      routes.put(each.name(), new RemoteClusterRoutes.Route(state, "cloud1", 0));
    }
    publish(CONNECTOR, new RemoteClusterRoutes(routes));
  }

  /** Replaces a cluster's members of the shared Community. */
  public void share(TestCluster cluster, String... members) {
    var old = cluster.admission();
    var communities = new TreeMap<String, SortedSet<String>>();
    if (members.length > 0) {
      communities.put(COMMUNITY, new TreeSet<>(List.of(members)));
    }
    replace(
        BEIJING.admit(
            TestPayloads.admission(
                old.name(),
                old.root(),
                old.podCidrs(),
                old.reservedCidrs(),
                old.controlCidr(),
                old.exportNamespaces(),
                communities,
                false),
            ++sequence));
  }

  /** Lets a cluster describe its edge, which has a public address. */
  public void offerTunnel(TestCluster cluster) {
    var key = cluster.profile().connectors().getFirst().ikeKey();
    var addresses = List.of(IpAddress.parse("203.0.113." + cluster.number()));
    replace(
        cluster
            .signer(CONNECTOR)
            .sign(
                ExportedEdge.subject(cluster.name(), "edge1"),
                new ReplicationScope.OfExports(cluster.name()),
                new RecordVersion(1, ++sequence),
                new ExportedEdge("edge1", key, addresses, 0, null)));
  }

  public void link(int node, FlapDampedLinkState.State state) {
    links.put(BEIJING.subject(node), new FlapDampedLinkState(state, 0, 0));
  }

  /** Returns the pod with the address 7 and the hostname {@code till-NODE} on a node. */
  public static Pod pod(TestCluster cluster, int node) {
    var attributes =
        new ServiceSpec.PodAttributes(
            ServiceSpec.EndpointCondition.READY,
            "",
            "till-" + node,
            List.of(),
            List.of(),
            new TreeMap<>(),
            Collections.emptySortedSet());
    return new Pod(
        cluster.subject(node), "till-" + node, cluster.pods(node).address(7), attributes);
  }

  /** Returns the global Service {@code shop/till} with a ClusterIP. */
  public static ServiceSpec till(Pod... pods) {
    return service("shop", "till", "10.96.0.5").withPods(List.of(pods));
  }

  public static ServiceSpec headless(Pod... pods) {
    return till(pods).withFrontend(List.of(), new TreeSet<>(Set.of(WEB)));
  }

  public static ServiceSpec service(String namespace, String name, String clusterIp) {
    return new ServiceSpec(
        namespace,
        name,
        List.of(IpAddress.parse(clusterIp)),
        new TreeSet<>(Set.of(WEB)),
        0,
        ServiceSpec.TrafficDistribution.EVEN,
        new TreeSet<>(),
        serviceOptions().selecting(name).global().build());
  }

  public static ServiceSpec withPorts(ServiceSpec service, Port... ports) {
    return service.withFrontend(service.clusterIps(), new TreeSet<>(List.of(ports)));
  }

  public void put(ServiceSpec service) {
    services =
        services.toBuilder().put(service.id(), service, new RecordVersion(1, ++sequence)).build();
  }

  public void export(TestCluster cluster, ServiceSpec service) {
    var change = exports.of(cluster.name(), "cloud1").toBuilder();
    change.put(
        service.id(),
        ExportedService.of(service, service.pods()).spec(),
        new RecordVersion(1, ++sequence));
    exports = exports.with(cluster.name(), "cloud1", change.build());
  }

  /** Returns the exports that a node reads from the signed export of one Service. */
  public static TrustedServiceExports read(
      TrustedFabricView view, TestCluster cluster, ServiceSpec service) {
    var record =
        cluster
            .signer(CONNECTOR)
            .sign(
                ExportedService.subject(cluster.name(), service.id()),
                new ReplicationScope.OfExports(cluster.name()),
                new RecordVersion(1, 1),
                ExportedService.of(service, service.pods()));
    return Objects.requireNonNull(
        new TrustedServiceExportReader()
            .read(new IndexedRecordSet(List.of(record)), view.clusterSet()));
  }

  public ServiceDnsSnapshot snapshot(int node) {
    return new ServiceDnsSnapshot(
        services,
        view,
        NodeNetworkPlanner.plan(BEIJING.subject(node), view, ServiceFixture.DEFAULTS),
        links,
        exports);
  }

  ServiceFrontendPlanner planner(int node) {
    return Objects.requireNonNull(snapshot(node).frontendTable());
  }
}
