// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static io.selvedge.driver.pods.RuntimeCniStatus.isSame;
import static io.selvedge.driver.pods.RuntimeCniStatus.under;

import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.pods.RuntimeCniStatus;
import io.selvedge.model.Problem;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports a container runtime that does not find Selvedge's conflist or its plugins.
 *
 * @param runtimes the sockets on which a runtime may listen
 */
record CniRuntimeCheck(NodeSettings settings, List<Path> runtimes) implements PeriodicHostCheck {
  @Override
  public Object inputs(NodeNetworkPlan plan) {
    // A runtime reads its configuration when it starts, and then creates its socket again.
    return Stream.concat(
            Stream.of(
                settings.cniConfDir(),
                Objects.requireNonNullElse(settings.services().cniBinDir(), settings.cniConfDir())),
            runtimes.stream())
        .map(each -> each.toFile().lastModified())
        .toList();
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    var conflist = settings.cniConfDir().resolve(CniDriver.FILE);
    var runtime =
        plan.cni().isEmpty() || !Files.exists(conflist) ? null : RuntimeCniStatus.read(runtimes);
    if (runtime == null) {
      return null;
    }
    var root = settings.hostRoot();
    var fix =
        settings.all().getBoolean("cni.detect")
            ? "set the Helm values cni.confDir and cni.binDir to the runtime's directories"
            : "set cni.conf-dir and cni.bin-dir to the runtime's directories";
    var hint = "if the runtime's directories have changed, restarting the node agent may suffice";
    if (runtime.confDir() != null
        && !isSame(under(root, runtime.confDir()), settings.cniConfDir())) {
      return Problem.error(
              "the container runtime reads %s, which lacks %s"
                  .formatted(runtime.confDir(), CniDriver.FILE),
              fix)
          .withDetails(hint);
    }
    var missing =
        CniDriver.requiredPlugins(settings.cniConfDir()).stream()
            .filter(plugin ->
                runtime.binDirs().stream()
                    .noneMatch(each ->
                        Files.exists(under(root, each).resolve(plugin), LinkOption.NOFOLLOW_LINKS)))
            .toList();
    if (!runtime.binDirs().isEmpty() && !missing.isEmpty()) {
      return Problem.error(
              "no pod can start, because the CNI plugins %s are missing".formatted(missing),
              "install them in " + runtime.binDirs().getFirst())
          .withDetails("alternatively, " + fix, hint);
    }
    return runtime.problem() == null
        ? null
        : Problem.error(
            "the container runtime has no pod network (%s)".formatted(runtime.problem()), fix);
  }
}
