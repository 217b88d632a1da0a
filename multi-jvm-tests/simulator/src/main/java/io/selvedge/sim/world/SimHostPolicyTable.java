// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.RunningPodLister;
import io.selvedge.driver.memory.MemoryPolicyTable;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.policy.PodBridgeAttachment;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.sim.scenario.ScenarioEvent.AddressChoice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The policy table and the pod sandboxes of a simulated host. Both survive a crash of the node
 * agent. A reboot replaces the sandboxes, and leaves only the closed ports that the host loads at
 * boot.
 */
public final class SimHostPolicyTable implements BridgePortPodResolver {
  private static final int FIRST_ADDRESS = 100;
  private static final int ADDRESS_COUNT = 100;
  private static final List<String> APPS = List.of("web", "db", "cache");

  private final SimNode node;
  private final SortedMap<Integer, PodIdentity> pods = new TreeMap<>();
  private final SortedMap<Integer, Sandbox> sandboxes = new TreeMap<>();
  private final List<Sandbox> history = new ArrayList<>();
  private final Set<String> acknowledged = new TreeSet<>();
  private MemoryPolicyTable table = new MemoryPolicyTable();
  private boolean hasConflist;
  private int podsCreated;
  private int addressesAssigned;
  private long changes;

  /**
   * A pod's connection to the bridge.
   *
   * @param flushesBefore the number of addresses whose connections had been deleted when the
   *     sandbox started, or -1 if the host did not filter then
   */
  public record Sandbox(String port, PodIdentity pod, IpAddress address, int flushesBefore) {}

  SimHostPolicyTable(SimNode node) {
    this.node = node;
  }

  public MemoryPolicyTable table() {
    return table;
  }

  public List<Sandbox> sandboxes() {
    return List.copyOf(sandboxes.values());
  }

  /** Returns all sandboxes that have ever run on the host, oldest first. */
  public List<Sandbox> history() {
    return Collections.unmodifiableList(history);
  }

  /** Returns whether a pod has no sandbox yet. */
  public boolean hasPendingPods() {
    return sandboxes.size() < pods.size();
  }

  /** Returns whether the node agent has let the pod of a sandbox start. */
  public boolean isAcknowledged(Sandbox sandbox) {
    return acknowledged.contains(sandbox.port());
  }

  /** Returns a counter that increases whenever the table or the sandboxes may have changed. */
  public long changes() {
    return changes;
  }

  void markChanged() {
    changes++;
  }

  /** Returns the pods as their kubelet reports them. */
  List<PodIdentity> reportedPods() {
    var reported = new ArrayList<PodIdentity>();
    pods.forEach((number, pod) -> {
      var sandbox = sandboxes.get(number);
      reported.add(
          new PodIdentity(
              pod.namespace(),
              pod.name(),
              pod.uid(),
              pod.labels(),
              pod.ports(),
              sandbox == null ? List.of() : List.of(sandbox.address())));
    });
    return reported;
  }

  /** Returns the pods as the container runtime reports them. */
  RunningPodLister.Snapshot runningPods() {
    return new RunningPodLister.Snapshot(
        "the simulator",
        sandboxes.values().stream()
            .map(each ->
                new RunningPod(
                    each.pod().namespace(),
                    each.pod().name(),
                    List.of(each.address()),
                    each.pod().labels(),
                    RunningPod.Readiness.UNKNOWN))
            .toList());
  }

  /** Creates a pod unless it exists, and gives it a new sandbox if the host can run pods. */
  void start(int number, AddressChoice choice) {
    var pod = pods.computeIfAbsent(number, this::create);
    if (!hasConflist || !node.host().isOn()) {
      return;
    }
    sandboxes.remove(number);
    var sandbox =
        new Sandbox(
            "veth" + history.size(),
            pod,
            allocate(pod, choice),
            table.isInstalled() ? table.forgottenAddresses().size() : -1);
    sandboxes.put(number, sandbox);
    history.add(sandbox);
    onSandboxesChanged();
  }

  void delete(int number) {
    pods.remove(number);
    sandboxes.remove(number);
    onSandboxesChanged();
  }

  /** Gives every pod a new sandbox with a new address. */
  void restartPods() {
    List.copyOf(pods.keySet()).forEach(number -> start(number, AddressChoice.NEW));
  }

  /** Starts the pods that have no sandbox. After a reboot, they may swap their addresses. */
  void startPendingPods() {
    hasConflist |= node.host().cni().changes() > 0;
    for (int number : List.copyOf(pods.keySet())) {
      if (!sandboxes.containsKey(number)) {
        var choices = AddressChoice.values();
        start(number, choices[history.size() % choices.length]);
      }
    }
  }

  void powerOff() {
    boolean closesPorts = table.isEnforcing();
    table = new MemoryPolicyTable();
    sandboxes.clear();
    changes++;
    try {
      if (closesPorts) {
        table.closePorts("cni0", List.of(node.podCidr()));
      }
    } catch (IOException unexpected) {
      throw new UncheckedIOException(unexpected);
    }
  }

  /** Creates a pod. A pod that is created again has the same name but other labels. */
  private PodIdentity create(int number) {
    int serial = node.number() + podsCreated++;
    return new PodIdentity(
        SimPolicyChangeGenerator.NAMESPACES.get((node.number() + number) / 2 % 2),
        "p%d-%d".formatted(node.number(), number),
        "uid-%d-%d".formatted(node.number(), serial),
        new TreeMap<>(Map.of("app", app(serial))),
        List.of(
            new PodIdentity.NamedPort(
                SimPolicyChangeGenerator.PORT_NAME,
                TransportProtocol.TCP,
                SimPolicyChangeGenerator.PORTS.get(serial % 2))),
        List.of());
  }

  static String app(int number) {
    return APPS.get(number % APPS.size());
  }

  private IpAddress allocate(PodIdentity pod, AddressChoice choice) {
    return history.reversed().stream()
        .filter(each ->
            choice != AddressChoice.NEW && each.pod().equals(pod) == (choice == AddressChoice.SAME))
        .map(Sandbox::address)
        .filter(this::isFree)
        .findFirst()
        .orElseGet(this::nextAddress);
  }

  private IpAddress nextAddress() {
    var address = node.podCidr().address(FIRST_ADDRESS + addressesAssigned++ % ADDRESS_COUNT);
    return isFree(address) ? address : nextAddress();
  }

  private boolean isFree(IpAddress address) {
    return sandboxes.values().stream().noneMatch(each -> each.address().equals(address));
  }

  private void onSandboxesChanged() {
    changes++;
    node.world().trace(node.number(), () -> "sandboxes: " + sandboxes.values());
    node.sandboxesChanged();
  }

  @Override
  public BridgePorts read(CniConflist network, boolean portsChanged, Set<String> overdue) {
    var attachments = new ArrayList<PodBridgeAttachment>();
    for (var each : sandboxes.values()) {
      var pod = each.pod();
      attachments.add(
          new PodBridgeAttachment(
              each.port(),
              pod.namespace(),
              pod.name(),
              pod.uid(),
              List.of(each.address()),
              Bytes.EMPTY));
    }
    return new BridgePorts(attachments, acknowledged, Set.of());
  }

  @Override
  public void acknowledge(String hostInterface) {
    node.crashPoint().step();
    acknowledged.add(hostInterface);
  }

  @Override
  public void announce(String hostInterface) {}

  @Override
  public void setEnforcing(boolean enforcing) {}
}
