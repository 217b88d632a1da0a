// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.model.Cidr;
import io.selvedge.plan.IpResource.ProbePod;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/**
 * Manages a node's "probe pod", a network namespace without containers that is used for health
 * probes. Like the namespace of a real pod, it is connected to the CNI bridge by a veth pair.
 *
 * <p>As the last step of creation, the pod CIDRs are written to the veth's alias. A missing alias
 * therefore identifies a partially created namespace, which is then recreated.
 */
public record ProbeNamespace(CommandRunner commands, String name) {
    static final String ALIAS_PREFIX = "selvedge-probe:";
    public static final String VETH_NAME = "selvedge-probe";

    /** Returns a command runner that runs programs inside the probe pod's network namespace. */
    public CommandRunner inside() {
        var prefix = new ArrayList<>(commands.prefix());
        prefix.addAll(List.of("nsenter", "--net=/run/netns/" + name));
        return new CommandRunner(prefix, commands.timeout());
    }

    /**
     * Runs a task on a new thread inside the probe pod's network namespace, and returns its result.
     * This is much cheaper than running a program there. The task must not start threads, because
     * they would remain in the namespace.
     */
    public <T> T call(Callable<T> task) throws IOException {
        var result =
                new FutureTask<>(() -> {
                    Netlink.enterNamespace(Path.of("/run/netns", name));
                    return task.call();
                });
        Thread.ofPlatform().name("probe-pod").daemon().start(result);
        try {
            return result.get();
        } catch (ExecutionException failed) {
            throw new IOException("failed to use the probe pod: " + failed.getCause(), failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the probe pod");
        }
    }

    /**
     * Returns whether the network namespace for health probes still has its routes. The routes also
     * prove that its addresses exist, because deleting an address deletes its routes. This must be
     * polled, because the host receives no kernel events from inside the namespace.
     */
    boolean isIntact(ProbePod pod) throws IOException {
        var listed =
                inside().attempt(
                                Map.of(), "", List.of("ip", "-j", "route", "show", "table", "all"));
        var routed =
                IpJsonParser.objects(listed.exit() == 0 ? listed.stdout() : "").stream()
                        .map(route ->
                                IpJsonParser.cidr(
                                        IpJsonParser.text(route, "dst"),
                                        null,
                                        route.containsKey("pref")))
                        .collect(Collectors.toSet());
        return pod.podCidrs().stream()
                .allMatch(
                        cidr -> routed.contains(cidr) && routed.contains(Cidr.of(cidr.base(), 0)));
    }

    void create(ProbePod pod) throws IOException {
        remove();
        batch(
                List.of("ip", "-batch", "-"),
                "netns add " + name,
                "link add dev %s type veth peer name eth0 netns %s".formatted(VETH_NAME, name),
                "link set dev %s master %s up".formatted(VETH_NAME, pod.bridge()));
        var lines = new ArrayList<>(List.of("link set dev lo up", "link set dev eth0 up"));
        for (var cidr : pod.podCidrs().reversed()) {
            var address = Objects.requireNonNull(cidr.probeAddress());
            lines.add(
                    "address add %s/%d dev eth0%s"
                            .formatted(address, cidr.length(), cidr.isV6() ? " nodad" : ""));
            lines.add(
                    "route replace default via "
                            + cidr.gateway()); // The CIDRs are iterated in reverse, so the first
            // CIDR of each family sets the final default route.
        }
        batch(List.of("ip", "-n", name, "-batch", "-"), lines.toArray(String[]::new));
        var cidrs = pod.podCidrs().stream().map(Objects::toString).collect(Collectors.joining(","));
        batch(
                List.of("ip", "-batch", "-"),
                "link set dev " + VETH_NAME + " alias " + ALIAS_PREFIX + cidrs);
    }

    /** Deletes the probe pod's veth and network namespace, if they exist. */
    public void remove() throws IOException {
        commands.attempt(Map.of(), "", List.of("ip", "link", "del", "dev", VETH_NAME));
        commands.attempt(Map.of(), "", List.of("ip", "netns", "del", name));
    }

    private void batch(List<String> command, String... lines) throws IOException {
        commands.run(String.join("\n", lines) + "\n", command.toArray(String[]::new));
    }
}
