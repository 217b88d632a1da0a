// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.driver.ipsec.Charon;
import io.selvedge.driver.ipsec.CharonIpsec;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.Esp;
import io.selvedge.driver.ipsec.OwnIkeKey;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The IKE daemons of a node. A connector has one. Any other node has two, each with a tunnel device
 * of its own, so that the path to a peer is a route: the relay's, and the direct tunnels'.
 */
record IkeDaemons(Charon relay, @Nullable Charon direct, OwnIkeKey key) {
    /**
     * @param replaced told why a daemon is, each time; on any thread
     */
    static IkeDaemons of(NodeSettings settings, Identity identity, Consumer<String> replaced)
            throws IOException {
        var esp = Esp.named(settings.backend());
        var key = OwnIkeKey.read(identity.ikeKeyFile(), identity.grant().ikeKey());
        if (identity.grant().isConnector()) {
            var only = CharonSettings.connector(settings.dataDir(), settings.charon());
            return new IkeDaemons(new Charon(only, esp, null, replaced), null, key);
        }
        var first = CharonSettings.relay(settings.dataDir(), settings.charon());
        var relay = new Charon(first, esp, null, replaced);
        var direct = CharonSettings.direct(settings.dataDir(), settings.charon());
        return new IkeDaemons(relay, new Charon(direct, esp, relay, replaced), key);
    }

    /** A new client of the daemon for the tunnels to connectors; each actor has its own. */
    IpsecBackend relayBackend() {
        return new CharonIpsec(relay, List.of(key));
    }

    /** Likewise for the tunnels to peers; null on a connector, which has none. */
    @Nullable IpsecBackend directBackend() {
        return direct == null ? null : new CharonIpsec(direct, List.of(key));
    }
}
