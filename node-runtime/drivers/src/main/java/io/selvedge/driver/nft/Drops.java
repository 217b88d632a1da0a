// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.netlink.Netlink;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the filter dropped so far. */
@FunctionalInterface
public interface Drops {
    /** By the name of its counter, which says why. */
    Map<String, NftCounter> read() throws IOException;

    /**
     * All packets, in the network namespace of this process, without starting another; null when
     * the kernel does not tell.
     */
    static @Nullable Long total() {
        try (var netlink = new Netlink(0)) {
            return netlink.packets(/* family= */ 1, "selvedge");
        } catch (IOException untold) {
            return null;
        }
    }

    /** Because its ends may not talk to each other, by who they were; the first so many pairs. */
    default Map<DeniedPair, NftCounter> strangers() throws IOException {
        return Map.of();
    }
}
