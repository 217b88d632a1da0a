// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.driver.PodSource;
import io.selvedge.file.BoundedFile;
import io.selvedge.plan.service.RunningPod;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the pods on this host from the best available source: a container runtime or else the CNI result cache, supplemented by the kubelet.
 * <p>A source is trusted only if it knows a sandbox that has an address lease in Selvedge's network, or if there are no leases. Otherwise an unrelated runtime, such as Docker's containerd, would make all pods appear to be gone.
 */
public final class HostPods implements PodSource {
    private static final Logger LOG = LoggerFactory.getLogger(HostPods.class);
    private static final int LEASE_MAX = 1_024;

    private final Path leases;
    private final List<CriRuntime> runtimes;
    private final List<Path> kubelets;
    private final CniResults results;
    private @Nullable CriRuntime believed;

    /**
     * Creates a pod source for the given host paths.
     * @param leases the directory in which host-local stores the leases of Selvedge's network
     * @param runtimes the candidate socket paths of the container runtime
     * @param kubelets the candidate socket paths of the kubelet's Pods API
     * @param results the directory of the CNI result cache
     */
    public HostPods(Path leases, List<Path> runtimes, List<Path> kubelets, Path results) {
        this.leases = leases;
        this.runtimes = runtimes.stream().map(CriRuntime::new).toList();
        this.kubelets = List.copyOf(kubelets);
        this.results = new CniResults(results);
    }

    @Override
    public @Nullable Reading read() {
        var holders = attempt(this::holders);
        if (holders == null) {
            return null;
        }
        for (var runtime : runtimes) {
            var said = Files.exists(runtime.socket()) ? attempt(runtime::read) : null;
            if (said != null && knows(said, holders)) {
                believed = runtime;
                return improved("the runtime", said);
            }
            if (said == null && runtime.equals(believed)) {
                return null; // The trusted runtime is restarting, and the other sources are less
                             // complete.
            }
        }
        var said = attempt(results::read);
        return said != null && knows(said, holders) ? improved("the CNI result cache", said) : null;
    }

    private static boolean knows(Sandboxes said, Set<String> holders) {
        return holders.isEmpty() || !Collections.disjoint(said.known(), holders);
    }

    private Reading improved(String source, Sandboxes said) {
        var running = said.running().stream().sorted(Comparator.comparing(RunningPod::id)).toList();
        for (var socket : kubelets) {
            var improved =
                    Files.exists(socket)
                            ? attempt(() -> new KubeletPods(socket).improve(running))
                            : null;
            if (improved != null) {
                return new Reading(source + " and the kubelet", improved);
            }
        }
        return new Reading(source, running);
    }

    /**
     * Returns the IDs of the sandboxes that have an address lease.
     */
    private Set<String> holders() throws IOException {
        var holders = new HashSet<String>();
        try (var files = Files.newDirectoryStream(leases, "[0-9a-f]*")) {
            for (var file : files) {
                var lease = attempt(() -> BoundedFile.beginning(file, LEASE_MAX));
                if (lease != null) {
                    lease.lines().findFirst().ifPresent(holders::add);
                }
            }
        }
        return holders;
    }

    private interface Asking<T> {
        T ask() throws IOException;
    }

    private static <T> @Nullable T attempt(Asking<T> asking) {
        try {
            return asking.ask();
        } catch (IOException | DirectoryIteratorException silent) {
            LOG.debug("failed to query a pod source", silent);
            return null;
        }
    }
}
