// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.service.RunningPod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists pods from the libcni cache, in which container runtimes store the result of each CNI ADD.
 * The cache survives a reboot, so a pod is considered running only while the host end of its veth
 * exists. Multus and cri-dockerd have their own caches next to the runtime's.
 */
public record CniCachePodLister(Path directory) {
  private static final Path DEVICES = Path.of("/proc/thread-self/net/dev");
  private static final int MAX_FILE_BYTES = 256 * 1024;

  /**
   * The cache entry of a running pod.
   *
   * @param id the ID of the pod's sandbox
   * @param cached the whole cache entry
   * @param result the result of the CNI ADD, which is part of the entry
   */
  public record Entry(String id, RunningPod pod, Map<String, Object> cached, Map<?, ?> result) {}

  /** Returns the entries of the running pods, or an empty list if the cache does not exist. */
  public List<Entry> running() throws IOException {
    return directories().isEmpty() ? List.of() : running(new HashSet<>());
  }

  private List<Path> directories() {
    return Stream.of(
            directory,
            directory.resolveSibling("multus/results"),
            directory.resolveSibling("cache/results"))
        .filter(Files::isDirectory)
        .toList();
  }

  /** Returns a value that changes when an entry is added or removed. */
  long lastModified() {
    return directories().stream().mapToLong(each -> each.toFile().lastModified()).sum();
  }

  PodSandboxes read() throws IOException {
    if (directories().isEmpty()) {
      throw new NoSuchFileException(directory.toString());
    }
    var known = new HashSet<String>();
    var running = running(known).stream().map(Entry::pod).toList();
    return new PodSandboxes(known, running);
  }

  /** Returns the entries of the running pods, and adds the IDs of all sandboxes to a set. */
  private List<Entry> running(Set<String> known) throws IOException {
    var running = new ArrayList<Entry>();
    var results = new ArrayList<Map<String, Object>>();
    for (var each : directories()) {
      try (var files = Files.newDirectoryStream(each, HostNetworkSettings.NETWORK + "-*")) {
        files.forEach(file -> results.add(read(file)));
      }
    }
    // List the devices after reading the files, because a veth is created before its result
    // is cached.
    var devices =
        Files.readAllLines(DEVICES).stream()
            .map(line -> line.split(":", 2)[0].strip())
            .collect(Collectors.toSet());
    for (var cached : results) {
      var id = String.valueOf(cached.get("containerId"));
      if (known.add(id)
          && cached.get("result") instanceof Map<?, ?> result
          && hostDevicesExist(result, devices)) {
        pod(cached, result).ifPresent(pod -> running.add(new Entry(id, pod, cached, result)));
      }
    }
    return running;
  }

  /**
   * Parses a cached CNI result. Returns an empty map if the file was deleted or is partially
   * written.
   */
  private static Map<String, Object> read(Path file) {
    try {
      return Objects.requireNonNullElse(
          JSON.std.mapFrom(BoundedFileReader.text(file, MAX_FILE_BYTES)), Map.of());
    } catch (IOException unreadable) {
      return Map.of();
    }
  }

  private static boolean hostDevicesExist(Map<?, ?> result, Set<String> devices) {
    return objects(result.get("interfaces"))
        .filter(each -> each.get("sandbox") == null)
        .allMatch(each -> devices.contains(String.valueOf(each.get("name"))));
  }

  /** Returns the CNI arguments of a cache entry, by name. */
  static Map<String, String> arguments(Map<String, Object> cached) {
    var arguments = new HashMap<String, String>();
    if (cached.get("cniArgs") instanceof List<?> pairs) {
      for (var each : pairs) {
        if (each instanceof List<?> pair && pair.size() == 2) {
          arguments.put(String.valueOf(pair.getFirst()), String.valueOf(pair.getLast()));
        }
      }
    }
    return arguments;
  }

  /** Returns the pod's addresses in a CNI result. */
  static List<IpAddress> addresses(Map<?, ?> result) {
    return objects(result.get("ips"))
        .flatMap(ip -> PodSandboxes.address(String.valueOf(ip.get("address"))))
        .toList();
  }

  private static Optional<RunningPod> pod(Map<String, Object> cached, Map<?, ?> result) {
    var arguments = arguments(cached);
    var addresses = addresses(result);
    return Optional.ofNullable(arguments.get("K8S_POD_NAME"))
        .map(name ->
            new RunningPod(
                arguments.getOrDefault("K8S_POD_NAMESPACE", ""),
                name,
                addresses,
                Map.of(),
                RunningPod.Readiness.UNKNOWN));
  }

  static Stream<Map<?, ?>> objects(@Nullable Object list) {
    return list instanceof List<?> all
        ? all.stream().filter(Map.class::isInstance).map(each -> (Map<?, ?>) each)
        : Stream.of();
  }
}
