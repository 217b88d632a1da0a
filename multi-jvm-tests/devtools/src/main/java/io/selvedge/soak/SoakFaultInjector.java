// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.bench.ProcessStats;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabHostFailureMode;
import io.selvedge.lab.LabTopology;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.sim.link.LinkProfile;
import io.selvedge.sim.scenario.ScenarioEvent;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Applies the events of simulator scenarios to a lab, and records them in the model. Events that
 * only the simulator can inject, such as clock jumps and driver faults, are skipped. The numbers in
 * an event are taken modulo the lab's size. Changes reach every node, but faults never reach the
 * edges on perfect links. Not thread-safe.
 */
final class SoakFaultInjector {
  private static final int PODS_PER_NODE = 2;
  private static final int COMMUNITIES = 2;
  private static final int POLICIES = 3;

  /** Replaces the profile {@code none}, which would stop the shapers and drop their packets. */
  private static final LinkProfile FAST = LinkProfile.parse("delay=1ms");

  /**
   * A policy that no other policy relaxes, so that some denials can be checked during every fault.
   */
  private static final SoakReachabilityOracle.Policy PERMANENT_POLICY =
      new SoakReachabilityOracle.Policy("db", false, List.of("web", "db"));

  private final SoakReachabilityOracle model;
  private final SoakReachabilityOracle.State state;
  private final SoakProber prober;
  private final SoakLog log;
  private final List<SoakReachabilityOracle.Node> edges;
  private final List<SoakReachabilityOracle.Node> faultTargets;
  private final List<LabTopology.Site> edgeSites;
  private final Map<String, String> manifests = new HashMap<>();
  private final Set<SoakReachabilityOracle.Node> poweredOff = new HashSet<>();
  private final Set<SoakReachabilityOracle.Node> spared = new HashSet<>();
  private final Map<SoakReachabilityOracle.Pod, String> addresses = new HashMap<>();
  private Lab lab;

  SoakFaultInjector(Lab lab, SoakReachabilityOracle model, SoakProber prober, SoakLog log) {
    this.lab = lab;
    this.model = model;
    this.state = model.state();
    this.prober = prober;
    this.log = log;
    this.edges = model.nodes().stream().filter(node -> !node.connector()).toList();
    this.edgeSites =
        edges.stream()
            .map(SoakReachabilityOracle.Node::site)
            .distinct()
            .map(lab.topology()::site)
            .filter(site -> !site.link().equals(LinkProfile.NONE))
            .toList();
    this.faultTargets =
        model.nodes().stream()
            .filter(
                node -> node.connector() || edgeSites.contains(lab.topology().site(node.site())))
            .toList();
  }

  /** Returns the cluster IP of each app's Service. */
  static Map<String, String> serviceAddresses(Lab lab) {
    return SoakReachabilityOracle.APPS.stream()
        .collect(
            Collectors.toMap(
                app -> app,
                app ->
                    Objects.requireNonNull(
                        lab.serviceAddress(100 + SoakReachabilityOracle.APPS.indexOf(app)))));
  }

  /** Creates the initial pods, Services and policy, and a Community of all edges. */
  void populate() {
    var steady = // as in the example's steady.yaml
        edges.stream()
            .filter(edge -> edge.equals(edges.getFirst()) || !faultTargets.contains(edge));
    model.update(_ -> state.communities.put(COMMUNITIES, steady.collect(Collectors.toSet())));
    applyPolicy(POLICIES, PERMANENT_POLICY);
    edges.forEach(edge -> setMember(0, edge, true));
    for (int node = 0; node < model.nodes().size(); node++) {
      for (int pod = 0; pod < PODS_PER_NODE; pod++) {
        startPod(pod(node, pod), false);
      }
      setBackend(pod(node, 0), true);
    }
  }

  /** Stops killing the first connector and the first edge, so that their growth can be measured. */
  void spareTwoNodes() {
    spared.addAll(List.of(model.nodes().getFirst(), edges.getFirst()));
  }

  void apply(ScenarioEvent event) {
    lab = lab.reload();
    switch (event) {
      case ScenarioEvent.LinkCut(_, var from, var to, _) -> setCut(node(from), node(to), true);
      case ScenarioEvent.LinkRestored(_, var from, var to, _) ->
          setCut(node(from), node(to), false);
      case ScenarioEvent.NodeIsolated(_, var node) -> setIsolated(node(node).site(), true);
      case ScenarioEvent.NodeReconnected(_, var node) -> setIsolated(node(node).site(), false);
      case ScenarioEvent.NodeCrashed(_, var node, _, var reboot) -> crash(node(node), reboot);
      case ScenarioEvent.NodeStarted(_, var node) -> start(node(node));
      case ScenarioEvent.DaemonRestarted(_, var node, var direct) -> killDaemon(node(node), direct);
      case ScenarioEvent.ChildSasRekeyed(_, var node, var ike) ->
          rekey(pick(model.nodes(), node), ike);
      case ScenarioEvent.NatReset(_, var site) -> resetNat(pick(edgeSites, site));
      case ScenarioEvent.SiteShaped(_, var site, var profile) when site <= edgeSites.size() ->
          shape(pick(edgeSites, site), profile);
      case ScenarioEvent.CommunityJoined(_, var community, var node) ->
          setMember(community % COMMUNITIES, pick(edges, node), true);
      case ScenarioEvent.CommunityLeft(_, var community, var node) ->
          setMember(community % COMMUNITIES, pick(edges, node), false);
      case ScenarioEvent.PolicyApplied(_, var policy, var variant) ->
          applyPolicy(policy % POLICIES, variant);
      case ScenarioEvent.PolicyDeleted(_, var policy) -> deletePolicy(policy % POLICIES);
      case ScenarioEvent.SandboxStarted(var at, var node, var pod, var address)
          when at > 0 || !state.pods.contains(pod(node, pod)) ->
          startPod(pod(node, pod), address != ScenarioEvent.AddressChoice.SAME);
      case ScenarioEvent.PodDeleted(_, var node, var pod) -> deletePod(pod(node, pod));
      case ScenarioEvent.PodStarted(_, var node, var pod) -> setBackend(pod(node, pod), true);
      case ScenarioEvent.PodStopped(_, var node, var pod) -> setBackend(pod(node, pod), false);
      default -> {}
    }
  }

  /** Ends all faults, and restores the initial link profiles. */
  void recover() {
    lab = lab.reload();
    lab.healAll();
    model.update(_ -> {
      state.cuts.clear();
      state.isolatedSites.clear();
    });
    log.detail("all cuts are healed");
    edgeSites.forEach(site -> shape(site, site.link()));
    model.nodes().forEach(this::start);
  }

  private void setCut(SoakReachabilityOracle.Node a, SoakReachabilityOracle.Node b, boolean cut) {
    if (!a.equals(b) && state.cuts.contains(Set.of(a, b)) != cut) {
      setPartition(NetworkPartition.of(a.name(), b.name()), cut);
      model.update(_ -> setContains(state.cuts, Set.of(a, b), cut));
    }
  }

  void setIsolated(String site, boolean cut) {
    if (state.isolatedSites.contains(site) != cut) {
      setPartition(NetworkPartition.of(site, null), cut);
      model.update(_ -> setContains(state.isolatedSites, site, cut));
    }
  }

  private void setPartition(NetworkPartition partition, boolean cut) {
    if (cut) {
      log.event(partition.b() == null ? "Site disconnected" : "Link cut", partition);
      lab.cut(partition);
    } else {
      log.detail("healed: " + partition);
      lab.heal(partition);
    }
  }

  private void shape(LabTopology.Site site, LinkProfile profile) {
    log.event("Link profile changed", site.name() + " " + profile);
    model.update(_ -> setContains(state.lossySites, site.name(), profile.loss() >= 0.1));
    lab.links().shape(site.name(), profile.equals(LinkProfile.NONE) ? FAST : profile);
  }

  private void resetNat(LabTopology.Site site) {
    if (site.nat()) {
      log.event("NAT mappings cleared", site.name());
      lab.netns("box-" + site.name()).runOrThrow("conntrack", "--flush");
    }
  }

  /**
   * Kills a node agent, or its whole host. The lab cannot reboot a connector, which therefore keeps
   * its kernel state.
   */
  private void crash(SoakReachabilityOracle.Node node, boolean host) {
    if (spared.contains(node) || state.stopped.contains(node)) {
      return;
    }
    model.update(_ -> state.stopped.add(node));
    if (!host || node.equals(edges.getFirst())) { // The first edge has long TCP connections.
      log.event("Node agent killed", node.name());
      lab.process(node.name()).kill();
    } else if (node.connector()) {
      log.event("Connector killed", node.name());
      LabHostFailureMode.KILLED.start(lab, node.name());
    } else {
      log.event("Edge rebooted", node.name());
      podsOf(node).forEach(prober::remove);
      poweredOff.add(node);
      lab.faultInjector().powerOff(node.name());
    }
  }

  private void start(SoakReachabilityOracle.Node node) {
    if (!state.stopped.contains(node)) {
      return;
    }
    log.detail("starting " + node.name());
    if (poweredOff.remove(node)) {
      lab.faultInjector().powerOn(node.name(), false);
      podsOf(node).forEach(this::probe);
    } else {
      Await.require(
          Duration.ofSeconds(10),
          node.name() + " did not exit",
          () -> lab.process(node.name()).pid().isEmpty());
      lab.process(node.name()).start();
    }
    model.update(_ -> state.stopped.remove(node));
  }

  private void killDaemon(SoakReachabilityOracle.Node node, boolean last) {
    var daemons = IkeDaemonClient.of(lab, node.name());
    if (spared.contains(node) || state.stopped.contains(node) || daemons.isEmpty()) {
      return;
    }
    var daemon = last ? daemons.getLast() : daemons.getFirst();
    daemon
        .findIn(lab.netns(node.name()).pids().stream().map(ProcessStats::of).toList())
        .forEach(process -> {
          log.event("IKE daemon killed", node.name() + " " + daemon.name());
          model.interrupt(_ -> state.stopped, node);
          ProcessHandle.of(process.id()).ifPresent(ProcessHandle::destroyForcibly);
        });
  }

  private void rekey(SoakReachabilityOracle.Node node, boolean ike) {
    int started =
        IkeDaemonClient.of(lab, node.name()).stream().mapToInt(daemon -> daemon.rekey(ike)).sum();
    if (started > 0) {
      log.event(
          ike ? "All IKE SAs of a node rekeyed" : "All CHILD_SAs of a node rekeyed",
          "%s (%d)".formatted(node.name(), started));
    }
  }

  private void setMember(int community, SoakReachabilityOracle.Node edge, boolean member) {
    if (state.communities.getOrDefault(community, Set.of()).contains(edge) == member) {
      return;
    }
    model.update(_ ->
        setContains(
            state.communities.computeIfAbsent(community, _ -> new HashSet<>()), edge, member));
    var members =
        state.communities.getOrDefault(community, Set.of()).stream()
            .map(node -> "beijing." + node.name())
            .sorted()
            .toList();
    log.event("Community changed", community + " " + members);
    write(
        "community-" + community,
        members.isEmpty()
            ? ""
            : """
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: community-%d }
            spec: { members: %s }
            """
                .formatted(community, members));
  }

  /**
   * Applies a random policy. It allows the traffic within an app, which can therefore always be
   * checked.
   */
  private void applyPolicy(int number, int variant) {
    var random = new SplittableRandom(variant);
    var app = pick(SoakReachabilityOracle.APPS, random.nextInt());
    var policy =
        new SoakReachabilityOracle.Policy(
            app,
            app.equals(PERMANENT_POLICY.app()) || random.nextBoolean(),
            SoakReachabilityOracle.APPS.stream()
                .filter(peer -> peer.equals(app) || random.nextBoolean())
                .toList());
    applyPolicy(number, policy);
  }

  private void applyPolicy(int number, SoakReachabilityOracle.Policy policy) {
    log.event("Policy applied", number + " " + policy);
    model.update(_ -> state.policies.put(number, policy));
    var rules =
        policy.peers().stream()
            .map(app ->
                "{ %s: [{ podSelector: { matchLabels: { app: %s } } }] }"
                    .formatted(policy.egress() ? "to" : "from", app))
            .toList();
    write(
        "policy-" + number,
        """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: { name: policy-%d, namespace: default }
        spec: { podSelector: { matchLabels: { app: %s } }, policyTypes: [%s], %s: %s }
        """
            .formatted(
                number,
                policy.app(),
                policy.egress() ? "Egress" : "Ingress",
                policy.egress() ? "egress" : "ingress",
                rules));
  }

  private void deletePolicy(int number) {
    if (state.policies.containsKey(number)) {
      log.event("Policy deleted", number);
      model.update(_ -> state.policies.remove(number));
      write("policy-" + number, "");
    }
  }

  private void startPod(SoakReachabilityOracle.Pod pod, boolean newAddress) {
    if (poweredOff.contains(pod.node())) {
      return;
    }
    var labels = Map.of("app", pod.app());
    if (state.pods.contains(pod)) {
      prober.remove(pod);
      model.update(_ -> state.pods.remove(pod));
      lab =
          lab.faultInjector()
              .restart(pod.name(), null, newAddress)
              .podEditor()
              .label(pod.name(), labels);
    } else {
      lab =
          lab.podEditor()
              .add(
                  new LabTopology.Pod(pod.name(), pod.node().name(), "default", labels, List.of()));
    }
    log.event("Pod started", pod.name() + " " + probe(pod));
    model.update(_ -> state.pods.add(pod));
    if (state.backends.contains(pod)) {
      writeService(pod.app());
    }
  }

  /** Starts to probe a pod, and returns its address. */
  private String probe(SoakReachabilityOracle.Pod pod) {
    var address = lab.podAddress(pod.name());
    addresses.put(pod, address);
    prober.add(pod, lab.netns(pod.name()), address);
    return address;
  }

  private void deletePod(SoakReachabilityOracle.Pod pod) {
    if (state.pods.contains(pod) && !poweredOff.contains(pod.node())) {
      setBackend(pod, false);
      log.event("Pod deleted", pod.name());
      prober.remove(pod);
      model.update(_ -> state.pods.remove(pod));
      lab = lab.podEditor().remove(pod.name());
    }
  }

  private void setBackend(SoakReachabilityOracle.Pod pod, boolean backend) {
    if (state.pods.contains(pod) && state.backends.contains(pod) != backend) {
      model.update(_ -> setContains(state.backends, pod, backend));
      writeService(pod.app());
    }
  }

  private void writeService(String app) {
    var backends =
        model.backends(app).stream()
            .sorted(Comparator.comparing(SoakReachabilityOracle.Pod::name))
            .toList();
    log.event(
        "Service changed",
        app + " " + backends.stream().map(SoakReachabilityOracle.Pod::name).toList());
    var endpoints =
        backends.stream()
            .map(pod ->
                "{ addresses: ['%s'], nodeName: %s, targetRef: { kind: Pod, name: %s } }"
                    .formatted(addresses.get(pod), pod.node().name(), pod.name()))
            .toList();
    write(
        "service-" + app,
        backends.isEmpty()
            ? ""
            : """
            apiVersion: v1
            kind: Service
            metadata: { name: %1$s, namespace: default }
            spec: { clusterIP: %2$s, ports: [{ port: %3$d, protocol: UDP }] }
            ---
            apiVersion: discovery.k8s.io/v1
            kind: EndpointSlice
            metadata: { name: %1$s-1, namespace: default, labels: { kubernetes.io/service-name: %1$s } }
            addressType: IPv4
            ports: [{ name: '', port: %3$d, protocol: UDP }]
            endpoints: %4$s
            """
                .formatted(app, serviceAddresses(lab).get(app), SoakProber.PORT, endpoints));
  }

  /** Applies a manifest, or deletes its objects if the text is empty. */
  private void write(String name, String text) {
    if (text.isEmpty()) {
      lab.deleteManifest(name, Objects.requireNonNull(manifests.remove(name)));
    } else {
      manifests.put(name, text);
      lab.applyManifest(name, text);
    }
  }

  private List<SoakReachabilityOracle.Pod> podsOf(SoakReachabilityOracle.Node node) {
    return state.pods.stream().filter(pod -> pod.node().equals(node)).toList();
  }

  private SoakReachabilityOracle.Node node(int number) {
    return pick(faultTargets, number);
  }

  private SoakReachabilityOracle.Pod pod(int node, int number) {
    var app =
        pick(SoakReachabilityOracle.APPS, node % model.nodes().size() + number % PODS_PER_NODE);
    var host = pick(model.nodes(), node);
    return new SoakReachabilityOracle.Pod(host.name() + "-" + app, host, app);
  }

  private static <T> T pick(List<T> from, int number) {
    return from.get(Math.floorMod(number, from.size()));
  }

  private static <T> void setContains(Set<T> set, T element, boolean contains) {
    if (contains) {
      set.add(element);
    } else {
      set.remove(element);
    }
  }
}
