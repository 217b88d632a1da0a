// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import static io.selvedge.driver.pods.RuntimeCniStatus.isSame;
import static io.selvedge.driver.pods.RuntimeCniStatus.under;

import io.selvedge.driver.pods.RuntimeCniStatus;
import io.selvedge.node.settings.NodeSettings;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Replaces the configured CNI directories with those of the host's container runtime. */
public final class CniDirectoryDetector {
  private CniDirectoryDetector() {}

  /**
   * Returns the settings unchanged unless {@code cni.detect} is on and the runtime responds.
   *
   * @param onLateChange runs on another thread if the runtime responds only later, with other
   *     directories
   */
  public static NodeSettings detect(NodeSettings settings, Runnable onLateChange) {
    if (!settings.all().getBoolean("cni.detect")) {
      return settings;
    }
    var runtime = RuntimeCniStatus.read(settings.services().runtimes());
    if (runtime != null) {
      return withDirectories(settings, runtime);
    }
    CompletableFuture.delayedExecutor(5, TimeUnit.SECONDS, Thread::startVirtualThread)
        .execute(() -> {
          if (!detect(settings, onLateChange).equals(settings)) {
            onLateChange.run();
          }
        });
    return settings;
  }

  private static NodeSettings withDirectories(NodeSettings settings, RuntimeCniStatus runtime) {
    if (runtime.confDir() == null) {
      return settings;
    }
    var root = settings.hostRoot();
    var confDir = under(root, runtime.confDir());
    var result =
        isSame(confDir, settings.cniConfDir()) ? settings : settings.with("cni.conf-dir", confDir);
    var configured = settings.services().cniBinDir();
    var binDirs = runtime.binDirs().stream().map(each -> under(root, each)).toList();
    return configured == null
            || binDirs.isEmpty()
            || binDirs.stream().anyMatch(each -> isSame(each, configured))
        ? result
        : result.with("cni.bin-dir", binDirs.getFirst()).with("cni.plugin-source", configured);
  }
}
