// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The CNI configuration that a container runtime reports. Only containerd names directories.
 *
 * @param confDir the host's directory of CNI configurations; null if it is not reported
 * @param binDirs the host's plugin directories; empty if they are not reported
 * @param problem the reason why the runtime's network is not ready; null if it is ready
 */
public record RuntimeCniStatus(
    @Nullable Path confDir, List<Path> binDirs, @Nullable String problem) {
  /** An encoded Status request with {@code verbose} set. */
  private static final byte[] VERBOSE = {0x08, 1};

  /**
   * Queries the runtime that has pods, or else the first that responds. Returns null if none
   * responds. Blocks for a few seconds at most for each socket.
   */
  public static @Nullable RuntimeCniStatus read(List<Path> sockets) {
    RuntimeCniStatus first = null;
    for (var socket : sockets.stream().filter(Files::exists).toList()) {
      try {
        var runtime = new CriPodLister(socket);
        boolean hasPods = !runtime.sandboxIds().isEmpty();
        var status = parse(runtime.call("Status", VERBOSE));
        if (hasPods) {
          return status;
        }
        first = first == null ? status : first;
      } catch (IOException unavailable) {
        // The socket is stale, or belongs to a containerd without CRI.
      }
    }
    return first;
  }

  private static RuntimeCniStatus parse(ProtobufFieldReader response) throws IOException {
    var problem =
        response.message(1).messages(1).stream()
            .filter(
                condition -> condition.text(1).equals("NetworkReady") && condition.number(2) == 0)
            .map(condition -> condition.text(4))
            .findFirst();
    var config =
        JSON.std.anyFrom(response.stringMap(2).getOrDefault("cniconfig", "{}"))
                instanceof Map<?, ?> fields
            ? fields
            : Map.of();
    return new RuntimeCniStatus(
        config.get("PluginConfDir") instanceof String directory ? Path.of(directory) : null,
        config.get("PluginDirs") instanceof List<?> all
            ? all.stream().map(each -> Path.of(String.valueOf(each))).toList()
            : List.of(),
        problem.orElse(null));
  }

  /** Returns a path of the host as seen through the host's root directory. */
  public static Path under(Path root, Path onHost) {
    var path = root;
    for (var name : onHost) {
      path = path.resolve(name);
      try {
        // The kernel would follow an absolute link from the root of this process.
        for (int hops = 0; hops < 8 && Files.isSymbolicLink(path); hops++) {
          var target = Files.readSymbolicLink(path);
          path =
              target.isAbsolute()
                  ? Path.of(root.toString(), target.toString())
                  : path.resolveSibling(target);
        }
      } catch (IOException removed) {
        return path;
      }
    }
    return path;
  }

  /** Returns whether two directories are the same, for example through a bind mount. */
  public static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException missing) {
      return false;
    }
  }
}
