// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.lan;

import io.selvedge.model.Bytes;
import io.selvedge.socket.DatagramListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.MembershipKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives announcements on the host's LANs, using IPv4 multicast that routers do not
 * forward (RFC 2365, TTL 1). Delivery is best effort, so send errors are only logged. Thread-safe.
 */
public final class LanMulticastSocket implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LanMulticastSocket.class);
  private static final String GROUP = "239.255.83.86";

  private final DatagramChannel channel;
  private final InetAddress group;
  private final int port;
  private final Set<String> managedDevices;
  private final Map<String, MembershipKey> joined = new HashMap<>();
  private volatile @Nullable LanAnnouncementCipher cipher;

  private LanMulticastSocket(DatagramChannel channel, int port, Set<String> managedDevices)
      throws IOException {
    this.channel = channel;
    this.group = InetAddress.getByName(GROUP);
    this.port = port;
    this.managedDevices = Set.copyOf(managedDevices);
  }

  /**
   * Opens the multicast socket. Each call to {@link #joinNewDevices} joins the group on all
   * multicast-capable devices, including devices that appear later.
   *
   * @param managedDevices the devices created by Selvedge, which are excluded
   * @param onAnnouncement receives each decrypted announcement on the socket's own thread
   */
  public static LanMulticastSocket open(
      int port, Set<String> managedDevices, Consumer<Bytes> onAnnouncement) throws IOException {
    var channel = DatagramChannel.open(StandardProtocolFamily.INET);
    try {
      channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      channel.setOption(StandardSocketOptions.IP_MULTICAST_TTL, 1);
      channel.setOption(StandardSocketOptions.IP_MULTICAST_LOOP, false);
      channel.bind(new InetSocketAddress(InetAddress.getByName(GROUP), port));
    } catch (IOException notYet) {
      channel.close();
      throw notYet;
    }
    var socket = new LanMulticastSocket(channel, port, managedDevices);
    DatagramListener.start(
        channel,
        "lan-socket",
        DatagramListener.DATAGRAM_MAX,
        (_, datagram) -> socket.receive(datagram, onAnnouncement));
    return socket;
  }

  /**
   * Returns whether the multicast socket is still usable. It is not usable after {@link #close},
   * after a thread was interrupted while sending, or after a network device on which it joined the
   * group has disappeared or changed.
   *
   * <p>In the last case, the caller must open a new socket. The old socket cannot leave the group
   * on just that device, because the JDK identifies the device by an IP address that may now belong
   * to another device.
   */
  public synchronized boolean isUsable() throws IOException {
    var usableDevices = usableDevices();
    return channel.isOpen()
        && joined.values().stream()
            .allMatch(each -> usableDevices.contains(each.networkInterface()));
  }

  /**
   * Sets the cipher for all further announcements. Nothing is sent or received until a cipher is
   * set.
   */
  public void cipher(LanAnnouncementCipher newCipher) {
    cipher = newCipher;
  }

  /** Joins the multicast group on devices that have come up since the last call. */
  public synchronized void joinNewDevices() throws IOException {
    for (var device : usableDevices()) {
      if (!joined.containsKey(device.getName())) {
        join(device);
      }
    }
  }

  private List<NetworkInterface> usableDevices() throws IOException {
    return NetworkInterface.networkInterfaces().filter(usableDeviceFilter(managedDevices)).toList();
  }

  /**
   * Joins the multicast group on one device. A failure is only logged, so that it does not affect
   * the other devices.
   */
  private void join(NetworkInterface device) {
    try {
      joined.put(device.getName(), channel.join(group, device));
    } catch (IOException notNow) {
      LOG.atDebug()
          .addKeyValue("device", device.getName())
          .log("failed to join the LAN multicast group, will retry: {}", notNow.getMessage());
    }
  }

  /**
   * Encrypts an announcement and sends it on every joined device. Does nothing until a cipher is
   * set.
   */
  public synchronized void announce(Bytes announcement) {
    var current = cipher;
    if (current == null) {
      return;
    }
    var datagrams = current.encrypt(announcement);
    for (var membership : joined.values()) {
      var device = membership.networkInterface();
      try {
        channel.setOption(StandardSocketOptions.IP_MULTICAST_IF, device);
        for (var datagram : datagrams) {
          channel.send(ByteBuffer.wrap(datagram.toArray()), new InetSocketAddress(group, port));
        }
      } catch (IOException lost) {
        LOG.atDebug()
            .addKeyValue("device", device.getName())
            .log("failed to send a LAN announcement: {}", lost.getMessage());
      }
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private static Predicate<NetworkInterface> usableDeviceFilter(Set<String> managedDevices) {
    return device -> {
      try {
        return device.isUp()
            && !device.isLoopback()
            && device.supportsMulticast()
            && !managedDevices.contains(device.getName())
            && device.inetAddresses().anyMatch(a -> a.getAddress().length == 4);
      } catch (IOException gone) {
        return false;
      }
    };
  }

  private void receive(Bytes datagram, Consumer<Bytes> onAnnouncement) {
    var current = cipher;
    var plaintext = current == null ? null : current.decrypt(datagram);
    if (plaintext != null) {
      onAnnouncement.accept(plaintext);
    }
  }
}
