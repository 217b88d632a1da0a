// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

/**
 * The process of a node ends here, between two steps. An error, for nobody may go on after it but
 * the world.
 */
public final class Crashed extends Error {
    private static final long serialVersionUID = 1;

    Crashed() {
        super("crashed", null, false, false);
    }
}
