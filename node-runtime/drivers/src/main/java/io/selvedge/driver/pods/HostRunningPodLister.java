// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.driver.RunningPodLister;
import io.selvedge.file.IoSupplier;
import io.selvedge.plan.service.RunningPod;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the pods on this host from the best available source: a container runtime or else the CNI
 * result cache, supplemented by the kubelet.
 *
 * <p>A source is used only if it knows at least one pod sandbox that has an IP address from
 * Selvedge, or if no addresses are assigned. This check excludes an unrelated runtime, such as
 * Docker's containerd, whose empty list would make all pods appear to be gone.
 */
public final class HostRunningPodLister implements RunningPodLister {
  private static final Logger LOG = LoggerFactory.getLogger(HostRunningPodLister.class);

  private final Path leases;
  private final List<CriPodLister> runtimes;
  private final List<Path> kubelets;
  private final CniCachePodLister results;
  private @Nullable CriPodLister trustedRuntime;

  /**
   * Creates a pod source for the given host paths.
   *
   * @param leases the directory in which host-local stores the leases of Selvedge's network
   * @param runtimes the candidate socket paths of the container runtime
   * @param kubelets the candidate socket paths of the kubelet's Pods API
   * @param results the directory of the CNI result cache
   */
  public HostRunningPodLister(Path leases, List<Path> runtimes, List<Path> kubelets, Path results) {
    this.leases = leases;
    this.runtimes = runtimes.stream().map(CriPodLister::new).toList();
    this.kubelets = List.copyOf(kubelets);
    this.results = new CniCachePodLister(results);
  }

  @Override
  public @Nullable Snapshot read() {
    var leaseOwners = attempt(this::leaseOwners);
    if (leaseOwners == null) {
      return null;
    }
    for (var runtime : runtimes) {
      var sandboxes = Files.exists(runtime.socket()) ? attempt(runtime::read) : null;
      if (sandboxes != null && isTrustworthy(sandboxes, leaseOwners)) {
        trustedRuntime = runtime;
        return withKubeletData("the runtime", sandboxes);
      }
      if (sandboxes == null && runtime.equals(trustedRuntime)) {
        return null; // The runtime that was used before is probably restarting. Report the
        // pods as unknown instead of falling back to a source with less
        // information.
      }
    }
    var sandboxes = attempt(results::read);
    return sandboxes != null && isTrustworthy(sandboxes, leaseOwners)
        ? withKubeletData("the CNI result cache", sandboxes)
        : null;
  }

  private static boolean isTrustworthy(PodSandboxes sandboxes, Set<String> leaseOwners) {
    return leaseOwners.isEmpty() || !Collections.disjoint(sandboxes.known(), leaseOwners);
  }

  private Snapshot withKubeletData(String source, PodSandboxes sandboxes) {
    var running =
        sandboxes.running().stream().sorted(Comparator.comparing(RunningPod::id)).toList();
    for (var socket : kubelets) {
      var withKubeletData =
          Files.exists(socket)
              ? attempt(() -> new KubeletPodStatusMerger(socket).enrich(running))
              : null;
      if (withKubeletData != null) {
        return new Snapshot(source + " and the kubelet", withKubeletData);
      }
    }
    return new Snapshot(source, running);
  }

  /** Returns the IDs of the sandboxes that have an address lease. */
  private Set<String> leaseOwners() throws IOException {
    return HostLocalIpamLeases.read(leases).stream()
        .map(HostLocalIpamLeases.Lease::sandbox)
        .filter(id -> !id.isEmpty())
        .collect(Collectors.toSet());
  }

  private static <T> @Nullable T attempt(IoSupplier<T> query) {
    try {
      return query.get();
    } catch (IOException | DirectoryIteratorException failure) {
      LOG.debug("failed to query a pod source", failure);
      return null;
    }
  }
}
