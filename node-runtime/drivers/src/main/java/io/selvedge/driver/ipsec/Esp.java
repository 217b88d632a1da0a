// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.util.Locale;

/** Where packets are encrypted (N12). Both are the same on the wire: ESP in UDP, by RFC 3948. */
public enum Esp {
    /** By XFRM, behind an interface of its own. */
    KERNEL,
    /** By the IKE daemon's libipsec, behind a TUN device. */
    USERSPACE,
    /**
     * In the kernel if that can; but a node that has encrypted in userspace goes on so, for it may
     * be rolled back to a release that knows nothing else.
     */
    AUTO;

    /**
     * By its name in the settings.
     *
     * @throws IllegalArgumentException for what is none of their names, saying what to write
     */
    public static Esp named(String backend) {
        for (var each : values()) {
            if (each.toString().equals(backend)) {
                return each;
            }
        }
        throw new IllegalArgumentException(
                "ipsec.backend = %s is unknown; write auto, kernel or userspace"
                        .formatted(backend));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
