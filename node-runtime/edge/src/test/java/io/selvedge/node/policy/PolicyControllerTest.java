// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.RunningPodLister;
import io.selvedge.driver.memory.MemoryPodAttachmentSource;
import io.selvedge.driver.memory.MemoryPolicyTable;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TransportProtocol;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.PolicyEnforcementState.Mode;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.PodBridgeAttachment;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Drives the controller of the edge {@code node1}. The one policy isolates pods named "db". */
class PolicyControllerTest {
  private static final SmallFabric FABRIC = new SmallFabric("127.0.86.0/24", 2);
  private static final TrustedFabricView VIEW = FABRIC.view();
  private static final NodeNetworkPlan PLAN = FABRIC.plan(1);
  private static final RecordSubjectId SELF = SmallFabric.subject(1);
  private static final RecordSubjectId PEER = SmallFabric.subject(2);
  private static final PodBridgeAttachment DB = pod("veth1", "db", "10.244.1.2");
  private static final PodBridgeAttachment WEB = pod("veth2", "web", "10.244.1.3");
  private static final NetworkPolicy ISOLATE_DB =
      new NetworkPolicy(
          NetworkPolicy.Tier.NAMESPACE,
          "shop",
          "isolate-db",
          0,
          PodSelector.inNamespace("shop", LabelSelector.of(Map.of("app", "db"))),
          new TreeMap<>(Map.of(NetworkPolicy.Direction.INGRESS, List.of())));

  private final MemoryPolicyTable table = new MemoryPolicyTable();
  private final MemoryPodAttachmentSource bridge = new MemoryPodAttachmentSource();
  private final NodeStatusRegistry status = new NodeStatusRegistry();
  private final List<NodeAgentInputEvent> published = new ArrayList<>();
  private final Map<RecordSubjectId, NodePods> nodePods =
      new HashMap<>(Map.of(SELF, listing("db", "web"), PEER, listing()));
  private @Nullable Snapshot snapshot = snapshot(true, Map.of(ISOLATE_DB.id(), ISOLATE_DB));
  private Map<RecordSubjectId, PodAddresses> addresses = Map.of();
  private boolean updating;
  private long millis = -5_000;
  private long due;
  private PolicyController controller = newController();

  @Test
  void installsNothingUnderAnAuthorityWithoutPolicies() {
    snapshot = null;
    deliver();

    assertThat(table.isInstalled()).isFalse();
    assertThat(status.policyState().mode()).isEqualTo(Mode.WAITING);
    assertThat(published).isEmpty();
  }

  @Test
  void newNodeKeepsPodsClosedUntilItsSnapshotIsComplete() {
    var complete = snapshot;
    snapshot = null;
    updating = true;
    deliver();
    attach(WEB);
    advance(60_000);
    assertThat(isOpen(WEB)).isFalse();
    assertThat(status.problems().faults()).containsKey("policy");

    snapshot = complete;
    updating = false;
    deliver();
    assertThat(isOpen(WEB)).isTrue();
    assertThat(status.problems().all()).isEmpty();
  }

  @Test
  void blocksAndNamesNewPodUntilThePoliciesOfItsNamespaceArrive() {
    var complete = snapshot;
    snapshot = new Snapshot(true, true, 1, Map.of(), Map.of(), Map.of(), Set.of("shop"));
    deliver();
    attach(DB);
    advance(60_000);
    assertThat(isOpen(DB)).isFalse();
    assertThat(status.problems().faults().get("policy"))
        .asString()
        .contains("shop/db", "have not arrived");

    snapshot = complete;
    deliver();
    assertThat(isOpen(DB)).isTrue();
    assertThat(reaches(DB)).isFalse();
    assertThat(status.problems().all()).isEmpty();
  }

  @Test
  void opensListedPodAtOnceAfterDeletingOldConnections() {
    deliver();
    attach(DB);

    assertThat(isOpen(DB)).isTrue();
    assertThat(reaches(DB)).isFalse();
    assertThat(table.forgottenAddresses()).isEqualTo(DB.addresses());
    assertThat(bridge.acknowledged()).containsExactly("veth1");
    assertThat(bridge.announced()).containsExactly("veth1");
    assertThat(status.policyState().isolatedPods()).isEqualTo(1);
    assertThat(published.getLast())
        .isEqualTo(new NodeAgentInputEvent.LocalRecordChanged(addressesOf(DB)));
    assertThat(due - millis).as("an idle node does not poll").isGreaterThan(60_000);
    assertThat(controller.needsPods()).isFalse();
  }

  @Test
  void unlistedPodOpensAfterGracePeriodAndIsIsolatedUntilItsLabelsAreKnown() {
    nodePods.put(SELF, listing());
    deliver();
    attach(WEB);
    advance(PolicyController.GRACE_MILLIS - 1);
    assertThat(isOpen(WEB)).isFalse();
    assertThat(status.policyState().closedPorts()).containsExactly("veth2");

    advance(1);
    assertThat(isOpen(WEB)).isTrue();
    assertThat(reaches(WEB)).isFalse();

    reportFromRuntime(WEB, Map.of());
    assertThat(reaches(WEB)).as("a source without labels").isFalse();
    reportFromRuntime(WEB, Map.of("app", "web"));
    assertThat(reaches(WEB)).isTrue();
  }

  @Test
  void stopsPollingTheRuntimeAfterAllPodsAreListed() {
    nodePods.put(SELF, listing());
    deliver();
    attach(WEB);
    reportFromRuntime(WEB, Map.of("app", "web"));
    advance(3 * PolicyController.RUNTIME_IDLE_MILLIS);
    assertThat(controller.needsPods()).isTrue();
    assertThat(reaches(WEB)).isTrue();

    nodePods.put(SELF, listing("web"));
    deliver();
    advance(3 * PolicyController.RUNTIME_IDLE_MILLIS);

    assertThat(controller.needsPods()).isFalse();
    assertThat(reaches(WEB)).isTrue();
  }

  @Test
  void anonymousPodAfterRebootDoesNotInheritIdentityFromItsAddress() {
    var labels = new TreeMap<>(Map.of("app", "web"));
    var web = new PodIdentity("shop", "web", "", labels, List.of(), WEB.addresses());
    nodePods.put(SELF, new NodePods(new TreeMap<>(Map.of(web.id(), web))));
    deliver();
    var anonymous = new PodBridgeAttachment("veth9", "", "", "", WEB.addresses(), Bytes.EMPTY);
    bridge.attach(anonymous);

    controller = newController();
    deliver();
    advance(PolicyController.RUNTIME_MILLIS + PolicyController.GRACE_MILLIS);

    assertThat(isOpen(anonymous)).isTrue();
    assertThat(reaches(anonymous)).isFalse();
    assertThat(published)
        .doesNotContain(new NodeAgentInputEvent.LocalRecordChanged(addressesOf(WEB)));
  }

  @Test
  void newPodWaitsForPendingSnapshot() {
    updating = true;
    deliver();
    attach(DB);
    assertThat(isOpen(DB)).isFalse();

    updating = false;
    deliver();
    assertThat(isOpen(DB)).isTrue();
  }

  @Test
  void enablingWaitsForPodListsAndLeavesConnectionsOfRunningPodsAlone() {
    var own = nodePods.get(SELF);
    nodePods.clear();
    bridge.attach(WEB);
    deliver();
    advance(60_000);
    assertThat(table.isInstalled()).as("without the node's own pods").isFalse();

    nodePods.put(SELF, own);
    deliver();
    advance(PolicyController.MAX_ENABLE_MILLIS - 1);
    assertThat(table.isInstalled()).as("without the peer's pods").isFalse();

    advance(1);
    assertThat(table.isInstalled()).isTrue();
    assertThat(isOpen(WEB)).isTrue();
    assertThat(table.forgottenAddresses()).isEmpty();
    assertThat(bridge.acknowledged()).containsExactly("veth2");
  }

  @Test
  void opensPortForMacAddressOfPodThatRuntimeNames() {
    var mac = Bytes.ofHex("020000000002");
    deliver();
    attach(new PodBridgeAttachment("veth2", "", "", "", WEB.addresses(), mac));
    reportFromRuntime(WEB, Map.of());

    assertThat(isOpen(WEB)).isTrue();
    assertThat(table.resources())
        .contains(new AllowedBridgePort("veth2", WEB.addresses().getFirst(), mac));
  }

  @Test
  void restartLeavesRunningPodsAloneAndOpensPodsCreatedMeanwhile() {
    deliver();
    attach(DB);
    bridge.attach(WEB);
    assertThat(isOpen(WEB)).isFalse();

    controller = newController();
    deliver();

    assertThat(isOpen(DB)).isTrue();
    assertThat(isOpen(WEB)).isTrue();
    assertThat(table.forgottenAddresses())
        .containsExactly(DB.addresses().getFirst(), WEB.addresses().getFirst());
  }

  @Test
  void restartKeepsRulesOfUnlistedPodUntilRuntimeResponds() {
    nodePods.put(SELF, listing());
    deliver();
    attach(WEB);
    reportFromRuntime(WEB, Map.of("app", "web"));
    advance(PolicyController.GRACE_MILLIS);
    var rules = table.resources();
    addresses = Map.of(SELF, addressesOf(WEB));
    published.clear();

    controller = newController();
    deliver();
    advance(PolicyController.RUNTIME_MILLIS - 1);
    assertThat(table.resources()).isEqualTo(rules);
    reportFromRuntime(WEB, Map.of("app", "web"));

    assertThat(table.resources()).isEqualTo(rules);
    assertThat(published)
        .containsExactly(new NodeAgentInputEvent.LocalRecordChanged(addressesOf(WEB)));
  }

  @Test
  void restartPassesAddressesToReplicaOnceEvenIfStoredRecordMatches() {
    deliver();
    attach(DB);
    addresses = Map.of(SELF, addressesOf(DB));
    published.clear();

    controller = newController();
    deliver();
    deliver();

    assertThat(published)
        .containsExactly(new NodeAgentInputEvent.LocalRecordChanged(addressesOf(DB)));
  }

  @Test
  void restartWithoutRecordsKeepsLastRules() {
    deliver();
    attach(DB);
    var rules = table.resources();

    snapshot = null;
    controller = newController();
    deliver();

    assertThat(table.resources()).isEqualTo(rules);
    assertThat(status.policyState().mode()).isEqualTo(Mode.CLOSED);
  }

  @Test
  void switchRemovesAndRestoresRules() {
    deliver();
    attach(DB);
    var enabled = snapshot;

    snapshot = snapshot(false, Map.of());
    deliver();
    assertThat(table.isInstalled()).isFalse();
    assertThat(bridge.isEnforcing()).isFalse();

    bridge.attach(WEB);
    controller.portsChanged();
    snapshot = enabled;
    deliver();
    advance(PolicyController.MIN_ENABLE_MILLIS);
    assertThat(reaches(DB)).isFalse();
    assertThat(isOpen(WEB)).isTrue();
    assertThat(table.forgottenAddresses()).isEqualTo(DB.addresses());
  }

  @Test
  void withdrawsAddressesWhileDisabledEvenIfPreviousProcessPublishedThem() {
    var enabled = snapshot;
    snapshot = snapshot(false, Map.of());
    bridge.attach(DB);
    deliver();
    assertThat(published).isEmpty();

    addresses = Map.of(SELF, addressesOf(DB));
    deliver();
    deliver();
    snapshot = enabled;
    deliver();

    assertThat(published)
        .containsExactly(
            new NodeAgentInputEvent.LocalRecordChanged(PodAddresses.WITHDRAWN),
            new NodeAgentInputEvent.LocalRecordChanged(addressesOf(DB)));
  }

  @Test
  void enablingWithManifestDirectoryWaitsForAddressesOfPeers() {
    snapshot = new Snapshot(true, false, 1, Map.of(), Map.of(), Map.of(), Set.of());
    bridge.attach(WEB);
    deliver();
    advance(PolicyController.MIN_ENABLE_MILLIS);
    assertThat(table.isInstalled()).isFalse();

    addresses = Map.of(PEER, new PodAddresses(List.of()));
    deliver();
    assertThat(table.isInstalled()).isTrue();
  }

  @Test
  void reportsFailureAndAcknowledgesPodOnlyAfterRetry() {
    deliver();
    table.failNext(2);
    attach(DB);
    assertThat(isOpen(DB)).isFalse();
    assertThat(bridge.acknowledged()).isEmpty();
    assertThat(status.problems().faults()).containsKey("policy");
    assertThat(status.policyState().errors()).isEqualTo(1);

    advance(1_000);
    assertThat(isOpen(DB)).isTrue();
    assertThat(bridge.acknowledged()).containsExactly("veth1");
    assertThat(status.problems().all()).isEmpty();
  }

  @Test
  void restoresFlushedRules() throws IOException {
    deliver();
    attach(DB);
    var rules = table.resources();

    table.remove();
    controller.checkDrift();
    reconcile();

    assertThat(table.resources()).isEqualTo(rules);
  }

  @Test
  void pollsForUnidentifiedPortAndWarnsAboutIt() {
    deliver();
    bridge.addUnidentified("veth2");
    controller.portsChanged();
    reconcile();
    advance(20_000);
    assertThat(status.problems().get("policy-ports")).asString().contains("veth2", "bin-dir");

    bridge.attach(WEB);
    advance(5_000);
    assertThat(isOpen(WEB)).isTrue();
    assertThat(status.problems().all()).isEmpty();
  }

  @Test
  void podOpensSoonIfItsReportArrivesAfterItsAddressesWereFound() {
    deliver();
    bridge.addUnidentified("veth2");
    controller.portsChanged();
    reconcile();
    advance(1_000);
    bridge.attach(new PodBridgeAttachment("veth2", "", "", "", WEB.addresses(), Bytes.EMPTY));
    advance(300);
    assertThat(isOpen(WEB)).isFalse();

    bridge.attach(WEB);
    advance(200);
    assertThat(reaches(WEB)).isTrue();
    assertThat(published.getLast())
        .isEqualTo(new NodeAgentInputEvent.LocalRecordChanged(addressesOf(WEB)));
    assertThat(due - millis).isGreaterThan(60_000);
  }

  @Test
  void stopsPollingForPodThatIsNeverReported() {
    deliver();
    bridge.addUnidentified("veth2");
    controller.portsChanged();
    reconcile();
    bridge.attach(new PodBridgeAttachment("veth2", "", "", "", WEB.addresses(), Bytes.EMPTY));
    advance(60_000);

    assertThat(due - millis).isGreaterThan(60_000);
  }

  @Test
  void measuresTimeFromRecordToKernel() {
    deliver();
    attach(DB);
    snapshot = snapshot(true, Map.of());
    send();
    millis += 7;
    reconcile();

    assertThat(reaches(DB)).isTrue();
    assertThat(status.policyLatencies().samples().recentMicros()).containsExactly(7_000);
  }

  private PolicyController newController() {
    return new PolicyController(
        new PolicyController.Dependencies(
            table,
            bridge,
            new DriverOperationCounter(),
            status,
            published::add,
            InstantSource.system(),
            () -> millis * 1_000_000));
  }

  private void send() {
    var policies = new TrustedPolicies(snapshot, updating, Map.copyOf(nodePods), addresses);
    controller.update(
        new NodeAgentEffect.UpdatePolicies(policies, VIEW, PLAN, TrustedServices.NONE),
        millis * 1_000_000);
  }

  private void deliver() {
    send();
    reconcile();
  }

  private void attach(PodBridgeAttachment pod) {
    bridge.attach(pod);
    controller.portsChanged();
    reconcile();
  }

  private void reportFromRuntime(PodBridgeAttachment pod, Map<String, String> labels) {
    var running =
        new RunningPod("shop", pod.name(), pod.addresses(), labels, RunningPod.Readiness.UNKNOWN);
    controller.updatePods(new RunningPodLister.Snapshot("the runtime", List.of(running)));
    reconcile();
  }

  private void reconcile() {
    due = millis + controller.reconcile();
  }

  /** Advances the clock, and calls the controller only at the times that it requested. */
  private void advance(long duration) {
    long end = millis + duration;
    while (due <= end) {
      millis = due;
      reconcile();
    }
    millis = end;
  }

  private boolean isOpen(PodBridgeAttachment pod) {
    return table.isOpen(pod.hostInterface(), pod.addresses().getFirst());
  }

  private boolean reaches(PodBridgeAttachment server) {
    return table.allows(
        IpAddress.parse("10.244.2.9"), server.addresses().getFirst(), TransportProtocol.TCP, 80);
  }

  private static PodBridgeAttachment pod(String port, String name, String address) {
    return new PodBridgeAttachment(
        port, "shop", name, "", List.of(IpAddress.parse(address)), Bytes.EMPTY);
  }

  private static PodAddresses addressesOf(PodBridgeAttachment pod) {
    return new PodAddresses(List.of(new PodAddresses.Entry(pod.id(), "", pod.addresses())));
  }

  private static NodePods listing(String... names) {
    var pods = new TreeMap<String, PodIdentity>();
    for (var name : names) {
      var labels = new TreeMap<>(Map.of("app", name));
      var pod = new PodIdentity("shop", name, "", labels, List.of(), List.of());
      pods.put(pod.id(), pod);
    }
    return new NodePods(pods);
  }

  private static Snapshot snapshot(boolean enabled, Map<String, NetworkPolicy> policies) {
    var labels = new TreeMap<>(Map.of(PodSelector.NAMESPACE_NAME_LABEL, "shop"));
    return new Snapshot(enabled, true, 1, policies, Map.of("shop", labels), Map.of(), Set.of());
  }
}
