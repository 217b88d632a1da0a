// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.model.ServiceOptionsBuilder.serviceOptions;
import static io.selvedge.plan.HostSettingsBuilder.hostSettings;
import static io.selvedge.replication.gossip.TestRecords.FABRIC;
import static io.selvedge.replication.gossip.TestRecords.FIRST;
import static io.selvedge.replication.gossip.TestRecords.node;

import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.LocalConditions;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/**
 * The services, view and link states of node 1, for tests of endpoint selection.
 *
 * <p>Node 0 is the cloud node. Node 2 shares the site of node 1, node 16 its zone, node 17 its
 * region, and node 18 only its Community. Node 3 is at the same site, but outside the Community.
 */
public final class ServiceFixture {
  static final String TILL = "shop/till";
  static final List<Integer> NODES = List.of(0, 1, 2, 3, 16, 17, 18);

  static final HostNetworkSettings DEFAULTS =
      hostSettings().withNameServers(List.of(IpAddress.parse("192.0.2.53"))).build();

  final Map<RecordSubjectId, FlapDampedLinkState> links = new HashMap<>();
  TrustedServices services = TrustedServices.NONE;
  TrustedFabricView view;
  LocalConditions conditions = LocalConditions.UNKNOWN;
  private long sequence;

  public ServiceFixture() {
    this(TestRecords.settings("beijing"), CloudToEdgeAccessSettings.PODS_ONLY);
  }

  /** Creates the fixture with other settings, and with the given cloud access for node 1. */
  ServiceFixture(Payload.FabricSettings settings, CloudToEdgeAccessSettings access) {
    var records =
        new ArrayList<>(
            List.of(
                TestRecords.trusted(FIRST),
                TestRecords.writtenBy(
                    FIRST, new RecordSubjectId("beijing", "settings"), FABRIC, settings)));
    for (int number : NODES) {
      var grant = grant(number, number == 1 ? access : CloudToEdgeAccessSettings.PODS_ONLY);
      records.add(TestRecords.granted(FIRST, number, grant));
    }
    view = TrustedFabricView.of(records, TestRecords.ROOT);
    community(1, 2, 16, 17, 18);
  }

  private static Payload.NodeGrant grant(int number, CloudToEdgeAccessSettings access) {
    var plain = TestRecords.grant(number);
    return new Payload.NodeGrant(
        plain.name(),
        plain.roles(),
        plain.site(),
        number >= 1 && number <= 16 ? "a" : "z" + number,
        number >= 1 && number <= 17 ? "north" : "south",
        plain.fabricAddress(),
        plain.podCidrs(),
        plain.publicAddresses(),
        plain.communities(),
        plain.backbone(),
        plain.recordKey(),
        plain.ikeKey(),
        access,
        plain.publicPort());
  }

  /** Replaces the DNS settings of the fabric. */
  public void dns(FabricDnsSettings dns) {
    settings(CloudPodNetworkSettings.NONE, dns);
  }

  void settings(CloudPodNetworkSettings cloud, FabricDnsSettings dns) {
    var old = TestRecords.settings("beijing");
    var settings =
        new Payload.FabricSettings(
            old.cluster(),
            old.clusterCidrs(),
            old.serviceCidrs(),
            old.fabricCidr(),
            old.connectors(),
            old.mtu(),
            cloud,
            old.ports(),
            dns,
            false);
    var stored = new ArrayList<>(view.stored(FABRIC));
    stored.removeIf(record -> record.payload().type().equals(settings.type()));
    stored.add(
        TestRecords.writtenBy(FIRST, new RecordSubjectId("beijing", "settings"), FABRIC, settings));
    view = view.update(Map.of(FABRIC, stored));
  }

  void community(Integer... members) {
    var scope = new ReplicationScope.OfCommunity("line");
    view =
        view.update(
            Map.of(
                scope,
                List.of(
                    TestRecords.writtenBy(
                        FIRST,
                        new RecordSubjectId("beijing", "line"),
                        scope,
                        TestRecords.line(members)))));
  }

  /** Publishes a record of a node about itself, replacing any earlier record of the same type. */
  void publish(int number, Payload payload) {
    var scope = TestRecords.scope(number);
    var stored = new ArrayList<>(view.stored(scope));
    stored.removeIf(record -> record.payload().type().equals(payload.type()));
    stored.add(TestRecords.writtenBy(TestRecords.key(number), node(number), scope, payload));
    view = view.update(Map.of(scope, stored));
  }

  public void claims(int number, LocalServicePods.Entry... entries) {
    publish(number, new LocalServicePods(new TreeSet<>(List.of(entries)), false));
  }

  public static LocalServicePods.Entry entry(
      String pod, String address, LocalServicePods.ReportedState claim) {
    return new LocalServicePods.Entry(TILL, pod, IpAddress.parse(address), claim, 0, false);
  }

  public void link(int number, FlapDampedLinkState.State state, int distance) {
    links.put(node(number), new FlapDampedLinkState(state, distance, 0));
  }

  /** Returns the pod {@code till-N} on node N. */
  public static Pod pod(int number) {
    return pod(number, ServiceSpec.PodAttributes.DEFAULT);
  }

  public static Pod pod(int number, ServiceSpec.PodAttributes attributes) {
    return new Pod(
        node(number),
        "till-" + number,
        IpAddress.parse("10.244.%d.7".formatted(number)),
        attributes);
  }

  public static ServiceSpec till(Pod... pods) {
    return service("till", 5, List.of(), false, List.of(pods));
  }

  public static ServiceSpec service(
      String name,
      int address,
      List<ServiceSpec.TopologyLevel> nearness,
      boolean local,
      Collection<Pod> pods) {
    return new ServiceSpec(
        "shop",
        name,
        List.of(IpAddress.parse("10.96.0." + address)),
        new TreeSet<>(List.of(new ServiceSpec.Port("", "UDP", 53, 5353, 30_000 + address))),
        0,
        nearness.isEmpty()
            ? ServiceSpec.TrafficDistribution.EVEN
            : ServiceSpec.TrafficDistribution.NEAREST,
        new TreeSet<>(pods),
        serviceOptions()
            .selecting(name)
            .withLevels(nearness)
            .internalLocal(local)
            .externalLocal(local)
            .build());
  }

  public void putService(ServiceSpec service) {
    services =
        services.toBuilder().put(service.id(), service, new RecordVersion(1, ++sequence)).build();
  }

  public ServiceDnsSnapshot facts() {
    return new ServiceDnsSnapshot(
        services,
        view,
        NodeNetworkPlanner.plan(node(1), view, DEFAULTS),
        links,
        TrustedServiceExports.NONE);
  }

  EndpointReachabilitySnapshot locality() {
    return Objects.requireNonNull(
        EndpointReachabilitySnapshot.of(
            view, new IncrementalPlanner(node(1), DEFAULTS).next(view, conditions), links, null));
  }

  ServiceLoadBalancingPlanner planner(ServiceSpec service) {
    putService(service);
    return Objects.requireNonNull(
        new ServiceFrontendPlanner(services, locality()).planner(service.id()));
  }
}
