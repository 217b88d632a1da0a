// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import io.selvedge.cli.CliCdsTraining;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import java.io.IOException;

/**
 * Runs the CLI's class-loading warm-up ({@link CliCdsTraining}) with the developer tools installed.
 * The JVM's ahead-of-time (AOT) cache records the loaded classes, so commands with {@code --lab}
 * also start quickly.
 */
final class DevCdsTraining {
    private DevCdsTraining() {}

    public static void main(String[] arguments) throws IOException {
        DevTools.install();
        try {
            LabSession.authoritySocket("training");
        } catch (LabException expected) {
            // Expected, because no lab has this name. The lookup runs only to load its classes into
            // the AOT cache.
        }
        CliCdsTraining.main(arguments);
    }
}
