// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Saves and restores the original values of the sysctls that the node agent changes. The values
 * from before the first start are stored in a file in the data directory, one per line, as a path
 * under {@code /proc/sys} followed by the value.
 */
public record SysctlBackup(Path dataDir) {
  private static final Path PROC_SYS = Path.of("/proc/sys");
  private static final Path DEVICES_V6 = PROC_SYS.resolve("net/ipv6/conf");

  /**
   * The sysctls that the node agent changes only as a side effect. strongSwan sets {@code
   * xfrm_acq_expires}. The kernel changes the two IPv4 settings whenever forwarding is switched, so
   * they must be restored after the forwarding setting.
   */
  private static final List<String> INDIRECT_SYSCTLS =
      List.of(
          "net.core.xfrm_acq_expires",
          "net.ipv6.conf.all.forwarding",
          "net.ipv4.conf.all.accept_redirects",
          "net.ipv4.conf.default.forwarding");

  /**
   * Saves the current values unless a backup exists, because later starts would only see the node
   * agent's own values. A failed write, for example on a full disk, does not prevent the node from
   * starting.
   */
  public void save() {
    try {
      if (Files.notExists(file())) {
        write();
      }
    } catch (IOException failed) {
      LoggerFactory.getLogger(SysctlBackup.class)
          .warn(
              "failed to back up the sysctls, so an uninstall will not restore them: {}",
              failed.toString());
    }
  }

  private void write() throws IOException {
    var settings = new ArrayList<Path>();
    Stream.of(HostNetworkSettings.sysctls(), INDIRECT_SYSCTLS, ConntrackUsage.SETTINGS.keySet())
        .flatMap(Collection::stream)
        .forEach(name -> settings.add(PROC_SYS.resolve(name.replace('.', '/'))));
    if (Files.isDirectory(DEVICES_V6)) {
      try (var devices = Files.list(DEVICES_V6)) {
        devices.forEach(device -> settings.add(device.resolve("accept_ra")));
      }
    }
    var lines = new StringBuilder();
    for (var setting : settings) {
      var value = value(setting);
      if (value != null) {
        lines.append(PROC_SYS.relativize(setting)).append(' ').append(value).append('\n');
      }
    }
    AtomicFile.write(file(), lines.toString());
  }

  void restore() throws IOException {
    if (Files.notExists(file())) {
      return;
    }
    for (var line : Files.readAllLines(file())) {
      var parts = line.split(" ", 2);
      var setting = PROC_SYS.resolve(parts[0]);
      var now = parts.length == 2 && parts[0].startsWith("net/") ? value(setting) : null;
      if (now != null && !now.equals(parts[1]) && !isForeignValue(setting, now)) {
        Files.writeString(setting, parts[1]);
      }
    }
    AtomicFile.delete(file());
  }

  /**
   * Returns whether another program has set a sysctl of which the node agent sets only one value.
   */
  private static boolean isForeignValue(Path setting, String value) {
    var own =
        ConntrackUsage.SETTINGS.get(PROC_SYS.relativize(setting).toString().replace('/', '.'));
    return own != null
        ? !value.equals(own.toString())
        : setting.endsWith("accept_ra") && !value.equals("2");
  }

  private static @Nullable String value(Path setting) throws IOException {
    try (var in = Files.newBufferedReader(setting)) {
      return in.readLine();
    } catch (NoSuchFileException gone) {
      return null;
    }
  }

  private Path file() {
    return dataDir.resolve("original-sysctls");
  }
}
