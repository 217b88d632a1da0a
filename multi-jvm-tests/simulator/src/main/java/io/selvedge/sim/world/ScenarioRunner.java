// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.sim.host.InjectedDriverFaults;
import io.selvedge.sim.ike.SimIkeDaemon;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioEvent.AddressChanged;
import io.selvedge.sim.scenario.ScenarioEvent.ClockDrifted;
import io.selvedge.sim.scenario.ScenarioEvent.ClockJumped;
import io.selvedge.sim.scenario.ScenarioEvent.CommunityJoined;
import io.selvedge.sim.scenario.ScenarioEvent.CommunityLeft;
import io.selvedge.sim.scenario.ScenarioEvent.DaemonRestarted;
import io.selvedge.sim.scenario.ScenarioEvent.DiskCorrupted;
import io.selvedge.sim.scenario.ScenarioEvent.DiskFilled;
import io.selvedge.sim.scenario.ScenarioEvent.DiskFreed;
import io.selvedge.sim.scenario.ScenarioEvent.DiskLost;
import io.selvedge.sim.scenario.ScenarioEvent.DriverFaulted;
import io.selvedge.sim.scenario.ScenarioEvent.DriverHung;
import io.selvedge.sim.scenario.ScenarioEvent.FabricCidrsChanged;
import io.selvedge.sim.scenario.ScenarioEvent.JournalFailed;
import io.selvedge.sim.scenario.ScenarioEvent.KeyMisused;
import io.selvedge.sim.scenario.ScenarioEvent.LinkCut;
import io.selvedge.sim.scenario.ScenarioEvent.LinkRestored;
import io.selvedge.sim.scenario.ScenarioEvent.NatReset;
import io.selvedge.sim.scenario.ScenarioEvent.NodeCidrsChanged;
import io.selvedge.sim.scenario.ScenarioEvent.NodeCrashed;
import io.selvedge.sim.scenario.ScenarioEvent.NodeIsolated;
import io.selvedge.sim.scenario.ScenarioEvent.NodeReconnected;
import io.selvedge.sim.scenario.ScenarioEvent.NodeRemoved;
import io.selvedge.sim.scenario.ScenarioEvent.NodeStarted;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Applies the events of a scenario to a simulated fabric. */
public final class ScenarioRunner {
  private final SimulatedFabric world;
  private final HostileNode hostileNode;

  public ScenarioRunner(SimulatedFabric world) {
    this.world = world;
    this.hostileNode = new HostileNode(world);
  }

  /** Schedules the start of every node and all scenario events in virtual time. */
  public void schedule() {
    var timeline = world.timeline();
    var members = world.scenario().members();
    for (int node = 0; node < members.size(); node++) {
      var starting = world.nodes().get(node);
      timeline.at(members.get(node).startMillis(), starting::start);
    }
    world.scenario().events().forEach(this::schedule);
  }

  public void schedule(ScenarioEvent event) {
    world.timeline().at(event.at(), () -> perform(event));
  }

  /**
   * Stops all faults: restores all links, clears driver and disk faults, and starts the stopped
   * nodes.
   *
   * @param loss the packet loss rate that remains on all links, from 0 to 1
   */
  public void stopFaults(double loss) {
    world.trace(0, () -> "all faults stopped");
    world.underlay().restoreAll();
    world.links(world.scenario().links().withOnlyLoss(loss));
    for (var node : world.nodes()) {
      node.host().clearFaults();
      node.policyHost().table().failNext(0);
      node.store().limitFreeSpace(Long.MAX_VALUE);
      node.cancelCrash();
      node.start();
    }
    world.simAuthority().failNext(0);
    world.policies().stopFaults();
    world.clusters().forEach(SimCluster::stopFaults);
    world.intentChanged();
  }

  /** Cuts every connector off from the edges. */
  public void disconnectCloud() {
    for (var node : world.nodes()) {
      if (world.scenario().isConnector(node.number())) {
        perform(new NodeIsolated(world.timeline().now(), node.number()));
      }
    }
  }

  /** Gives a new address to every pod that network policies can select. */
  public void restartPolicyPods() {
    world.nodes().forEach(node -> node.policyHost().restartPods());
  }

  private void perform(ScenarioEvent event) {
    world.trace(0, () -> "EVENT " + event);
    switch (event) {
      case LinkCut(_, var from, var to, var both) -> cut(from, to, both);
      case LinkRestored(_, var from, var to, var both) -> restore(from, to, both);
      case NodeIsolated(_, var node) -> forEachRemoteNode(node, other -> cut(node, other, true));
      case NodeReconnected(_, var node) ->
          forEachRemoteNode(node, other -> restore(node, other, true));
      case NodeCrashed(_, var node, var steps, var reboot) ->
          world.nodes().get(node).crashAfter(steps, reboot);
      case NodeStarted(_, var node) -> world.nodes().get(node).start();
      case ClockJumped(_, var node, var millis) -> world.nodes().get(node).clock().jump(millis);
      case ClockDrifted(_, var node, var perMille) ->
          world.nodes().get(node).clock().drift(perMille);
      case NatReset(_, var site) -> world.underlay().clearNatMappings(site);
      case ScenarioEvent.SiteShaped(_, var site, var profile) ->
          world.underlay().shape(site, profile);
      case ScenarioEvent.SiteRestricted(_, var site, var blocks) ->
          world.underlay().access().restrict(site, blocks);
      case AddressChanged(_, var node) -> world.underlay().changeAddress(node);
      case ScenarioEvent.PodPacketSent(_, var from, var to) -> world.sendPodPacket(from, to);
      case CommunityJoined(_, var community, var node) -> {
        world.clusters().forEach(each -> each.authority().join(community, node));
        world.intentChanged();
      }
      case CommunityLeft(_, var community, var node) -> {
        world.clusters().forEach(each -> each.authority().leave(community, node));
        world.intentChanged();
      }
      case ScenarioEvent.ConnectorDrained(_, var node, var drained) -> {
        world.simAuthority().drain(node, drained);
        world.intentChanged();
      }
      case FabricCidrsChanged(_, var added) -> {
        world.simAuthority().setExtraFabricCidr(added);
        world.intentChanged();
      }
      case NodeCidrsChanged(_, var node, var added) -> {
        world.clusterOf(node).authority().setExtraNodeCidr(node, added);
        world.intentChanged();
      }
      case ScenarioEvent.PodStarted(_, var node, var service) ->
          world.workloads().start(node, service);
      case ScenarioEvent.PodStopped(_, var node, var service) ->
          world.workloads().stop(node, service);
      case ScenarioEvent.PodRelabelled(_, var node, var service) ->
          world.workloads().relabel(node, service);
      case ScenarioEvent.PodProbeFailed(_, var node, var service) ->
          world.workloads().failProbe(node, service);
      case ScenarioEvent.ApiLost(_, var node, var millis) ->
          world.workloads().loseApi(node, millis);
      case NodeRemoved(_, var node) -> {
        world.simAuthority().remove(node);
        world.intentChanged();
      }
      case DriverFaulted faults -> injectDriverFault(faults);
      case DriverHung(_, var node, var millis) -> {
        var process = world.nodes().get(node).process();
        if (process != null) {
          process.hang(millis);
        }
      }
      case DiskFilled(_, var node, var bytes) ->
          world.nodes().get(node).store().limitFreeSpace(bytes);
      case DiskFreed(_, var node) -> world.nodes().get(node).store().limitFreeSpace(Long.MAX_VALUE);
      case DiskLost(_, var node) -> world.nodes().get(node).loseDisk();
      case DiskCorrupted(_, var node, var bits) -> world.nodes().get(node).corruptDisk(bits);
      case JournalFailed(_, var times) -> world.simAuthority().failNext(times);
      case DaemonRestarted(_, var node, var direct) ->
          withDaemon(node, direct, SimIkeDaemon::restart);
      case ScenarioEvent.ChildSasRekeyed(_, var node, var direct) ->
          withDaemon(node, direct, SimIkeDaemon::rekeyAll);
      case ScenarioEvent.ClusterJoined(_, var node) -> world.clusterOf(node).requestJoin();
      case ScenarioEvent.ClusterRemoved(_, var node) -> world.clusterOf(node).removeFromHost();
      case ScenarioEvent.ClusterLeft(_, var node) -> world.clusterOf(node).leave();
      case ScenarioEvent.ClusterApiLost(_, var node, var millis) ->
          world.clusterOf(node).services().loseApi(millis);
      case ScenarioEvent.GlobalPodsChanged(_, var node, var running) ->
          world.clusterOf(node).services().setRunning(node, running);
      case ScenarioEvent.ClusterLimitsExceeded(_, var node) ->
          hostileNode.exceedAdmission(world.clusterOf(node));
      case ScenarioEvent.PolicyApplied(_, var policy, var variant) ->
          world.policies().apply(policy, variant);
      case ScenarioEvent.PolicyDeleted(_, var policy) -> world.policies().delete(policy);
      case ScenarioEvent.ApiDataLost(_, var kind, var millis) ->
          world.policies().loseData(kind, millis);
      case ScenarioEvent.SandboxStarted(_, var node, var pod, var address) ->
          world.nodes().get(node).policyHost().start(pod, address);
      case ScenarioEvent.PodDeleted(_, var node, var pod) ->
          world.nodes().get(node).policyHost().delete(pod);
      case KeyMisused(_, var node, var kind) -> hostileNode.misuse(world.nodes().get(node), kind);
    }
  }

  private void cut(int from, int to, boolean both) {
    world.underlay().cut(from, to);
    if (both) {
      world.underlay().cut(to, from);
    }
  }

  private void restore(int from, int to, boolean both) {
    world.underlay().restore(from, to);
    if (both) {
      world.underlay().restore(to, from);
    }
  }

  private void forEachRemoteNode(int node, IntConsumer action) {
    var underlay = world.underlay();
    for (int other = 0; other < world.nodes().size(); other++) {
      if (underlay.siteOf(other) != underlay.siteOf(node)) {
        action.accept(other);
      }
    }
  }

  private void injectDriverFault(DriverFaulted event) {
    var host = world.nodes().get(event.node()).host();
    InjectedDriverFaults faults =
        switch (event.driver()) {
          case IP -> host.ip().faults();
          case FILTER -> host.filter().faults();
          case CNI -> host.cni().faults();
          case PATHS -> host.paths().faults();
          case RELAY -> host.relayFaults();
          case DIRECT -> host.directFaults();
        };
    if (event.driver() == ScenarioEvent.DriverKind.FILTER) {
      world.nodes().get(event.node()).policyHost().table().failNext(event.times());
    }
    switch (event.fault()) {
      case FAILS -> faults.failNext(event.times());
      case LIES -> faults.fakeSuccessNext(event.times());
      case IS_BLIND -> faults.failQueriesNext(event.times());
    }
  }

  private void withDaemon(int node, boolean direct, Consumer<SimIkeDaemon> action) {
    var host = world.nodes().get(node).host();
    var daemon = direct ? host.direct() : host.relay();
    if (daemon != null && host.isOn()) {
      action.accept(daemon);
      if (direct && world.timeline().now() % 2 == 0) {
        action.accept(Objects.requireNonNull(host.endToEnd()));
      }
    }
  }
}
