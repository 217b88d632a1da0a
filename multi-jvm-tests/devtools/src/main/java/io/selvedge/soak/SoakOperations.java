// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabAuthorities;
import io.selvedge.lab.LabDatabase;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.lab.ServiceManifest;
import io.selvedge.soak.SoakReachabilityOracle.Part;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Injects the faults and performs the operations of a soak that the simulator's scenarios lack. The
 * names are those of {@code examples/soak}. Not thread-safe.
 */
final class SoakOperations {
  static final List<String> AUTHORITIES = List.of("auth1", "auth2", "auth3");

  /** The edge that is removed from the fabric and joins again. */
  static final String VISITOR = "edge9";

  /** The Service whose only pod moves between edge2 and edge1. */
  static final ServiceManifest MOVING_SERVICE =
      new ServiceManifest("moving", "10.96.0.91", "", "", List.of("moving"));

  private static final List<String> WEAK_SITES = List.of("plant", "ship", "island");
  private static final Duration DOWNTIME = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Lab lab;
  private final SoakReachabilityOracle model;
  private final SoakFaultInjector faults;
  private final SoakLog log;
  private final LabAuthorities authorities;
  private final LabDatabase database;

  /** The current and the next public address of cloud2. */
  private List<String> addresses = List.of("10.99.2.2", "10.99.2.3");

  private String blockedSite = "";
  private String visitorManifest = "";
  private boolean sparesActiveAuthority;

  SoakOperations(Lab lab, SoakReachabilityOracle model, SoakFaultInjector faults, SoakLog log) {
    this.lab = lab;
    this.model = model;
    this.faults = faults;
    this.log = log;
    this.authorities = new LabAuthorities(lab);
    this.database = new LabDatabase(lab);
  }

  /** Prepares a lab whose nodes have not started yet. */
  static void prepare(Lab lab) {
    try {
      new LabDatabase(lab).shareAuthority(AUTHORITIES.subList(1, AUTHORITIES.size()));
    } catch (IOException e) {
      throw new LabException("failed to configure the authority nodes: " + e, e);
    }
    lab.netns("cloud2").ip(List.of("address add 10.99.2.3/24 dev eth0"));
    lab.netns("box-zone-b")
        .nft("table ip address { chain block { type filter hook forward priority filter; }; }\n");
  }

  void populate() {
    authorities.awaitCluster(AUTHORITIES);
    SoakFlowMonitor.SERVICE.apply(lab);
    MOVING_SERVICE.apply(lab);
    model.update(state -> state.disrupted.add(Part.MOVING_POD));
  }

  /**
   * Kills only standby authorities from now on, so that the active one's growth can be measured.
   */
  void spareActiveAuthority() {
    sparesActiveAuthority = true;
  }

  void killAuthority() {
    var active = authorities.awaitActive(AUTHORITIES);
    var standby = AUTHORITIES.stream().filter(node -> !node.equals(active)).toList().getLast();
    var node = sparesActiveAuthority ? standby : active;
    log.event(sparesActiveAuthority ? "Standby authority killed" : "Active authority killed", node);
    model.interrupt(state -> state.disrupted, Part.CONTROL_PLANE);
    lab.process(node).kill();
  }

  void crashApiServer() {
    log.event("API server killed", lab.fabric().authority());
    disrupt(
        Part.CONTROL_PLANE,
        () -> {
          lab.disableIntentSource();
          Await.sleep(DOWNTIME);
          lab.restoreIntentSource();
          var ready = lab.kubectl(List.of("get", "--raw", "/readyz"));
          Await.require(
              TIMEOUT,
              "the API server did not start",
              () -> ProcessRunner.run(ready, "").code() == 0);
        });
  }

  void crashDatabase() {
    log.event("Database killed", lab.fabric().authority());
    disrupt(
        Part.CONTROL_PLANE,
        () -> {
          database.crash();
          Await.sleep(DOWNTIME);
          database.start();
        });
  }

  /** Leaves a site only TCP port 443, until {@link #recover}. */
  void blockUdp(int number) {
    blockedSite = WEAK_SITES.get(number % WEAK_SITES.size());
    log.event("Site limited to port 443", blockedSite);
    model.interrupt(state -> state.isolatedSites, blockedSite);
    model.update(state -> state.tcpOnlySites.add(blockedSite));
    lab.netns("box-" + blockedSite)
        .nft(
            "table inet strict { chain only { type filter hook forward priority -10; policy drop;"
                + " tcp dport 443 accept; tcp sport 443 accept; }; }\n");
  }

  /** Ends all faults. */
  void recover() {
    if (!blockedSite.isEmpty()) {
      lab.netns("box-" + blockedSite).nft("delete table inet strict\n");
      blockedSite = "";
      model.update(state -> state.tcpOnlySites.clear());
    }
    for (var node : AUTHORITIES) {
      if (lab.process(node).pid().isEmpty()) {
        log.detail("starting " + node);
        lab.process(node).start();
      }
    }
  }

  void addConnectorAddress() {
    blockAddresses("");
    declareAddresses(addresses);
  }

  void blockOldConnectorAddress() {
    log.event("Connector address changed", addresses);
    var connector = model.nodes().stream().filter(node -> node.name().equals("cloud2")).findAny();
    model.interrupt(state -> state.stopped, connector.orElseThrow());
    blockAddresses(
        "add rule ip address block ct original ip daddr %s drop\n".formatted(addresses.getFirst()));
    addresses = addresses.reversed();
  }

  void removeOldConnectorAddress() {
    model.interrupt(state -> state.disrupted, Part.CONNECTORS);
    declareAddresses(addresses.subList(0, 1));
  }

  private void blockAddresses(String rules) {
    lab.netns("box-zone-b").nft("flush chain ip address block\n" + rules);
  }

  private void declareAddresses(List<String> declared) {
    log.detail("cloud2 has the addresses " + declared);
    lab.runKubectl(
        "patch",
        "fabric/beijing",
        "--type=json",
        "-p",
        "[{ op: replace, path: /spec/connectors/1/publicAddresses, value: %s }]"
            .formatted(declared));
  }

  void removeVisitor() {
    log.event("Node removed", VISITOR);
    visitorManifest = lab.runKubectl("get", "node", VISITOR, "-o", "json");
    lab.reload().faultInjector().powerOff(VISITOR);
    lab.runKubectl("delete", "node", VISITOR);
  }

  void addVisitor() {
    log.event("Node added", VISITOR);
    lab.applyManifest(
        VISITOR, visitorManifest.replaceAll("\"(uid|resourceVersion)\": \".*\"", "\"$1\": null"));
    visitorManifest = "";
    lab.reload().faultInjector().reinstall(VISITOR, authorities.awaitActive(AUTHORITIES));
  }

  /** Moves a pod while its site is disconnected, so that the API server has its old address. */
  void movePodOffline() {
    faults.setIsolated("plant", true);
    log.event("Pod moved offline", "edge1");
    lab.reload().faultInjector().restart("moving", "edge1", false);
    var client = new ServiceConnectionTester(lab.netns("edge1-a"), MOVING_SERVICE.clusterIp(), 80);
    if (!Await.within(Duration.ofSeconds(30), () -> client.once().equals("moving"))) {
      log.violation("the Service did not follow its moved pod within 30 s");
    }
    model.update(state -> state.disrupted.remove(Part.MOVING_POD));
    Await.sleep(DOWNTIME);
    faults.setIsolated("plant", false);
  }

  void declareMovingPod() {
    log.detail("the EndpointSlice has the address of the moved pod");
    MOVING_SERVICE.apply(lab.reload());
  }

  /** Returns the pod to edge2, where faults affect it until it moves again. */
  void movePodBack() {
    model.update(state -> state.disrupted.add(Part.MOVING_POD));
    MOVING_SERVICE.apply(lab.reload().faultInjector().restart("moving", "edge2", false));
  }

  /** Kills the agent of an edge whose flows must lose nothing, and starts it again. */
  void restartAgent() {
    var edge = model.nodes().stream().filter(node -> node.name().equals("edge6")).findAny();
    log.event("Node agent killed", "edge6");
    model.update(state -> state.stopped.add(edge.orElseThrow()));
    lab.process("edge6").kill();
    Await.sleep(DOWNTIME.dividedBy(2));
    lab.process("edge6").start();
    model.update(state -> state.stopped.remove(edge.orElseThrow()));
  }

  /** Reports a violation unless the whole lab becomes healthy. */
  void awaitHealthy(Duration timeout) {
    if (!visitorManifest.isEmpty()) {
      addVisitor();
    }
    if (!lab.awaitHealthy(timeout)) {
      log.violation("the nodes did not become healthy at the end: " + lab.unhealthyNodes());
    }
    authorities.awaitCluster(AUTHORITIES);
  }

  private void disrupt(Part part, Runnable fault) {
    model.update(state -> state.disrupted.add(part));
    fault.run();
    model.update(state -> state.disrupted.remove(part));
  }
}
