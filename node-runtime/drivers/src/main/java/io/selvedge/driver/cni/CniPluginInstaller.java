// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.ClasspathResources;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Installs Selvedge's two CNI plugins, which are shell scripts. {@value #IPAM} wraps the host-local
 * plugin in the same directory, and gives pods the same addresses after a reboot. {@value #POLICY}
 * reports a pod to the node agent, and waits until the pod's network policies are applied.
 *
 * @param binDir the CNI plugin directory, or null if it is unknown
 * @param ipamDir the directory in which host-local stores its leases
 * @param source the directory from which the standard plugins that {@code binDir} lacks are copied,
 *     or null. A hard link named {@code .selvedge.PLUGIN} marks each copy.
 */
record CniPluginInstaller(@Nullable Path binDir, Path ipamDir, @Nullable Path source) {
  static final String HOST_LOCAL = "host-local";
  static final String IPAM = "selvedge-ipam";
  static final String POLICY = "selvedge-policy";

  private static final List<String> NAMES = List.of(IPAM, POLICY);
  private static final List<String> STANDARD =
      List.of("bridge", HOST_LOCAL, "loopback", "portmap", "bandwidth");
  private static final String MARKER = ".selvedge.";
  private static final int MAX_SCRIPT_BYTES = 64 * 1024;

  /** Returns whether a plugin is one that Selvedge's own part of the conflist can use. */
  static boolean isOwn(String plugin) {
    return NAMES.contains(plugin) || STANDARD.contains(plugin);
  }

  /**
   * Returns whether the conflist uses the scripts. The plugin directory must contain or get
   * host-local, and must be writable unless it already contains the scripts.
   */
  boolean areUsed() throws IOException {
    if (binDir == null) {
      return false;
    }
    boolean hasHostLocal = source != null || Files.isExecutable(binDir.resolve(HOST_LOCAL));
    boolean writable = Files.isWritable(binDir) || (source != null && Files.notExists(binDir));
    return hasHostLocal && (writable || (isCurrent(binDir, IPAM) && isCurrent(binDir, POLICY)));
  }

  /** Returns whether the scripts are installed with the expected content, or are not used. */
  boolean areInstalled() throws IOException {
    return binDir == null
        || !areUsed()
        || (isCurrent(binDir, IPAM)
            && isCurrent(binDir, POLICY)
            && missingPlugins(binDir).isEmpty());
  }

  /** Returns the plugins of the source that a directory lacks, or has in an outdated copy. */
  private List<Path> missingPlugins(Path directory) throws IOException {
    var missing = new ArrayList<Path>();
    for (var name :
        source == null || (Files.exists(directory) && !Files.isWritable(directory))
            ? List.<String>of()
            : STANDARD) {
      var original = Objects.requireNonNull(source).resolve(name);
      var copy = directory.resolve(name);
      if (Files.exists(original)
          && (Files.notExists(copy, LinkOption.NOFOLLOW_LINKS)
              || (isCopy(directory, name)
                  && !Files.getLastModifiedTime(copy)
                      .equals(Files.getLastModifiedTime(original))))) {
        missing.add(original);
      }
    }
    return missing;
  }

  /** A copy has the time of its original. A later time shows that another program overwrote it. */
  private boolean isCopy(Path directory, String name) throws IOException {
    var marker = directory.resolve(MARKER + name);
    return Files.exists(marker)
        && Files.exists(directory.resolve(name))
        && Files.isSameFile(marker, directory.resolve(name))
        && marker.toFile().lastModified()
            <= Objects.requireNonNull(source).resolve(name).toFile().lastModified();
  }

  private void copyPlugins(Path directory) throws IOException {
    for (var original : missingPlugins(directory)) {
      var name = original.toFile().getName();
      var marker = Files.createDirectories(directory).resolve(MARKER + name);
      var link = directory.resolve("." + name);
      Files.copy(original, marker, StandardCopyOption.REPLACE_EXISTING);
      try (var written = FileChannel.open(marker)) {
        written.force(true);
      }
      Files.setLastModifiedTime(marker, Files.getLastModifiedTime(original));
      Files.deleteIfExists(link);
      Files.move(
          Files.createLink(link, marker), directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private boolean isCurrent(Path directory, String name) throws IOException {
    var file = directory.resolve(name);
    return Files.isExecutable(file)
        && BoundedFileReader.head(file, MAX_SCRIPT_BYTES).equals(script(name));
  }

  void install() throws IOException {
    if (binDir != null) {
      copyPlugins(binDir);
    }
    for (var name : NAMES) {
      if (binDir != null && areUsed() && !isCurrent(binDir, name)) {
        // Make the script executable before renaming it into place, because a pod can be
        // created at any time.
        var tempFile = binDir.resolve("." + name);
        AtomicFile.write(tempFile, script(name));
        Files.setPosixFilePermissions(tempFile, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.move(tempFile, binDir.resolve(name), StandardCopyOption.ATOMIC_MOVE);
      }
    }
  }

  void remove() throws IOException {
    for (var name : STANDARD) {
      if (binDir != null && source != null && Files.exists(binDir.resolve(MARKER + name))) {
        if (isCopy(binDir, name)) {
          Files.delete(binDir.resolve(name));
        }
        Files.delete(binDir.resolve(MARKER + name));
      }
    }
    for (var name : NAMES) {
      if (binDir != null && Files.isWritable(binDir)) {
        Files.deleteIfExists(binDir.resolve(name));
      }
    }
  }

  private String script(String name) {
    var text = ClasspathResources.text(CniPluginInstaller.class, name);
    return name.equals(IPAM)
        ? text.replace("MEMORY", quoted(HostNetworkSettings.NETWORK + ".released"))
        : text.replace("DIRECTORY", quoted(BridgePortPodResolver.DIRECTORY));
  }

  private String quoted(String directory) {
    return ipamDir.resolve(directory).toAbsolutePath().toString().replace("'", "'\\''");
  }
}
