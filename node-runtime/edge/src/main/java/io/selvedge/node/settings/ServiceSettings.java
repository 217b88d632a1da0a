// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import com.typesafe.config.Config;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The settings for service load balancing on a node, which are documented in {@code
 * reference.conf}.
 *
 * @param runtimes the socket paths on which a container runtime may listen
 * @param kubelets the socket paths on which a kubelet may listen
 * @param cniBinDir the CNI plugin directory in which to install Selvedge's plugin scripts, or null
 *     to install no script
 * @param cniPluginSource the directory from which to copy missing standard plugins, or null
 */
public record ServiceSettings(
    boolean enabled,
    List<Path> runtimes,
    List<Path> kubelets,
    Path cniResults,
    @Nullable Path cniBinDir,
    @Nullable Path cniPluginSource) {
  static ServiceSettings of(Config config) {
    Function<String, Path> ofHost = path -> Path.of(config.getString("services.root"), path);
    var plugins = config.getString("cni.bin-dir");
    var source = config.getString("cni.plugin-source");
    return new ServiceSettings(
        config.getBoolean("services.enabled"),
        config.getStringList("services.runtimes").stream().map(ofHost).toList(),
        config.getStringList("services.kubelets").stream().map(ofHost).toList(),
        ofHost.apply(NodeSettings.required(config, "cni.results-dir")),
        plugins.isBlank() ? null : Path.of(plugins),
        source.isBlank() ? null : Path.of(source));
  }
}
