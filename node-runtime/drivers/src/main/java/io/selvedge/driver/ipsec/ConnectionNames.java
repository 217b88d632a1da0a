// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.util.regex.Pattern;

/** Tells Selvedge's own names in the daemon, which end in a hash, from anybody else's. */
final class ConnectionNames {
    private static final Pattern CONNECTION = Pattern.compile(".+-[0-9a-f]{24}");

    private ConnectionNames() {}

    static boolean isConnection(String name) {
        return CONNECTION.matcher(name).matches();
    }
}
