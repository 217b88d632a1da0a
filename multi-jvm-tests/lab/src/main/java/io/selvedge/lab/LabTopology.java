// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.stream.LongStream;

/**
 * The underlay of a lab and what is plugged into it: sites behind a gateway box each, around one
 * WAN router; nodes on the LANs of sites; pods on nodes. It was checked when it was read.
 */
public record LabTopology(List<Site> sites, List<Node> nodes, List<Pod> pods) {
    /** The router between all sites. */
    static final String WAN = "wan";

    /** The uplink of a box, as the box calls it; its other side is {@link #LAN}. */
    static final String UPLINK = "wan";

    static final String LAN = "lan";

    public LabTopology {
        sites = List.copyOf(sites);
        nodes = List.copyOf(nodes);
        pods = List.copyOf(pods);
    }

    /**
     * A LAN with its gateway box.
     *
     * @param kind how the box hides the LAN behind its own address, if it does
     */
    public record Site(String name, Nat kind, Cidr subnet) {
        /** Whether the box hides the LAN; otherwise the subnet is public. */
        public boolean nat() {
            return kind != Nat.NONE;
        }

        IpAddress gateway() {
            return subnet.address(1);
        }

        /** That of the outer box, where there are two. */
        String carrier() {
            return box() + "-outer";
        }

        /** The name of the box's namespace. */
        String box() {
            return "box-" + name;
        }
    }

    /** A machine on the LAN of a site. */
    public record Node(String name, String site, IpAddress address) {}

    /** A pod on a node. */
    public record Pod(String name, String node) {}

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

    /** The WAN router's interface towards a site. */
    String towards(Site site) {
        return "s" + (sites.indexOf(site) + 1);
    }

    /** The port of the site's bridge that a node's cable is in: its own, whoever comes and goes. */
    String port(Node node) {
        return "p" + siteOf(node).subnet().index(node.address());
    }

    /** With one more machine on the LAN of a site, at its first free address, and a pod on it. */
    LabTopology with(String name, String site) {
        if (!hasSite(site)) {
            throw new LabException(
                    ExitCode.NOT_FOUND,
                    "no site is '%s'; there are %s"
                            .formatted(site, sites.stream().map(Site::name).toList()));
        }
        if (nodesOf(site).stream().anyMatch(node -> hasSite(node.name()))) {
            throw new LabException(
                    "%s is a site of its own; take another of %s"
                            .formatted(site, sites.stream().map(Site::name).toList()));
        }
        var pod = name + "-a";
        for (var one : List.of(name, pod)) {
            var against = LabDocument.against(one, nodes, pods);
            if (against != null) {
                throw new LabException(
                        against
                                + "; choose another name"
                                + (hasNode(name)
                                        ? ", or take that away: selvedge lab remove " + name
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
                .orElseThrow(() -> new LabException("%s is full".formatted(site.subnet())));
    }

    /** Without a machine and its pods. */
    LabTopology without(String name) {
        return new LabTopology(
                sites,
                nodes.stream().filter(node -> !node.name().equals(name)).toList(),
                pods.stream().filter(pod -> !pod.node().equals(name)).toList());
    }

    /** The transfer net between the WAN router (first address) and a box (second). */
    Cidr transfer(Site site) {
        return Cidr.parse("10.98.%d.0/30".formatted(sites.indexOf(site) + 1));
    }

    IpAddress wanSide(Site site) {
        return transfer(site).address(1);
    }

    /** The address that a NAT site's nodes have for everybody else. */
    IpAddress boxSide(Site site) {
        return transfer(site).address(2);
    }
}
