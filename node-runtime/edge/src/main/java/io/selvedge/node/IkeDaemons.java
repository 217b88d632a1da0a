// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.driver.ip.KernelMonitor;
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
     * @param healed told why a daemon is replaced, or what was put back; on any thread
     */
    static IkeDaemons of(NodeSettings settings, Identity identity, Consumer<String> healed)
            throws IOException {
        var esp = Esp.named(settings.backend());
        var key = OwnIkeKey.read(identity.ikeKeyFile(), identity.grant().ikeKey());
        if (identity.grant().isConnector()) {
            var only = CharonSettings.connector(settings.dataDir(), settings.charon());
            return new IkeDaemons(new Charon(only, esp, null, healed), null, key);
        }
        var first = CharonSettings.relay(settings.dataDir(), settings.charon());
        var relay = new Charon(first, esp, null, healed);
        var direct = CharonSettings.direct(settings.dataDir(), settings.charon());
        return new IkeDaemons(relay, new Charon(direct, esp, relay, healed), key);
    }

    void watch(KernelMonitor kernel) {
        for (var daemon : direct == null ? List.of(relay) : List.of(relay, direct)) {
            kernel.onLoss(daemon.routing().table(), daemon.routing()::doubt);
        }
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
