// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The files and the network namespace of a lab node, from which its support bundle is made. */
public final class LabNodeFiles {
  private static final Pattern CONFIG =
      Pattern.compile(".*/selvedge-lab/([a-z0-9]+)(?:/cluster-([^/]+))?/nodes/([^/]+)/node\\.conf");

  private final LabPaths paths;
  private final String node;

  private LabNodeFiles(LabPaths paths, String node) {
    this.paths = paths;
    this.node = node;
  }

  /** Returns the lab node with this configuration file, or empty if no lab has that file. */
  public static Optional<LabNodeFiles> of(Path config) {
    var match = CONFIG.matcher(config.toAbsolutePath().normalize().toString());
    if (!match.matches()) {
      return Optional.empty();
    }
    var lab = new LabPaths(match.group(1));
    var paths = match.group(2) == null ? lab : lab.cluster(match.group(2));
    return Optional.of(new LabNodeFiles(paths, match.group(3)));
  }

  /**
   * Returns the configuration files of a lab's nodes by name. In a lab with several clusters, each
   * name starts with the cluster's name and a dot. Booted hosts are omitted.
   */
  public static Map<String, Path> configs(String lab) {
    var whole = new LabPaths(lab);
    var clusters = whole.clusters();
    var configs = new TreeMap<String, Path>();
    for (var paths : clusters.isEmpty() ? List.of(whole) : clusters) {
      var prefix = clusters.isEmpty() ? "" : paths.cluster() + ".";
      Lab.fabric(paths).members().keySet().stream()
          .filter(node -> Files.notExists(paths.bootedHost(node)))
          .forEach(node -> configs.put(prefix + node, paths.config(node)));
    }
    return configs;
  }

  /** Returns the words that run a program in the node's network namespace. */
  public List<String> networkPrefix() {
    var netns = paths.netns(node);
    return netns.isCurrent() ? List.of() : netns.enter(List.of());
  }

  public Path log() {
    return paths.log(node);
  }
}
