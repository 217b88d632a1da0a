// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.cni;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Runs the plugins of a CNI configuration list, as version 0.4.0 of the CNI specification requires
 * of a container runtime. Each plugin receives the network name, the CNI version, its own
 * configuration and the result of the previous plugin. Results are cached in the format of libcni.
 *
 * @param conflist the configuration list, which is read again for each call
 * @param plugins the directory that contains the plugin binaries
 * @param commands runs commands on the node, for example with the prefix {@code ip netns exec NODE}
 */
public record CniChain(Path conflist, Path plugins, Path results, CommandRunner commands) {
  /** The directory in which Debian installs the CNI plugins. */
  public static final Path DEBIAN_PLUGIN_DIR = Path.of("/usr/lib/cni");

  private static final String DEVICE = "eth0";

  /**
   * A pod, with the id of its sandbox and the path of its network namespace.
   *
   * @param namespace the pod's Kubernetes namespace
   * @param uid the pod's UID, or an empty string if it has none
   */
  public record Sandbox(String namespace, String pod, String uid, String id, Path netns) {
    /** Creates the sandbox of a pod in the namespace {@code default}, without a UID. */
    public Sandbox(String pod, String id, Path netns) {
      this("default", pod, "", id, netns);
    }

    private List<List<String>> arguments() {
      return List.of(
          List.of("IgnoreUnknown", "1"),
          List.of("K8S_POD_NAMESPACE", namespace),
          List.of("K8S_POD_NAME", pod),
          List.of("K8S_POD_UID", uid));
    }
  }

  public CniChain(Path conflist, Path plugins, Path results, List<String> commandPrefix) {
    this(conflist, plugins, results, new CommandRunner(commandPrefix));
  }

  public CniChain(
      Path conflist, Path plugins, Path results, List<String> commandPrefix, Duration timeout) {
    this(conflist, plugins, results, new CommandRunner(commandPrefix, timeout));
  }

  /** Attaches a pod to the network (CNI ADD) and returns the assigned addresses. */
  public CniResult add(Sandbox sandbox) throws IOException {
    Map<String, Object> result = Map.of();
    var list = JSON.std.mapFrom(Files.readString(conflist));
    for (var plugin : pluginConfigs(list)) {
      result = JSON.std.mapFrom(run("ADD", list, plugin, result, sandbox));
    }
    Files.createDirectories(results);
    Files.writeString(
        cacheFile(list, sandbox),
        JSON.std.asString(
            Map.of(
                "kind",
                "cniCacheV1",
                "containerId",
                sandbox.id(),
                "cniArgs",
                sandbox.arguments(),
                "result",
                result)));
    return read(result);
  }

  /** Detaches a pod from the network (CNI DEL). Succeeds if the pod is not attached. */
  public void del(Sandbox sandbox) throws IOException {
    var list = JSON.std.mapFrom(Files.readString(conflist));
    for (var plugin : pluginConfigs(list).reversed()) {
      run("DEL", list, plugin, Map.of(), sandbox);
    }
    Files.deleteIfExists(cacheFile(list, sandbox));
  }

  private Path cacheFile(Map<String, Object> list, Sandbox sandbox) {
    return results.resolve(list.get("name") + "-" + sandbox.id() + "-" + DEVICE);
  }

  private String run(
      String verb,
      Map<String, Object> list,
      Map<?, ?> plugin,
      Map<String, Object> previous,
      Sandbox sandbox)
      throws IOException {
    var config = new LinkedHashMap<String, Object>();
    plugin.forEach((key, value) -> config.put((String) key, value));
    config.put("cniVersion", list.get("cniVersion"));
    config.put("name", list.get("name"));
    if (!previous.isEmpty()) {
      config.put("prevResult", previous);
    }
    var environment =
        Map.of(
            "CNI_COMMAND",
            verb,
            "CNI_CONTAINERID",
            sandbox.id(),
            "CNI_NETNS",
            sandbox.netns().toString(),
            "CNI_IFNAME",
            DEVICE,
            "CNI_ARGS",
            sandbox.arguments().stream()
                .map(pair -> String.join("=", pair))
                .collect(Collectors.joining(";")),
            "CNI_PATH",
            plugins.toString());
    var command = List.of(plugins + "/" + plugin.get("type"));
    // A booted host does not receive the environment of this process.
    var line = new ArrayList<>(List.of("env"));
    environment.forEach((name, value) -> line.add(name + "=" + value));
    line.addAll(command);
    var output = commands.attempt(JSON.std.asString(config), line);
    if (output.exit() != 0) {
      throw commands.failed(command, output);
    }
    return output.stdout();
  }

  private static List<Map<?, ?>> pluginConfigs(Map<String, Object> list) {
    var plugins = new ArrayList<Map<?, ?>>();
    if (list.get("plugins") instanceof List<?> pluginConfigs) {
      pluginConfigs.forEach(each -> plugins.add((Map<?, ?>) each));
    }
    return plugins;
  }

  private static CniResult read(Map<String, Object> result) {
    var addresses = new ArrayList<IpAddress>();
    if (result.get("ips") instanceof List<?> ips) {
      for (Object ip : ips) {
        var address = Objects.toString(((Map<?, ?>) ip).get("address"));
        addresses.add(IpAddress.parse(address.substring(0, address.indexOf('/'))));
      }
    }
    return new CniResult(addresses);
  }
}
