// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * A default route of the host: one way out, of one family.
 *
 * @param address the host's own on that device
 * @param router null on a link from point to point
 */
public record Uplink(String device, IpAddress address, @Nullable IpAddress router) {
    /** As ip-route(8) has them. */
    public String words() {
        return (router == null ? "" : "via " + router + " ") + "dev " + device + " src " + address;
    }
}
