// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.file.BoundedFileReader;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A configuration of Multus that attaches the first interface of each pod with Selvedge.
 *
 * @param thin whether it uses the thin plugin, which asks the API server about every pod
 * @param outdated whether it contains a copy of Selvedge's conflist that differs from the original
 */
public record MultusConfig(Path file, boolean thin, boolean outdated) {
  /** Returns the configuration that the runtime uses, or null if that is any other file. */
  public static @Nullable MultusConfig find(Path directory) throws IOException {
    var file = CniDriver.overridingFile(directory);
    if (file == null) {
      return null;
    }
    var plugin = read(file);
    if (first(plugin.get("plugins")) instanceof Map<?, ?> listed) {
      plugin = listed;
    }
    var type = String.valueOf(plugin.get("type"));
    if (!type.equals("multus") && !type.equals("multus-shim")) {
      return null;
    }
    if (plugin.get("clusterNetwork") instanceof String network && !network.isEmpty()) {
      return network.equals(HostNetworkSettings.NETWORK) || network.endsWith("/" + CniDriver.FILE)
          ? new MultusConfig(file, type.equals("multus"), false)
          : null;
    }
    return first(plugin.get("delegates")) instanceof Map<?, ?> copy
            && HostNetworkSettings.NETWORK.equals(copy.get("name"))
        ? new MultusConfig(
            file, type.equals("multus"), !copy.equals(read(directory.resolve(CniDriver.FILE))))
        : null;
  }

  private static @Nullable Object first(@Nullable Object list) {
    return list instanceof List<?> all && !all.isEmpty() ? all.getFirst() : null;
  }

  private static Map<?, ?> read(Path file) throws IOException {
    return file.toFile().isFile()
        ? ConflistJson.read(BoundedFileReader.head(file, CniDriver.MAX_FILE_BYTES))
        : Map.of();
  }
}
