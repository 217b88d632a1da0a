// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Installs the IPAM plugin that gives pods the same addresses after a reboot. The plugin is a shell
 * script that wraps the host-local plugin in the same directory.
 *
 * @param binDir the CNI plugin directory, or null if it is unknown
 * @param ipamDir the directory in which host-local stores its leases
 */
record StickyIpam(@Nullable Path binDir, Path ipamDir) {
    static final String HOST_LOCAL = "host-local";

    private static final String SCRIPT_NAME = "selvedge-ipam";
    private static final int MAX_SCRIPT_BYTES = 64 * 1024;

    /**
     * Returns the IPAM plugin type for the conflist: the wrapper script if host-local is in the
     * plugin directory, and plain host-local otherwise.
     */
    String type() {
        return binDir != null && Files.isExecutable(binDir.resolve(HOST_LOCAL))
                ? SCRIPT_NAME
                : HOST_LOCAL;
    }

    /**
     * Returns whether the wrapper script is installed with the expected content, or is not needed.
     */
    boolean isInstalled() throws IOException {
        return binDir == null
                || type().equals(HOST_LOCAL)
                || (Files.isExecutable(binDir.resolve(SCRIPT_NAME))
                        && BoundedFileReader.head(binDir.resolve(SCRIPT_NAME), MAX_SCRIPT_BYTES)
                                .equals(script()));
    }

    void install() throws IOException {
        if (binDir != null && !isInstalled()) {
            // Make the script executable before renaming it into place, because a pod can be
            // created at any time.
            var tempFile = binDir.resolve("." + SCRIPT_NAME);
            AtomicFile.write(tempFile, script());
            Files.setPosixFilePermissions(tempFile, PosixFilePermissions.fromString("rwxr-xr-x"));
            Files.move(tempFile, binDir.resolve(SCRIPT_NAME), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    void remove() throws IOException {
        if (binDir != null) {
            Files.deleteIfExists(binDir.resolve(SCRIPT_NAME));
        }
    }

    private String script() throws IOException {
        try (var in = Objects.requireNonNull(StickyIpam.class.getResourceAsStream(SCRIPT_NAME))) {
            var historyDir =
                    ipamDir.resolve(HostNetworkSettings.NETWORK + ".former")
                            .toAbsolutePath()
                            .toString();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .replace("MEMORY", historyDir.replace("'", "'\\''"));
        }
    }
}
