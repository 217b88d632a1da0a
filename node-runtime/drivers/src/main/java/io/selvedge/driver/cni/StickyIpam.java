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
 * The plugin by which pods keep their addresses over a reboot: a script around host-local, in the
 * same folder.
 *
 * @param folder where the runtime looks for plugins; null for none that is known
 * @param ipamDir where host-local remembers the addresses it gave away
 */
record StickyIpam(@Nullable Path folder, Path ipamDir) {
    static final String PLAIN = "host-local";

    private static final String NAME = "selvedge-ipam";
    private static final int LENGTH_MAX = 64 * 1024;

    /** The plugin that the conflist is to name. */
    String type() {
        return folder != null && Files.isExecutable(folder.resolve(PLAIN)) ? NAME : PLAIN;
    }

    /** Whether that is there as it should be. */
    boolean stands() throws IOException {
        return folder == null
                || type().equals(PLAIN)
                || (Files.isExecutable(folder.resolve(NAME))
                        && BoundedFile.beginning(folder.resolve(NAME), LENGTH_MAX)
                                .equals(script()));
    }

    void install() throws IOException {
        if (folder != null && !stands()) {
            // Runnable before it has its name: a pod may be made at any moment.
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
