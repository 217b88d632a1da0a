// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.netlink;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A netlink(7) socket for netfilter or routing, in the network namespace of the thread that opened
 * it. Calls block and cannot be interrupted. Not thread-safe.
 */
public final class Netlink implements AutoCloseable {
  /** The bit mask of the netlink multicast group that receives nftables change notifications. */
  public static final int NFTABLES_GROUP = 1 << 6;

  private static final int NFT_GETTABLE = 10 << 8 | 1;
  private static final int NFT_GETCHAIN = 10 << 8 | 4;
  private static final int NFT_GETGEN = 10 << 8 | 16;

  private static final int AF_NETLINK = 16;
  private static final int NETLINK_ROUTE = 0;
  private static final int NETLINK_NETFILTER = 12;
  private static final int SOL_NETLINK = 270;
  private static final int NETLINK_CAP_ACK = 10;
  private static final int NETLINK_GET_STRICT_CHK = 12;
  private static final int CLONE_NEWNET = 0x40000000;

  /** The size of struct sockaddr_nl, in bytes. */
  private static final int ADDRESS_SIZE = 12;

  /** The size of the largest netlink datagram that the kernel sends, in bytes. */
  private static final int MAX_DATAGRAM_BYTES = 32 << 10;

  /**
   * The send buffer size in bytes. It is large because a whole nftables transaction must fit into
   * one datagram.
   */
  private static final int MAX_REQUEST_BYTES = 256 << 20;

  /** The receive buffer size of a socket that receives notifications, in bytes. */
  private static final int NOTIFICATION_BUFFER_BYTES = 1 << 20;

  private final MemorySegment memory = Arena.ofAuto().allocate(MAX_DATAGRAM_BYTES, Long.BYTES);
  private final ByteBuffer buffer = Libc.bytes(memory);
  private final int socket;
  private final int port;

  /** Signals that the kernel rejected a netlink request with an error number. */
  public static final class RejectedException extends IOException {
    private static final int ENOENT = 2;
    private static final int ENODEV = 19;

    private final int errno;

    private RejectedException(int errno) {
      super("the kernel rejected a netlink request with errno " + errno);
      this.errno = errno;
    }

    /** Returns whether the request failed because the object or device does not exist. */
    public boolean isNotFound() {
      return errno == ENOENT || errno == ENODEV;
    }
  }

  /** Signals that a network namespace does not exist or may not be entered. */
  public static final class NamespaceException extends IOException {
    private NamespaceException(Path namespace) {
      super("failed to enter the network namespace " + namespace);
    }
  }

  /**
   * Opens a netfilter netlink socket.
   *
   * @param groups the bit mask of multicast groups to subscribe to, or 0 for none
   */
  public Netlink(int groups) throws IOException {
    this(NETLINK_NETFILTER, groups);
  }

  /** Opens an rtnetlink(7) socket, which supports only {@link #execute}. */
  public static Netlink routing() throws IOException {
    var netlink = new Netlink(NETLINK_ROUTE, 0);
    // Without this option, the kernel ignores the filters in a request for addresses.
    netlink.setOption(SOL_NETLINK, NETLINK_GET_STRICT_CHK, 1);
    return netlink;
  }

  /** Opens an rtnetlink(7) socket that receives the notifications of some multicast groups. */
  public static Netlink routingEvents(int groups) throws IOException {
    return new Netlink(NETLINK_ROUTE, groups);
  }

  private Netlink(int protocol, int groups) throws IOException {
    socket = Libc.call("socket", AF_NETLINK, Libc.SOCK_RAW | Libc.CLOEXEC, protocol);
    buffer.putShort(0, (short) AF_NETLINK).putInt(8, groups).putInt(ADDRESS_SIZE, ADDRESS_SIZE);
    if (socket < 0
        || Libc.call("bind", socket, memory.address(), ADDRESS_SIZE) < 0
        || Libc.call("getsockname", socket, memory.address(), memory.address() + ADDRESS_SIZE)
            < 0) {
      close();
      throw new IOException(
          "failed to open a netlink socket; check that the process has CAP_NET_ADMIN");
    }
    port = buffer.getInt(4);
    setOption(Libc.SOL_SOCKET, Libc.SO_SNDBUFFORCE, MAX_REQUEST_BYTES);
    setOption(SOL_NETLINK, NETLINK_CAP_ACK, 1);
    if (groups != 0) {
      setOption(Libc.SOL_SOCKET, Libc.SO_RCVBUFFORCE, NOTIFICATION_BUFFER_BYTES);
    }
  }

  /**
   * Returns this socket's netlink port ID, which the kernel reports as the sender in notifications
   * about changes made through this socket.
   */
  public int port() {
    return port;
  }

  /** Returns the file descriptor, for a {@link FileDescriptorPoller}. */
  public int descriptor() {
    return socket;
  }

  /** Returns whether {@link #next} would return immediately. Any thread may call this method. */
  public boolean hasNext() {
    return FileDescriptorPoller.isReadable(socket);
  }

  /**
   * Blocks until the next notification datagram arrives. The returned buffer is valid until the
   * next call. Returns null if notifications were lost because the receive buffer overflowed.
   */
  public @Nullable ByteBuffer next() {
    return receive(0);
  }

  /**
   * Sends a request and passes each reply message to a consumer. Never waits, because the kernel
   * processes the request synchronously within the system calls.
   *
   * @param request a request in which exactly one message asks for a dump or an acknowledgement
   */
  public void execute(NetlinkRequest request, Consumer<NetlinkMessage> replies) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var bytes = arena.allocate(request.size());
      Libc.bytes(bytes).put(request.array(), 0, request.size());
      if (Libc.call("send", socket, bytes.address(), request.size(), 0) < 0) {
        throw new IOException(
            "failed to send a netlink request of %d bytes to the kernel".formatted(request.size()));
      }
    }
    int errno = 0;
    boolean ended = false;
    boolean interrupted = false;
    // Stop only at the second failed read. After a receive buffer overflow, the first read
    // fails even though messages are still queued.
    for (int emptyReads = 0; emptyReads < 2; ) {
      var datagram = receive(Libc.MSG_DONTWAIT);
      emptyReads += datagram == null ? 1 : 0;
      for (var message :
          datagram == null ? List.<NetlinkMessage>of() : NetlinkMessage.all(datagram)) {
        interrupted |= message.isDumpInterrupted();
        if (message.isEnd()) {
          ended = true;
          errno = errno == 0 ? message.errno() : errno;
        } else {
          replies.accept(message);
        }
      }
    }
    if (errno != 0) {
      throw new RejectedException(errno);
    }
    if (!ended || interrupted) {
      throw new IOException(
          "the kernel's netlink reply is incomplete because another"
              + " program is changing the same tables");
    }
  }

  /**
   * Returns the nftables generation number, which increases by one with every transaction by any
   * program in this network namespace.
   */
  public int generation() throws IOException {
    var found = new int[1];
    execute(
        new NetlinkRequest().message(NFT_GETGEN, NetlinkRequest.ACK, 0, 0),
        reply -> found[0] = reply.get(1).number());
    return found[0];
  }

  /**
   * Returns whether an nftables table exists.
   *
   * @param family an NFPROTO_ constant
   */
  public boolean hasTable(int family, String table) throws IOException {
    return exists(
        new NetlinkRequest().message(NFT_GETTABLE, NetlinkRequest.ACK, family, 0).text(1, table));
  }

  /**
   * Returns whether an nftables chain exists.
   *
   * @param family an NFPROTO_ constant
   */
  public boolean hasChain(int family, String table, String chain) throws IOException {
    return exists(
        new NetlinkRequest()
            .message(NFT_GETCHAIN, NetlinkRequest.ACK, family, 0)
            .text(1, table)
            .text(3, chain));
  }

  private boolean exists(NetlinkRequest request) throws IOException {
    try {
      execute(request, _ -> {});
      return true;
    } catch (RejectedException rejected) {
      if (rejected.isNotFound()) {
        return false;
      }
      throw rejected;
    }
  }

  /**
   * Moves the calling platform thread into a network namespace, so that the sockets that the thread
   * opens belong to that namespace. Requires CAP_SYS_ADMIN.
   */
  public static void enterNamespace(Path namespace) throws IOException {
    try (var arena = Arena.ofConfined()) {
      long name = arena.allocateFrom(namespace.toString()).address();
      int file = Libc.call("open", name, Libc.CLOEXEC);
      boolean entered = file >= 0 && Libc.call("setns", file, CLONE_NEWNET) == 0;
      Libc.close(file);
      if (!entered) {
        throw new NamespaceException(namespace);
      }
    }
  }

  @Override
  public void close() {
    Libc.close(socket);
  }

  private @Nullable ByteBuffer receive(int flags) {
    int length = Libc.call("recv", socket, memory.address(), MAX_DATAGRAM_BYTES, flags);
    return length < 0 ? null : buffer.slice(0, length);
  }

  /**
   * Sets a socket option. Errors are ignored here, because any operation that depends on the option
   * fails later.
   */
  private void setOption(int level, int name, int value) {
    var _ = Libc.setOption(socket, level, name, value);
  }
}
