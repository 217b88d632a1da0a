// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import io.selvedge.driver.Commands;
import io.selvedge.driver.Driver;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.fabedge.FabEdgeHost;
import io.selvedge.driver.ip.IpDriver;
import io.selvedge.driver.ip.PathRouteDriver;
import io.selvedge.driver.ip.ProbeNamespace;
import io.selvedge.driver.ipsec.Charon;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.Esp;
import io.selvedge.driver.nft.BootFilter;
import io.selvedge.driver.nft.BootFilterDriver;
import io.selvedge.driver.nft.HostRulesDriver;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.nft.NftQuotaAlarm;
import io.selvedge.driver.nft.PacketTrace;
import io.selvedge.driver.nft.TunnelPolicer;
import io.selvedge.driver.nft.service.NftServiceTable;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.Diff;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.Planner;
import io.selvedge.plan.Resource;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a node leaves on its machine while it does not run: made before its first start, and undone.
 */
public final class Installation {
    private Installation() {}

    /** The file that the filter is loaded from when the machine boots; the node keeps it. */
    public static Path bootFilterFile(NodeSettings settings) {
        return settings.dataDir().toAbsolutePath().resolve(BootFilterDriver.FILE);
    }

    /**
     * The first filter to boot with, by what the node was enrolled with.
     *
     * @param enrolment the folder, as seen from here
     */
    public static String bootFilter(NodeSettings settings, Path enrolment) throws IOException {
        var identity = Identity.load(enrolment);
        var said = identity.records().stream().flatMap(each -> each.statement().stream()).toList();
        var plan =
                Planner.plan(
                        identity.subject(),
                        View.of(said, identity.root()),
                        settings.defaults(identity.grant().roles()));
        return BootFilter.of(plan).values().stream()
                .map(planned -> planned.resource().script())
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                enrolment
                                        + " has no settings of the fabric; enrol the node again"));
    }

    /** What FabEdge may have left here. */
    public static FabEdgeHost fabEdge(NodeSettings settings) {
        return new FabEdgeHost(
                new Commands(List.of()),
                settings.cniConfDir(),
                settings.cniIpamDir(),
                settings.dataDir().resolve("fabedge"));
    }

    /**
     * Takes all that is the node's from the machine, its tunnels first and its filter last. The
     * node must not run; it needs none of its keys or records.
     *
     * @param toFabEdge whether the bridge stays, and what was put aside comes back
     * @throws IOException when something cannot be taken away; repeating it is fine
     */
    public static void remove(NodeSettings settings, boolean toFabEdge) throws IOException {
        var host = new Commands(List.of());
        var data = settings.dataDir();
        for (var daemon : CharonSettings.all(data, settings.charon())) {
            new Charon(daemon, Esp.AUTO).remove();
        }
        clear(
                new CniDriver(
                        settings.cniConfDir(),
                        settings.cniIpamDir(),
                        settings.services().cniBinDir()));
        for (var bridge : bridges(host)) {
            if (toFabEdge) {
                host.run("", "ip", "link", "set", "dev", bridge, "alias", "");
            } else {
                host.run("", "ip", "link", "del", "dev", bridge);
            }
        }
        clear(new PathRouteDriver(host));
        var probe = new ProbeNamespace(host, settings.probeNamespace());
        clear(new IpDriver(host, new TreeSet<>(), new TreeSet<>(), probe));
        probe.remove();
        new FormerSysctls(data).restore();
        clear(new HostRulesDriver(host, data));
        clear(new BootFilterDriver(data));
        clear(new NftDriver(host, data));
        for (var table :
                List.of(
                        "inet selvedge",
                        NftServiceTable.TABLE,
                        PacketTrace.TABLE,
                        NftQuotaAlarm.UNANSWERED.table(),
                        NftQuotaAlarm.UNRELAYED.table(),
                        TunnelPolicer.TABLE)) {
            host.attempt(Map.of(), "", List.of("nft", "delete table " + table));
        }
        if (toFabEdge && fabEdge(settings).isAdopted()) {
            fabEdge(settings).giveBack();
        }
        delete(settings.cniIpamDir().resolve(HostConfig.NETWORK));
        delete(settings.cniIpamDir().resolve(HostConfig.NETWORK + ".former"));
    }

    /** A file, or a folder with all in it; links are not followed. */
    public static void delete(Path path) throws IOException {
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        try (var files = Files.walk(path)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Ours, whatever a setting called them; that of another network keeps its pods. */
    private static List<String> bridges(Commands host) throws IOException {
        return host.run("", "ip", "-o", "link", "show", "type", "bridge")
                .lines()
                .filter(line -> line.strip().endsWith("alias " + IpDriver.PODS_ALIAS))
                .map(line -> line.split(": ", -1)[1])
                .toList();
    }

    private static <R extends Resource> void clear(Driver<R> driver) throws IOException {
        driver.apply(Diff.between(driver.observe(), new TreeMap<>()));
    }
}
