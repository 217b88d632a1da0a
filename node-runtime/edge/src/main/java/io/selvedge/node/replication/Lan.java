// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.driver.lan.LanCipher;
import io.selvedge.driver.lan.LanSocket;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.node.LanAudience;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.SortedSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives a node's announcements on its LANs. The node also works without announcements, so failures are simply retried at the next {@link #look}. Not thread-safe.
 */
final class Lan implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Lan.class);

    private final NodeSettings settings;
    private final Identity identity;
    private final Consumer<Bytes> overheard;
    private SortedSet<IkeKey> audience = Collections.emptySortedSet();
    private @Nullable LanCipher seal;
    private @Nullable LanSocket socket;
    private boolean warned;

    Lan(NodeSettings settings, Identity identity, Consumer<Bytes> overheard) {
        this.settings = settings;
        this.identity = identity;
        this.overheard = overheard;
    }

    /**
     * Updates from the view the set of nodes with which announcements are exchanged. The socket is not opened while that set is empty.
     */
    void believe(View view) {
        if (settings.lan() == null) {
            return;
        }
        var now = LanAudience.of(identity.subject(), view);
        if (!now.equals(audience)) {
            audience = now;
            seal = seal == null ? null : seal.readBy(audience);
            if (socket != null && seal != null) {
                socket.seal(seal);
            }
            look();
        }
    }

    /**
     * Opens or reopens the LAN socket if necessary, and updates it for the current interfaces.
     */
    void look() {
        var wanted = settings.lan();
        if (wanted == null || (socket == null && audience.isEmpty())) {
            return;
        }
        try {
            if (socket != null && !socket.isCurrent()) {
                socket.close();
                socket = null;
            }
            if (socket == null) {
                socket = LanSocket.open(wanted.port(), settings.ownDevices(), overheard);
                if (seal == null) {
                    seal = LanCipher.of(identity.ikeKey(), new SecureRandom()).readBy(audience);
                }
                socket.seal(seal);
            }
            socket.look();
            warned = false;
        } catch (IOException failed) {
            if (!warned) {
                LOG.atWarn()
                        .addKeyValue("port", wanted.port())
                        .log("failed to set up LAN announcements, will retry: {}", failed.getMessage());
            }
            warned = true;
        }
    }

    void announce(Bytes announcement) {
        if (socket != null) {
            socket.announce(announcement);
        }
    }

    @Override
    public void close() throws IOException {
        if (socket != null) {
            socket.close();
        }
    }
}
