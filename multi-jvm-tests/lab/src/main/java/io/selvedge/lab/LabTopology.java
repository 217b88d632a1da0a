// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.sim.link.LinkProfile;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * The network layout of a lab: sites that each connect through a gateway to one WAN router, nodes
 * on the sites' LANs, and pods on the nodes. The layout is validated when the Lab document is
 * parsed.
 */
public record LabTopology(List<Site> sites, List<Node> nodes, List<Pod> pods) {
  /** The namespace name of the WAN router, which connects all sites. */
  static final String WAN = "wan";

  /**
   * The name of the uplink interface on a site gateway. The gateway's other interface is {@link
   * #LAN}.
   */
  static final String UPLINK = "wan";

  static final String LAN = "lan";

  public LabTopology {
    sites = List.copyOf(sites);
    nodes = List.copyOf(nodes);
    pods = List.copyOf(pods);
  }

  /**
   * A lab site, which consists of a LAN and its gateway.
   *
   * @param natType the type of NAT that the gateway performs, if any
   * @param link the initial profile of the link between the gateway and the WAN
   */
  public record Site(String name, NatType natType, Cidr subnet, LinkProfile link) {
    public Site(String name, NatType natType, Cidr subnet) {
      this(name, natType, subnet, LinkProfile.NONE);
    }

    /** Returns whether the site is behind NAT. Otherwise its subnet is publicly routed. */
    public boolean nat() {
      return natType != NatType.NONE;
    }

    IpAddress gateway() {
      return subnet.address(1);
    }

    /**
     * Returns the namespace name of the outer NAT gateway, which exists only for sites with double
     * NAT.
     */
    String carrierNatName() {
      return gatewayName() + "-outer";
    }

    /** Returns the namespace name of the site's gateway. */
    String gatewayName() {
      return "box-" + name;
    }
  }

  /**
   * A lab host on the LAN of a site.
   *
   * @param link the initial profile of the link between the host and the LAN
   */
  public record Node(String name, String site, IpAddress address, LinkProfile link, Host host) {
    public Node(String name, String site, IpAddress address) {
      this(name, site, address, LinkProfile.NONE, Host.DEFAULT);
    }

    /** Returns whether the node runs on a {@link BootedHost}. */
    boolean isBooted() {
      return host.kind() != HostKind.NAMESPACE;
    }
  }

  /** The ways to run a node. */
  public enum HostKind {
    /** Processes of the real host, in a network namespace. */
    NAMESPACE,
    /** Debian with systemd and its own disk, on the kernel of the real host. */
    CONTAINER,
    /** Debian with systemd, its own disk and its own kernel, in an emulator. */
    QEMU;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /**
   * The host of a node.
   *
   * @param release the code name of the Debian release of a booted host
   * @param packages the additional Debian packages of a booted host
   */
  public record Host(HostKind kind, String release, List<String> packages) {
    static final Host DEFAULT = new Host(HostKind.NAMESPACE, "bookworm", List.of());

    public Host {
      packages = List.copyOf(packages);
    }
  }

  /**
   * A test pod and the lab node that it runs on.
   *
   * @param name the name, which is unique among the pods of all namespaces
   * @param namespace the Kubernetes namespace
   * @param ports the named container ports
   */
  public record Pod(
      String name,
      String node,
      String namespace,
      Map<String, String> labels,
      List<NamedPort> ports) {
    static final String DEFAULT_NAMESPACE = "default";

    public Pod {
      labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
      ports = List.copyOf(ports);
    }

    public Pod(String name, String node) {
      this(name, node, DEFAULT_NAMESPACE, Map.of(), List.of());
    }

    /** Returns {@code namespace/name}. */
    public String id() {
      return namespace + "/" + name;
    }

    /**
     * Returns whether the lab declares the pod to the authority, which it does if the pod has
     * labels, named ports or a namespace other than the default.
     */
    boolean isDeclared() {
      return !equals(new Pod(name, node));
    }

    Pod withNode(String newNode) {
      return new Pod(name, newNode, namespace, labels, ports);
    }

    Pod withLabels(Map<String, String> newLabels) {
      return new Pod(name, node, namespace, newLabels, ports);
    }
  }

  /**
   * Returns the pod with this name.
   *
   * @throws LabException if there is no such pod
   */
  public Pod pod(String name) {
    return pods.stream()
        .filter(pod -> pod.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new LabException(
                ExitCode.NOT_FOUND,
                "pod '%s' not found; available pods: %s"
                    .formatted(name, pods.stream().map(Pod::name).sorted().toList())));
  }

  /** Returns a copy of the topology with the pod added, or replacing the pod of that name. */
  LabTopology withPod(Pod pod) {
    var all = new ArrayList<>(pods);
    if (hasPod(pod.name())) {
      all.set(all.indexOf(pod(pod.name())), pod);
    } else {
      all.add(pod);
    }
    return new LabTopology(sites, nodes, all);
  }

  LabTopology withoutPod(String name) {
    return new LabTopology(
        sites, nodes, pods.stream().filter(pod -> !pod.name().equals(name)).toList());
  }

  public Site site(String name) {
    return sites.stream()
        .filter(site -> site.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new NoSuchElementException("site " + name));
  }

  public Node node(String name) {
    return nodes.stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new NoSuchElementException("node " + name));
  }

  public boolean hasSite(String name) {
    return sites.stream().anyMatch(site -> site.name().equals(name));
  }

  public boolean hasNode(String name) {
    return nodes.stream().anyMatch(node -> node.name().equals(name));
  }

  public boolean hasPod(String name) {
    return pods.stream().anyMatch(pod -> pod.name().equals(name));
  }

  /** Returns the names of all nodes, in the order of the Lab document. */
  public List<String> nodeNames() {
    return nodes.stream().map(Node::name).toList();
  }

  public List<Node> nodesOf(String site) {
    return nodes.stream().filter(node -> node.site().equals(site)).toList();
  }

  public List<Pod> podsOf(String node) {
    return pods.stream().filter(pod -> pod.node().equals(node)).toList();
  }

  public Site siteOf(Node node) {
    return site(node.site());
  }

  /** Returns the name of the WAN router's interface that leads to a site. */
  String wanInterface(Site site) {
    return "s" + (sites.indexOf(site) + 1);
  }

  /**
   * Returns the name of a node's port on its site's bridge. The name is derived from the node's
   * address, so it does not change when other nodes are added or removed.
   */
  String port(Node node) {
    return "p" + siteOf(node).subnet().index(node.address());
  }

  /**
   * Returns a copy of the topology with a new host at the first free address of a site, and one pod
   * on that host.
   */
  LabTopology with(String name, String site) {
    if (!hasSite(site)) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          "site '%s' not found; available sites: %s"
              .formatted(site, sites.stream().map(Site::name).toList()));
    }
    if (nodesOf(site).stream().anyMatch(node -> hasSite(node.name()))) {
      throw new LabException(
          "site %s is dedicated to a single node; choose another site from %s"
              .formatted(site, sites.stream().map(Site::name).toList()));
    }
    var pod = name + "-a";
    for (var one : List.of(name, pod)) {
      var nameProblem = LabManifestParser.nameProblem(one, nodes, pods);
      if (nameProblem != null) {
        throw new LabException(
            nameProblem
                + "; choose another name"
                + (hasNode(name)
                    ? ", or remove the existing node: selvedge lab remove " + name
                    : ""));
      }
    }
    var moreNodes = new ArrayList<>(nodes);
    moreNodes.add(new Node(name, site, freeAddress(site(site))));
    var morePods = new ArrayList<>(pods);
    morePods.add(new Pod(pod, name));
    return new LabTopology(sites, moreNodes, morePods);
  }

  private IpAddress freeAddress(Site site) {
    var taken = nodesOf(site.name()).stream().map(Node::address).toList();
    long broadcast = site.subnet().blocks(site.subnet().base().bits()) - 1;
    return LongStream.range(2, broadcast)
        .mapToObj(site.subnet()::address)
        .filter(address -> !taken.contains(address))
        .findFirst()
        .orElseThrow(
            () -> new LabException("subnet %s has no free address".formatted(site.subnet())));
  }

  /** Returns a copy of the topology without the given host and its pods. */
  LabTopology without(String name) {
    return new LabTopology(
        sites,
        nodes.stream().filter(node -> !node.name().equals(name)).toList(),
        pods.stream().filter(pod -> !pod.node().equals(name)).toList());
  }

  /**
   * Returns the point-to-point subnet between the WAN router (first address) and a site's gateway
   * (second address).
   */
  Cidr uplinkSubnet(Site site) {
    return Cidr.parse("10.98.%d.0/30".formatted(sites.indexOf(site) + 1));
  }

  IpAddress routerAddress(Site site) {
    return uplinkSubnet(site).address(1);
  }

  /**
   * Returns the WAN address of a site's gateway. If the site is behind NAT, this is the public
   * address of all its nodes.
   */
  IpAddress gatewayWanAddress(Site site) {
    return uplinkSubnet(site).address(2);
  }
}
