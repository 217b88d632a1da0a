// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.trust.View.Believed;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node's plan that does not depend on its peers: fail-closed rules for all prefixes of the fabric, and the addresses, routes and CNI configuration that follow from the node's own grant.
 */
record NodeBaseline(
        SortedMap<String, Planned<IpResource>> ip,
        SortedMap<String, Planned<FilterResource>> filter,
        SortedMap<String, Planned<Conflist>> cni) {

    static NodeBaseline of(
            Believed<FabricSettings> settings,
            @Nullable Believed<NodeGrant> own,
            SortedSet<IpAddress> unpaced,
            HostConfig machine) {
        var ip = new ArrayList<Planned<IpResource>>();
        var filter = new ArrayList<Planned<FilterResource>>();
        var cni = new ArrayList<Planned<Conflist>>();
        var cloud = settings.payload().cloud();
        boolean beside =
                own == null
                        ? cloud.cni() != Cni.SELVEDGE && machine.inCloud()
                        : cloud.attaches(own.payload());
        var defaults = beside && cloud.cni() == Cni.CALICO ? machine.besideCalico() : machine;
        boolean connector = own != null && own.payload().isConnector();
        closed(
                settings,
                defaults,
                connector,
                beside ? new TreeSet<>() : prefixes(settings.payload()),
                unpaced,
                ip,
                filter);
        if (beside) {
            besideAnotherCni(settings, own, defaults, ip);
        } else {
            guarded(settings, defaults, ip, filter);
        }
        if (own != null) {
            ip.add(
                    new Planned<>(
                            new IpResource.Address(
                                    own.payload().fabricAddress(), defaults.ownDevice()),
                            byGrant(own)));
            if (!beside) {
                granted(own, defaults, ip, filter);
            }
            if (own.payload().isConnector()) {
                relaying(settings, own, defaults, ip);
            }
            if (connector && settings.payload().hasStandby()) {
                amongOthers(settings, beside, ip);
            }
            paths(settings, own, defaults, ip);
            if (!beside && !own.payload().podCidrs().isEmpty()) {
                cni.add(
                        new Planned<>(
                                new Conflist(
                                        HostConfig.NETWORK,
                                        defaults.bridge(),
                                        settings.payload().mtu(),
                                        own.payload().podCidrs()),
                                byGrant(own)));
            }
        }
        return new NodeBaseline(Plan.byKey(ip), Plan.byKey(filter), Plan.byKey(cni));
    }

    private static SortedSet<Cidr> prefixes(FabricSettings says) {
        var all = new TreeSet<>(says.clusterCidrs());
        all.addAll(says.serviceCidrs());
        all.add(says.fabricCidr());
        return all;
    }

    /**
     * Adds the basic forwarding and fail-closed resources. They come first and do not require a grant.
     */
    private static void closed(
            Believed<FabricSettings> settings,
            HostConfig defaults,
            boolean connector,
            SortedSet<Cidr> within,
            SortedSet<IpAddress> unpaced,
            List<Planned<IpResource>> ip,
            List<Planned<FilterResource>> filter) {
        var closed = failClosed(settings);
        var says = settings.payload();
        HostConfig.SYSCTLS.forEach(
                sysctl -> ip.add(new Planned<>(sysctl, new Reason("nodes must forward packets", List.of()))));
        var forwards = new Reason("pod traffic must be forwarded", List.of());
        var tunnels = defaults.tunnelDevices();
        if (connector && says.ports().workers()) {
            tunnels.addAll(IkeWorker.DEVICES);
        }
        Stream.concat(defaults.forwarders().stream(), tunnels.stream())
                .forEach(device ->
                        ip.add(new Planned<>(new IpResource.Forwarder(device), forwards)));
        if (says.hasV6()) {
            ip.add(new Planned<>(HostConfig.FORWARDING_V6, forwards));
        }
        ip.add(new Planned<>(new IpResource.Device(defaults.ownDevice()), closed));
        filter.add(
                new Planned<>(
                        new FilterResource.Skeleton(
                                tunnels,
                                defaults.localDevices(),
                                defaults.controlPort(),
                                defaults.gatewayPort(),
                                defaults.clusterPort(),
                                defaults.apiPort(),
                                connector && says.hasStandby(),
                                within,
                                unpaced),
                        closed));

        if (defaults.serves(says.fabricCidr())) {
            ip.add(new Planned<>(new IpResource.Unreachable(says.fabricCidr()), closed));
            filter.add(new Planned<>(new FilterResource.Fabric(says.fabricCidr()), closed));
        }
    }

    private static Reason failClosed(Believed<FabricSettings> settings) {
        return new Reason("fail closed: no traffic outside a tunnel", List.of(settings.record()));
    }

    /**
     * Adds the resources for a node whose pods use another CNI plugin. With Flannel this includes the gateway address, because Flannel creates it only with the first pod and the host needs it earlier.
     */
    private static void besideAnotherCni(
            Believed<FabricSettings> settings,
            @Nullable Believed<NodeGrant> own,
            HostConfig defaults,
            List<Planned<IpResource>> ip) {
        for (var cluster : settings.payload().clusterCidrs()) {
            ip.add(
                    new Planned<>(
                            new IpResource.RuleToTable(
                                    cluster.isV6(),
                                    HostConfig.EDGE_TABLE,
                                    HostConfig.EDGE_PRIORITY),
                            failClosed(settings)));
            // Without an overlay network, traffic within the cloud may need the default route.
            if (own == null
                    || !own.payload().podCidrs().isEmpty()
                    || settings.payload().cloud().pods().stream().noneMatch(cluster::overlaps)) {
                ip.add(new Planned<>(new IpResource.Unreachable(cluster), failClosed(settings)));
            }
        }
        if (own != null && settings.payload().cloud().cni() == Cni.FLANNEL) {
            for (var pods : own.payload().podCidrs()) {
                ip.add(
                        new Planned<>(
                                new IpResource.Address(pods.gateway(), defaults.ownDevice()),
                                byGrant(own)));
            }
        }
    }

    /**
     * Adds the fail-closed rules and routes for all pod and service CIDRs. Used on nodes where Selvedge is the CNI plugin and therefore handles all of this traffic.
     */
    private static void guarded(
            Believed<FabricSettings> settings,
            HostConfig defaults,
            List<Planned<IpResource>> ip,
            List<Planned<FilterResource>> filter) {
        var closed = failClosed(settings);
        var says = settings.payload();
        for (var cidr : says.clusterCidrs()) {
            ip.add(new Planned<>(new IpResource.Unreachable(cidr), closed));
            filter.add(new Planned<>(new FilterResource.Cluster(cidr), closed));
        }
        var tunnelled = new TreeSet<>(says.clusterCidrs());
        tunnelled.add(says.fabricCidr());
        for (var cidr : defaults.served(tunnelled)) {
            ip.add(new Planned<>(new IpResource.Precedence(cidr), closed));
            ip.add(
                    new Planned<>(
                            new IpResource.RuleToMain(cidr, HostConfig.LAST_PRIORITY), closed));
        }
        for (var cidr : says.serviceCidrs()) {
            ip.add(new Planned<>(new IpResource.DeviceRoute(cidr, defaults.ownDevice()), closed));
            filter.add(new Planned<>(new FilterResource.Services(cidr), closed));
        }
    }

    private static Reason byGrant(Believed<NodeGrant> own) {
        return new Reason("granted to this node", List.of(own.record()));
    }

    private static void granted(
            Believed<NodeGrant> own,
            HostConfig defaults,
            List<Planned<IpResource>> ip,
            List<Planned<FilterResource>> filter) {
        var why = byGrant(own);
        var device = defaults.ownDevice();

        var podCidrs = own.payload().podCidrs();
        if (!podCidrs.isEmpty()) {
            ip.add(new Planned<>(new IpResource.PodBridge(defaults.bridge(), podCidrs), why));
        }
        for (var server : podCidrs.isEmpty() ? List.<IpAddress>of() : defaults.nameServers()) {
            ip.add(
                    new Planned<>(
                            new IpResource.Address(server, device),
                            new Reason("DNS server address for pods", List.of())));
        }
        var probed =
                podCidrs.stream()
                        .filter(cidr -> cidr.probe() != null)
                        .collect(Collectors.toCollection(TreeSet::new));
        if (!probed.isEmpty()) {
            ip.add(new Planned<>(new IpResource.ProbePod(defaults.bridge(), probed), why));
        }
        for (var pods : podCidrs) {
            ip.add(new Planned<>(new IpResource.Address(pods.gateway(), device), why));
            ip.add(new Planned<>(new IpResource.RuleToMain(pods, HostConfig.FIRST_PRIORITY), why));
            filter.add(new Planned<>(new FilterResource.OwnPods(pods), why));
            for (var other : podCidrs) {
                if (other.isV6() == pods.isV6()) {
                    filter.add(new Planned<>(new FilterResource.Pair(pods, other), why));
                }
            }
        }
    }

    /**
     * Gives a connector an address in each cluster CIDR in which it has no pods. A connector's traffic selectors cover all pods, and a tunnel can be installed only if its selectors contain a local address. The first address of the CIDR is used because no pod has it.
     */
    private static void relaying(
            Believed<FabricSettings> settings,
            Believed<NodeGrant> own,
            HostConfig defaults,
            List<Planned<IpResource>> ip) {
        var why = new Reason("a connector relays for all pods", List.of(settings.record(), own.record()));
        for (var cluster : settings.payload().clusterCidrs()) {
            if (own.payload().podCidrs().stream().noneMatch(cluster::contains)) {
                var address = new IpResource.Address(cluster.base(), defaults.ownDevice());
                ip.add(new Planned<>(address, why));
            }
        }
    }

    /**
     * Adds rules that bypass the IKE daemon's own routes on a connector with other connectors. The daemon installs a route for every traffic selector, and a tunnel between connectors selects everything, so undeliverable packets would loop between them. With these rules, only Selvedge's path routes lead into tunnels.
     */
    private static void amongOthers(
            Believed<FabricSettings> settings, boolean beside, List<Planned<IpResource>> ip) {
        var why = new Reason("prevents routing loops between connectors", List.of(settings.record()));
        ip.add(
                new Planned<>(
                        new IpResource.RuleToMain(
                                settings.payload().fabricCidr(), HostConfig.PAST_DAEMON_PRIORITY),
                        why));
        for (var cluster : settings.payload().clusterCidrs()) {
            ip.add(
                    new Planned<>(
                            new IpResource.RuleToMain(cluster, HostConfig.PAST_DAEMON_PRIORITY),
                            why));
            if (beside) {
                ip.add(
                        new Planned<>(
                                new IpResource.RuleToTable(
                                        cluster.isV6(),
                                        HostConfig.EDGE_TABLE,
                                        HostConfig.PAST_DAEMON_PRIORITY - 1),
                                why));
            }
        }
    }

    private static void paths(
            Believed<FabricSettings> settings,
            Believed<NodeGrant> own,
            HostConfig defaults,
            List<Planned<IpResource>> ip) {
        var why = new Reason("routes select the direct or relayed path", List.of(own.record()));
        ip.add(new Planned<>(byPath(false), why));
        if (settings.payload().hasV6()) {
            ip.add(new Planned<>(byPath(true), why));
        }
        var from = own.payload().fabricAddress();
        List.of(
                        new IpResource.ProbeRule(
                                from, HostConfig.PROBE_TABLE, HostConfig.PROBE_PRIORITY),
                        new IpResource.ProbeStop(from, HostConfig.PROBE_PRIORITY + 1))
                .forEach(rule -> ip.add(new Planned<>(rule, why)));
        if (from.isV6()) {
            var answers =
                    new IpResource.AnswerRule(
                            from,
                            defaults.directDevice(),
                            HostConfig.PROBE_TABLE,
                            HostConfig.PROBE_PRIORITY);
            ip.add(new Planned<>(answers, why));
        }
    }

    private static IpResource byPath(boolean v6) {
        return new IpResource.RuleToTable(v6, HostConfig.PATH_TABLE, HostConfig.PATH_PRIORITY);
    }
}
