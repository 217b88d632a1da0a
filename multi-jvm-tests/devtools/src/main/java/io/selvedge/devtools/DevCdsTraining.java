// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import io.selvedge.cli.CliCdsTraining;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import java.io.IOException;

/**
 * Runs {@link CliCdsTraining} with the developer tools installed, so that the AOT cache of a source
 * checkout also contains the classes that {@code --lab} needs.
 */
final class DevCdsTraining {
    private DevCdsTraining() {}

    public static void main(String[] arguments) throws IOException {
        DevTools.install();
        try {
            LabSession.authoritySocket("training");
        } catch (LabException expected) {
            // The lab does not exist. The call only loads the classes of the lookup.
        }
        CliCdsTraining.main(arguments);
    }
}
