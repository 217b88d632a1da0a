// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.lab.cni.CniChain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The pods of a lab: namespaces that the CNI plugins of their nodes connect. Each answers on TCP
 * 8080 and UDP 8053 with its name.
 */
record Pods(LabPaths paths) {
    /** Not socat, whose children take each other's datagrams, and then hang. */
    private static final String ANSWER_DATAGRAMS =
            "$s = IO::Socket::IP->new(LocalHost => '::', LocalPort => 8053, Proto => 'udp', V6Only => 0); $s->send(\"$ARGV[0]\\n\") while defined $s->recv($_, 9)";

    /** As a kubelet writes it, on a host whose own search path is {@code lan}. */
    private static final String RESOLV_CONF =
"""
search default.svc.cluster.local svc.cluster.local cluster.local lan
nameserver 169.254.25.10
options ndots:5
""";

    /** The conflist that the node wrote, once it did: the first, as a runtime would take. */
    private @Nullable Path conflist(String node) {
        try (var files = Files.list(paths.conflists(node))) {
            return files.filter(file -> file.toString().endsWith(".conflist"))
                    .sorted()
                    .findFirst()
                    .orElse(null);
        } catch (IOException notYet) {
            return null;
        }
    }

    /** Makes the pods of a node as soon as it has written its conflist. */
    void makeOn(String node, LabTopology topology, Duration patience) {
        if (!Await.until(patience, () -> conflist(node) != null)) {
            throw new LabException(
                    "%s wrote no conflist in %d s; look at %s"
                            .formatted(node, patience.toSeconds(), paths.log(node)));
        }
        topology.podsOf(node).forEach(this::add);
    }

    void add(LabTopology.Pod pod) {
        var netns = paths.netns(pod.name());
        Exec.must("ip", "netns", "add", netns.name());
        netns.ip(List.of("link set lo up"));
        try {
            Files.createDirectories(paths.podsEtc());
            Files.writeString(paths.podsEtc().resolve("resolv.conf"), RESOLV_CONF);
            Files.createDirectories(netns.etc().getParent());
            Files.deleteIfExists(netns.etc());
            Files.createSymbolicLink(netns.etc(), paths.podsEtc());
            chain(pod).add(sandbox(pod));
        } catch (IOException failed) {
            throw new LabException(
                    "CNI did not connect %s: %s".formatted(pod.name(), failed.getMessage()),
                    failed);
        }
        serve(pod.name());
    }

    /** Starts its servers. */
    void serve(String pod) {
        detach(pod, "socat", "TCP6-LISTEN:8080,reuseaddr,fork,backlog=128", "SYSTEM:echo " + pod);
        detach(pod, "perl", "-MIO::Socket::IP", "-e", ANSWER_DATAGRAMS, pod);
    }

    private void detach(String pod, String... command) {
        var words =
                new ArrayList<>(
                        List.of("sh", "-c", "setsid \"$@\" </dev/null >/dev/null 2>&1 &", "sh"));
        words.addAll(List.of(command));
        Exec.must(paths.netns(pod).enter(words), "");
    }

    void remove(LabTopology.Pod pod) {
        try {
            chain(pod).del(sandbox(pod));
        } catch (IOException failed) {
            throw new LabException(
                    "CNI did not release %s: %s".formatted(pod.name(), failed.getMessage()),
                    failed);
        }
        LabNetwork.end(List.of(paths.netns(pod.name())));
    }

    /** Has a node forget which addresses its pods had. */
    void forget(String node) {
        Lab.delete(paths.addressLeases(node).resolve("selvedge.former"));
    }

    private CniChain chain(LabTopology.Pod pod) {
        var conflist = conflist(pod.node());
        if (conflist == null) {
            throw new LabException(
                    pod.node() + " has no conflist; look at " + paths.log(pod.node()));
        }
        return new CniChain(
                conflist,
                paths.plugins(pod.node()),
                paths.cniResults(pod.node()),
                paths.netns(pod.node()).command(List.of()));
    }

    private CniChain.Sandbox sandbox(LabTopology.Pod pod) {
        var netns = paths.netns(pod.name());
        return new CniChain.Sandbox(pod.name(), netns.name(), netns.path());
    }

    /** The address that CNI gave the pod, of IPv4 if it has one; empty before. */
    String address(String pod) {
        var netns = paths.netns(pod).name();
        var show =
                List.of(
                        "ip", "-n", netns, "-j", "address", "show", "dev", "eth0", "scope",
                        "global");
        var result = Exec.run(show, "");
        if (result.code() != 0) {
            return "";
        }
        try {
            for (var link : JSON.std.listFrom(result.out())) {
                if (link instanceof Map<?, ?> one
                        && one.get("addr_info") instanceof List<?> addresses
                        && !addresses.isEmpty()
                        && addresses.getFirst() instanceof Map<?, ?> first) {
                    return String.valueOf(first.get("local"));
                }
            }
            return "";
        } catch (IOException wrong) {
            throw new LabException("ip does not speak JSON: " + wrong.getMessage(), wrong);
        }
    }
}
