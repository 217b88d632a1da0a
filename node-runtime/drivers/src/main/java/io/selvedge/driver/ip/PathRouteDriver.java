// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.Driver;
import io.selvedge.driver.KernelReadCache;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reconciles the routes of healthy paths and of health probes, each in a dedicated routing table,
 * through ip(8). It is separate from {@link IpDriver} because these routes change with probe
 * results rather than with the plan.
 */
public final class PathRouteDriver implements Driver<IpResource> {
    private final CommandRunner commands;
    private final KernelReadCache<SortedSet<String>> keys;

    /** Creates a driver that lists the routes every time. */
    public PathRouteDriver(CommandRunner commands) {
        this(commands, KernelReadCache.UNMONITORED);
    }

    /**
     * Creates a driver that lists the routes when a {@link KernelMonitor#routingRevision} changes.
     */
    public PathRouteDriver(CommandRunner commands, LongSupplier revision) {
        this.commands = commands;
        this.keys = new KernelReadCache<>(revision);
    }

    @Override
    public String name() {
        return "ip";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        return new TreeSet<>(keys.get(this::list));
    }

    private SortedSet<String> list() throws IOException {
        var protocol = Integer.toString(IpBatch.PROTOCOL);
        var routes =
                commands.run("", "ip", "-j", "route", "show", "table", "all", "proto", protocol);
        var listed = IpJsonParser.objects(routes);
        return Stream.concat(
                        IpJsonParser.paths(listed),
                        IpJsonParser.overlayRoutes(listed, HostNetworkSettings.PATH_TABLE))
                .map(IpResource::key)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Applies a diff of routes. A route that is replaced by another route to the same prefix is not
     * deleted separately.
     */
    @Override
    public void apply(HostResourceDiff<IpResource> diff) throws IOException {
        var replaced = new HashSet<String>();
        diff.add().forEach(planned -> replaced.add(prefixOf(planned.resource().key())));
        var remove = new TreeSet<>(diff.remove());
        remove.removeIf(key -> replaced.contains(prefixOf(key)));
        var batch = IpBatch.of(new HostResourceDiff<>(remove, diff.add()), Map.of());
        var lines = new ArrayList<>(batch.first());
        lines.addAll(batch.last());
        if (!lines.isEmpty()) {
            commands.run(String.join("\n", lines) + "\n", "ip", "-force", "-batch", "-");
        }
        if (!batch.overlay().isEmpty()) {
            addOverlayRoutes(batch.overlay());
        }
    }

    /**
     * Adds routes into the overlay. A missing or stopped device is not an error here, because
     * {@link IpDriver} repairs or reports it, and the paths within the cluster must keep working.
     */
    private void addOverlayRoutes(List<String> lines) throws IOException {
        var command = List.of("ip", "-force", "-batch", "-");
        var output = commands.attempt(Map.of(), String.join("\n", lines) + "\n", command);
        if (output.exit() != 0 && isOverlayUp()) {
            throw commands.failed(command, output);
        }
    }

    private boolean isOverlayUp() throws IOException {
        var command = List.of("ip", "-j", "link", "show", HostNetworkSettings.OVERLAY_DEVICE);
        var output = commands.attempt(Map.of(), "", command);
        return output.exit() == 0
                && IpJsonParser.objects(output.stdout()).stream().anyMatch(IpJsonParser::isUp);
    }

    private static String prefixOf(String key) {
        return key.substring(0, key.indexOf(" dev "));
    }
}
