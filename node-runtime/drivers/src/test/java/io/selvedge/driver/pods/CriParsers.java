// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import java.io.IOException;

/** What reads the answers of a container runtime, for the fuzzer. */
public final class CriParsers {
    private CriParsers() {}

    public static void read(byte[] answer) throws IOException {
        for (var each : ProtoFields.of(answer).messages(1)) {
            each.texts(2);
        }
    }
}
