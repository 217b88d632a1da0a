// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.UnreadableHostResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the file {@code 10-selvedge.conflist} in the container runtime's CNI configuration
 * directory.
 */
public final class CniDriver implements HostConfigDriver<CniConflist> {
  /** The name of Selvedge's conflist file in the CNI configuration directory. */
  public static final String FILE = "10-selvedge.conflist";

  /**
   * The placeholder that {@link #observe} reports when the CNI configuration file or a plugin
   * script has unexpected content. It matches no planned resource, so reconciliation rewrites the
   * files.
   */
  private static final HostNetworkResource ALTERED = new UnreadableHostResource("conflist altered");

  /** Matches the file names that a container runtime loads from the CNI configuration directory. */
  private static final Pattern CONFIG_FILE_NAME = Pattern.compile("[^.].*\\.(conf|conflist|json)");

  /** Matches the names of host-local lease files, which are pod IP addresses. */
  private static final Pattern LEASE_FILE_NAME = Pattern.compile("[0-9a-f]*[.:][0-9a-f.:]+");

  /**
   * The maximum number of bytes to read from the conflist file. A generated conflist is always
   * smaller.
   */
  static final int MAX_FILE_BYTES = 64 * 1024;

  /** The maximum number of pod addresses to list in a message. */
  private static final int MAX_LISTED_PODS = 5;

  private final Path directory;
  private final Path file;
  private final CniPluginInstaller scripts;
  private final Precondition beforeFirstPod;

  /** A check that must pass before the container runtime can start pods. */
  public interface Precondition {
    /** Returns when the check has passed, and throws if it does not pass in time. */
    void await() throws IOException;
  }

  /**
   * Creates a driver that awaits a check before it creates the conflist.
   *
   * @param pluginSource the directory from which to add the standard plugins to {@code binDir}, or
   *     null
   */
  public CniDriver(
      Path confDir,
      Path ipamDir,
      @Nullable Path binDir,
      @Nullable Path pluginSource,
      Precondition beforeFirstPod) {
    this.beforeFirstPod = beforeFirstPod;
    this.directory = confDir;
    this.file = confDir.resolve(FILE);
    this.scripts = new CniPluginInstaller(binDir, ipamDir, pluginSource);
  }

  @Override
  public String name() {
    return "cni";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    if (!Files.exists(file)) {
      return List.of();
    }
    var read = ConflistJson.parse(readConflist(), scripts);
    return List.of(read.isPresent() && scripts.areInstalled() ? read.get() : ALTERED);
  }

  @Override
  public @Nullable Problem findConflict() throws IOException {
    if (!Files.exists(file)) {
      return null;
    }
    var overridingConfig = overridingConfig();
    var current = ConflistJson.parse(readConflist(), scripts);
    return overridingConfig != null || current.isEmpty()
        ? overridingConfig
        : stalePods(current.get());
  }

  private @Nullable Problem overridingConfig() throws IOException {
    var files = overridingFiles(directory);
    if (files.isEmpty() || MultusConfig.find(directory) != null) {
      return null;
    }
    var name = files.getFirst().getFileName().toString();
    var rename =
        TextFormatting.join(
            " && ", files, each -> "mv %s %<s.disabled".formatted(TextFormatting.shellWord(each)));
    return Problem.error(
            "the CNI configuration %s overrides Selvedge's".formatted(name),
            name.contains("multus")
                ? "make Selvedge the default network of Multus"
                : "run: " + rename)
        .withDetails(
            "it sorts before " + FILE, "afterwards, restart the pods that it has attached");
  }

  /** Returns the names of the programs that a runtime must find in order to start a pod. */
  public static List<String> requiredPlugins(Path directory) throws IOException {
    var types = new LinkedHashSet<String>();
    var own = directory.resolve(FILE);
    var first = overridingFile(directory);
    for (var file : first == null ? List.of(own) : List.of(first, own)) {
      var config = ConflistJson.read(BoundedFileReader.head(file, MAX_FILE_BYTES));
      for (var plugin : config.get("plugins") instanceof List<?> all ? all : List.of(config)) {
        types.add(ConflistJson.type(plugin));
        types.add(plugin instanceof Map<?, ?> fields ? ConflistJson.type(fields.get("ipam")) : "");
      }
    }
    types.remove("");
    return List.copyOf(types);
  }

  /** Returns the file that the runtime uses because it sorts before Selvedge's, or null. */
  static @Nullable Path overridingFile(Path directory) throws IOException {
    return overridingFiles(directory).stream().findFirst().orElse(null);
  }

  private static List<Path> overridingFiles(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(each -> each.getFileName().toString())
          .filter(name -> CONFIG_FILE_NAME.matcher(name).matches() && name.compareTo(FILE) < 0)
          .sorted()
          .map(directory::resolve)
          .toList();
    }
  }

  /**
   * Describes pods whose addresses are outside the node's current pod CIDRs, or returns null.
   * Running pods retain their addresses when the node's CIDRs change.
   */
  private @Nullable Problem stalePods(CniConflist current) throws IOException {
    var leases = scripts.ipamDir().resolve(current.name());
    if (!Files.isDirectory(leases)) {
      return null;
    }
    try (var files = Files.list(leases)) {
      var stalePods =
          files
              .map(each -> each.getFileName().toString())
              .filter(name -> LEASE_FILE_NAME.matcher(name).matches())
              .map(IpAddress::parse)
              .filter(pod -> isOutside(pod, current.podCidrs()))
              .sorted()
              .toList();
      return stalePods.isEmpty()
          ? null
          : Problem.error(
              "%d pods have addresses from a previous pod CIDR".formatted(stalePods.size()),
              "restart them (%s)".formatted(TextFormatting.first(stalePods, MAX_LISTED_PODS)));
    }
  }

  /**
   * Returns whether a pod address is outside all pod CIDRs of the node. Returns false for an IPv6
   * address if the node no longer has any IPv6 CIDR, because such a pod still works over IPv4.
   */
  private static boolean isOutside(IpAddress pod, SortedSet<Cidr> ranges) {
    var family = ranges.stream().filter(pod::hasFamilyOf).toList();
    return !(pod.isV6() && family.isEmpty()) && !pod.isWithin(family);
  }

  @Override
  public void apply(HostResourceDiff<CniConflist> diff) throws IOException {
    if (diff.add().size() > 1) {
      throw new IllegalArgumentException(
          "a node can have only one conflist, but the diff adds " + diff.add());
    }
    if (!diff.add().isEmpty()) {
      scripts.install();
      if (!Files.exists(file)) {
        beforeFirstPod.await();
      }
      var current = Files.exists(file) ? readConflist() : "";
      var desired =
          ConflistJson.render(
              diff.add().getFirst().resource(), scripts, ConflistJson.chainedPlugins(current));
      if (!ConflistJson.read(current).equals(ConflistJson.read(desired))) {
        AtomicFile.write(file, desired);
      }
    } else if (!Collections.disjoint(observe(), diff.remove())) {
      AtomicFile.delete(file);
      scripts.remove();
    }
  }

  /**
   * Reads the start of the conflist file. An oversized file or invalid UTF-8 is not an error; it
   * only fails to match the expected text.
   */
  private String readConflist() throws IOException {
    return BoundedFileReader.head(file, MAX_FILE_BYTES);
  }
}
