// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.disk.FolderLock;
import io.selvedge.driver.Commands;
import io.selvedge.driver.Driver;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.ip.IpDriver;
import io.selvedge.driver.ip.PathRouteDriver;
import io.selvedge.driver.ip.ProbeNamespace;
import io.selvedge.driver.nft.BootFilter;
import io.selvedge.driver.nft.BootFilterDriver;
import io.selvedge.driver.nft.FloodBrake;
import io.selvedge.driver.nft.HostRulesDriver;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.nft.PacketTrace;
import io.selvedge.driver.nft.Unanswered;
import io.selvedge.driver.nft.service.NftServiceTable;
import io.selvedge.fabric.trust.View;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.Diff;
import io.selvedge.plan.Planner;
import io.selvedge.plan.Resource;
import java.io.IOException;
import java.nio.file.Path;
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

    /**
     * Takes all that is the node's from the machine, its tunnels first and its filter last.
     * Settings of the kernel keep their values, for whoever else forwards.
     *
     * @throws IOException when the node runs, or something cannot be taken away; repeating it is
     *     fine
     */
    public static void remove(NodeSettings settings) throws IOException {
        try (var _ = FolderLock.take(settings.dataDir())) {
            var identity = Identity.load(settings.enrolment());
            var daemons = IkeDaemons.of(settings, identity, _ -> {});
            var direct = daemons.direct();
            if (direct != null) {
                direct.stop();
            }
            daemons.relay().stop();
            var host = new Commands(List.of());
            var probe = new ProbeNamespace(host, settings.probeNamespace());
            clear(
                    new CniDriver(
                            settings.cniConfDir(),
                            settings.cniIpamDir(),
                            settings.services().cniBinDir()));
            clear(new PathRouteDriver(host));
            clear(new IpDriver(host, new TreeSet<>(), new TreeSet<>(), probe));
            removeBridge(host, settings.cniBridge());
            clear(new HostRulesDriver(host, settings.dataDir()));
            clear(new BootFilterDriver(settings.dataDir()));
            clear(new NftDriver(host, settings.dataDir()));
            for (var table :
                    List.of(
                            NftServiceTable.TABLE,
                            PacketTrace.TABLE,
                            Unanswered.TABLE,
                            FloodBrake.TABLE)) {
                host.attempt(Map.of(), "", List.of("nft", "delete table " + table));
            }
        }
    }

    /** That of another network keeps its pods. */
    private static void removeBridge(Commands host, String bridge) throws IOException {
        var link = host.attempt(Map.of(), "", List.of("ip", "link", "show", "dev", bridge));
        if (link.stdout().contains("alias " + IpDriver.PODS_ALIAS)) {
            host.run("", "ip", "link", "del", "dev", bridge);
        }
    }

    private static <R extends Resource> void clear(Driver<R> driver) throws IOException {
        driver.apply(Diff.between(driver.observe(), new TreeMap<>()));
    }
}
