// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.driver.lan.LanAnnouncementCipher;
import io.selvedge.driver.lan.LanMulticastSocket;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.node.LanAnnouncementRecipients;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.SortedSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives the announcements through which nodes on the same LAN discover each other. The
 * node also works without announcements, so failures are simply retried at the next {@link
 * #refresh}. Not thread-safe.
 */
final class LanAnnouncer implements AutoCloseable {
  private final FailureReporter failure =
      new FailureReporter("lan", "stop the process that uses the port");

  private final NodeSettings settings;
  private final NodeIdentity identity;
  private final Consumer<Bytes> onAnnouncement;
  private SortedSet<IkeKey> audience = Collections.emptySortedSet();
  private @Nullable LanAnnouncementCipher cipher;
  private @Nullable LanMulticastSocket socket;

  LanAnnouncer(NodeSettings settings, NodeIdentity identity, Consumer<Bytes> onAnnouncement) {
    this.settings = settings;
    this.identity = identity;
    this.onAnnouncement = onAnnouncement;
  }

  /**
   * Updates from the view the set of nodes with which announcements are exchanged. The socket is
   * not opened while that set is empty.
   */
  void updateView(TrustedFabricView view) {
    if (settings.lan() == null) {
      return;
    }
    var now = LanAnnouncementRecipients.of(identity.subject(), view);
    if (!now.equals(audience)) {
      audience = now;
      cipher = cipher == null ? null : cipher.withRecipients(audience);
      if (socket != null && cipher != null) {
        socket.cipher(cipher);
      }
      refresh();
    }
  }

  /** Opens or reopens the LAN socket if necessary, and updates it for the current interfaces. */
  void refresh() {
    var lanSettings = settings.lan();
    if (lanSettings == null || (socket == null && audience.isEmpty())) {
      return;
    }
    try {
      if (socket != null && !socket.isUsable()) {
        socket.close();
        socket = null;
      }
      if (socket == null) {
        socket =
            LanMulticastSocket.open(lanSettings.port(), settings.managedDevices(), onAnnouncement);
        if (cipher == null) {
          cipher =
              LanAnnouncementCipher.of(identity.ikeKey(), new SecureRandom())
                  .withRecipients(audience);
        }
        socket.cipher(cipher);
      }
      socket.joinNewDevices();
      failure.clear();
    } catch (IOException failed) {
      failure.occurred("cannot find LAN peers on UDP port " + lanSettings.port(), failed);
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
