// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.kubernetes;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The folder of etcd's and Kubernetes' programs, which a script of a checkout finds or fills. */
public record KubernetesPrograms(Path folder) {
    private static final Path SCRIPT = Path.of("multi-jvm-tests/kubernetes/binaries");
    private static final int UNAVAILABLE = 3;

    /** There are none on this machine, and none can be made. */
    public static final class Unavailable extends Exception {
        private static final long serialVersionUID = 1;

        Unavailable(String reason) {
            super(reason);
        }
    }

    /** Waits for the build, if there has to be one; it says on standard error how far it is. */
    public static KubernetesPrograms find(Path checkout, String... more)
            throws IOException, Unavailable {
        var command = new ArrayList<>(List.of(more));
        command.addFirst(checkout.resolve(SCRIPT).toAbsolutePath().toString());
        var script =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        script.getOutputStream().close();
        var folder = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            return switch (script.waitFor()) {
                case 0 -> new KubernetesPrograms(Path.of(folder.strip()));
                case UNAVAILABLE ->
                        throw new Unavailable(
                                "needs Kubernetes' programs: " + SCRIPT + " says why");
                default -> throw new IOException(SCRIPT + " failed: run it by hand to see why");
            };
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while Kubernetes was built", stopped);
        }
    }

    public String path(String program) {
        return folder.resolve(program).toString();
    }
}
