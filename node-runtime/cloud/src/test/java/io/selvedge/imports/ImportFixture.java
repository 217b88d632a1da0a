// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import static io.selvedge.model.ServiceOptionsBuilder.serviceOptions;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.ExportedService;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.plan.service.FlapDampedLinkState;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestCluster;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The state of Shanghai's connector in a cluster set with Beijing and Suzhou, and its planner. */
public final class ImportFixture {
  public static final String TILL = "shop/till";

  /** The time at which every route last changed, in seconds: 2026-01-01T00:00:00Z. */
  private static final long SINCE = 1_767_225_600;

  private final Map<Object, SignedRecord> records = new HashMap<>();
  private final Map<RecordSubjectId, FlapDampedLinkState> links = new HashMap<>();
  private MultiClusterServicePlanner planner = new MultiClusterServicePlanner();
  private TrustedServices services = TrustedServices.NONE;
  private TrustedServiceExports exports = TrustedServiceExports.NONE;
  private long version = 1;

  public ImportFixture() {
    SHANGHAI.localRecords(BEIJING).forEach(this::store);
    TestCluster.sharedRecords("all", BEIJING, SHANGHAI, SUZHOU).forEach(this::store);
    down();
  }

  void store(SignedRecord record) {
    records.put(record.slot(), record);
  }

  /** Makes exactly the given clusters unreachable. */
  public void down(TestCluster... clusters) {
    var routes = new TreeMap<String, RemoteClusterRoutes.Route>();
    for (var cluster : List.of(BEIJING, SUZHOU)) {
      var state =
          List.of(clusters).contains(cluster)
              ? RemoteClusterRoutes.State.DOWN
              : RemoteClusterRoutes.State.DIRECT;
      routes.put(cluster.name(), new RemoteClusterRoutes.Route(state, "cloud1", SINCE));
    }
    var self = SHANGHAI.subject(0);
    store(
        SHANGHAI
            .signer(0)
            .sign(
                self,
                new ReplicationScope.OfNode(self),
                nextVersion(),
                new RemoteClusterRoutes(routes)));
  }

  /** Removes the records of the cluster set. */
  void makeStandalone() {
    records
        .values()
        .removeIf(record ->
            record.decode().stream()
                .anyMatch(each ->
                    each.payload() instanceof ClusterSetMembership
                        || each.payload() instanceof ClusterSetAdmission));
  }

  /** Adds an IPv6 Service CIDR to the Fabric. */
  void makeDualStack() {
    setCidrs(List.of(SHANGHAI.podCidr()), "10.96.0.0/16", "fd00:96::/112");
  }

  /** Replaces the pod CIDRs and the Service CIDRs of the Fabric. */
  void setCidrs(List<Cidr> pods, String... serviceCidrs) {
    var self = SHANGHAI.subject(0);
    var settings =
        new FabricSettings(
            SHANGHAI.name(),
            new TreeSet<>(pods),
            new TreeSet<>(Stream.of(serviceCidrs).map(Cidr::parse).toList()),
            Cidr.parse("100.71.0.0/16"),
            new TreeMap<>(Map.of(self, List.of(SHANGHAI.publicAddress()))),
            1400,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    store(
        SHANGHAI
            .authority()
            .sign(
                new RecordSubjectId(SHANGHAI.name(), "fabric"),
                new ReplicationScope.Fabric(),
                nextVersion(),
                settings));
  }

  void restart() {
    planner = new MultiClusterServicePlanner();
  }

  void restartWithoutMcs() {
    planner = new MultiClusterServicePlanner(false);
  }

  void connectorUnresponsive() {
    links.put(SHANGHAI.subject(0), new FlapDampedLinkState(FlapDampedLinkState.State.DOWN, 0, 0));
  }

  void edgeDown() {
    link(1, FlapDampedLinkState.State.DOWN);
  }

  void link(int node, FlapDampedLinkState.State state) {
    links.put(SHANGHAI.subject(node), new FlapDampedLinkState(state, 0, 0));
  }

  /** Makes a node report on the pod of {@link #till(TestCluster, int, int)}. */
  void report(int node, LocalServicePods.ReportedState claim, int address) {
    var self = SHANGHAI.subject(node);
    var entry =
        new LocalServicePods.Entry(
            TILL, "till-0", SHANGHAI.pods(node).address(address), claim, 0, false);
    var pods = new LocalServicePods(new TreeSet<>(List.of(entry)), false);
    store(SHANGHAI.signer(node).sign(self, new ReplicationScope.OfNode(self), nextVersion(), pods));
  }

  /** Returns a labeled Service {@code shop/till} with one pod on a node of a cluster. */
  public static ServiceSpec till(TestCluster cluster, int node, int targetPort) {
    return new ServiceSpec(
        "shop",
        "till",
        List.of(IpAddress.parse("10.96.0.5")),
        new TreeSet<>(List.of(new ServiceSpec.Port("http", "TCP", 80, targetPort, 0))),
        0,
        ServiceSpec.TrafficDistribution.EVEN,
        new TreeSet<>(
            List.of(
                new ServiceSpec.Pod(
                    cluster.subject(node),
                    "till-0",
                    cluster.pods(node).address(7),
                    ServiceSpec.PodAttributes.DEFAULT))),
        serviceOptions().global().build());
  }

  /** Returns an IPv4 Service with a ServiceExport, which has the given age and labels. */
  public static ServiceSpec exported(
      ServiceSpec service, long createdAt, Map<String, String> labels) {
    return service.withExport(
        new ServiceExportSettings(
            createdAt,
            new TreeMap<>(labels),
            new TreeMap<>(labels),
            new TreeMap<>(),
            List.of(IpFamily.IPV4),
            false,
            ""));
  }

  /** Replaces all local Services. */
  public void declareOnly(Collection<ServiceSpec> all) {
    services = TrustedServices.NONE;
    all.forEach(this::declare);
  }

  public void declare(ServiceSpec service) {
    services = services.toBuilder().put(service.id(), service, nextVersion()).build();
  }

  public void export(TestCluster cluster, ServiceSpec service) {
    var spec = ExportedService.of(service, service.pods()).spec();
    var copy =
        exports.of(cluster.name(), "cloud1").toBuilder().put(service.id(), spec, nextVersion());
    exports = exports.with(cluster.name(), "cloud1", copy.build());
  }

  /** Replaces all exports with one that is signed and read as on a node. */
  void receive(TestCluster cluster, ServiceSpec service) {
    exports = GlobalServiceFixture.read(view(), cluster, service);
  }

  private TrustedFabricView view() {
    var decoded = records.values().stream().flatMap(each -> each.decode().stream()).toList();
    return TrustedFabricView.of(decoded, SHANGHAI.root().key());
  }

  void overBudget(TestCluster cluster, String problem) {
    exports =
        new TrustedServiceExports(exports.copies(), new TreeMap<>(Map.of(cluster.name(), problem)));
  }

  public void withdraw(TestCluster cluster) {
    exports = exports.with(cluster.name(), "cloud1", TrustedServices.NONE);
  }

  /** Passes the current state to the planner, and returns the changed services. */
  public SortedSet<String> update() {
    var view = view();
    var plan = NodeNetworkPlanner.plan(SHANGHAI.subject(0), view, Fabrics.DEFAULTS);
    return planner.update(new ServiceDnsSnapshot(services, view, plan, links, exports));
  }

  /** Passes a snapshot without a plan, on which the planner fails at the first local Service. */
  @SuppressWarnings("NullAway")
  void updateWithoutPlan() {
    var view = view();
    planner.update(new ServiceDnsSnapshot(services, view, null, links, exports));
  }

  public MultiClusterServicePlanner planner() {
    return planner;
  }

  /** Returns the current plan of {@link #TILL}. */
  public ImportedGlobalService till() {
    update();
    return Objects.requireNonNull(planner.get(TILL));
  }

  /** Returns the current ServiceImport of {@link #TILL}. */
  public PlannedServiceImport tillImport() {
    update();
    return Objects.requireNonNull(planner.serviceImport(TILL));
  }

  private RecordVersion nextVersion() {
    return new RecordVersion(1, ++version);
  }
}
