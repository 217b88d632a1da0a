// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.plan.HostConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Installs the IPAM plugin that gives pods the same addresses after a reboot. The plugin is a shell script that wraps the host-local plugin in the same directory.
 * @param folder the CNI plugin directory, or null if it is unknown
 * @param ipamDir the directory in which host-local stores its leases
 */
record StickyIpam(@Nullable Path folder, Path ipamDir) {
    static final String PLAIN = "host-local";

    private static final String NAME = "selvedge-ipam";
    private static final int LENGTH_MAX = 64 * 1024;

    /**
     * Returns the IPAM plugin type for the conflist: the wrapper script if host-local is in the plugin directory, and plain host-local otherwise.
     */
    String type() {
        return folder != null && Files.isExecutable(folder.resolve(PLAIN)) ? NAME : PLAIN;
    }

    /**
     * Returns whether the wrapper script is installed with the expected content, or is not needed.
     */
    boolean stands() throws IOException {
        return folder == null
                || type().equals(PLAIN)
                || (Files.isExecutable(folder.resolve(NAME))
                        && BoundedFile.beginning(folder.resolve(NAME), LENGTH_MAX)
                                .equals(script()));
    }

    void install() throws IOException {
        if (folder != null && !stands()) {
            // Make the script executable before renaming it into place, because a pod can be
            // created at any time.
            var made = folder.resolve("." + NAME);
            AtomicFile.write(made, script());
            Files.setPosixFilePermissions(made, PosixFilePermissions.fromString("rwxr-xr-x"));
            Files.move(made, folder.resolve(NAME), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    void remove() throws IOException {
        if (folder != null) {
            Files.deleteIfExists(folder.resolve(NAME));
        }
    }

    private String script() throws IOException {
        try (var in = Objects.requireNonNull(StickyIpam.class.getResourceAsStream(NAME))) {
            var memory =
                    ipamDir.resolve(HostConfig.NETWORK + ".former").toAbsolutePath().toString();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .replace("MEMORY", memory.replace("'", "'\\''"));
        }
    }
}
