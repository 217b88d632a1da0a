// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.kubernetes;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The directory that contains the etcd and Kubernetes binaries. A script in the source checkout
 * locates or installs them.
 */
public record KubernetesBinaries(Path directory) {
  private static final Path SCRIPT = Path.of("multi-jvm-tests/kubernetes/binaries");
  private static final int EXIT_UNAVAILABLE = 3;

  /** Thrown when the Kubernetes binaries are not installed on this host and cannot be installed. */
  public static final class Unavailable extends Exception {
    private static final long serialVersionUID = 1;

    Unavailable(String reason) {
      super(reason);
    }
  }

  /**
   * Locates the Kubernetes binaries and installs them if necessary. Blocks until that is done, and
   * reports the progress on standard error.
   *
   * @param extraPrograms the names of additional programs that are needed, such as {@code kubelet}
   */
  public static KubernetesBinaries find(Path checkout, String... extraPrograms)
      throws IOException, Unavailable {
    var command = new ArrayList<>(List.of(extraPrograms));
    command.addFirst(checkout.resolve(SCRIPT).toAbsolutePath().toString());
    var script = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    script.getOutputStream().close();
    var directory = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      return switch (script.waitFor()) {
        case 0 -> new KubernetesBinaries(Path.of(directory.strip()).toAbsolutePath());
        case EXIT_UNAVAILABLE ->
            throw new Unavailable(
                "the Kubernetes binaries could not be found or installed; run "
                    + SCRIPT
                    + " for details");
        default -> throw new IOException(SCRIPT + " failed; run it manually for details");
      };
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while installing the Kubernetes binaries", e);
    }
  }

  public String path(String program) {
    return directory.resolve(program).toString();
  }
}
