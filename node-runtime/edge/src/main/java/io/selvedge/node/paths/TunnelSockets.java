// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.file.IoSupplier;
import io.selvedge.node.settings.ConnectorSettings;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Opens the connections of forwarded tunnels. TLS only lets a tunnel pass firewalls, and is not
 * authenticated: IKE authenticates both ends, and ESP encrypts all packets (RFC 9329, appendix A).
 *
 * @param certificate supplies the certificate that a connector presents
 */
public record TunnelSockets(ConnectorSettings settings, IoSupplier<SSLContext> certificate) {
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final int MAX_HEADER_BYTES = 8_192;
  private static final int TLS_HANDSHAKE = 22;
  private static final int TLS_HEADER_BYTES = 5;

  /**
   * Connects to an endpoint.
   *
   * @param serverName the name to announce in TLS, for firewalls that allow by name; may be empty
   */
  DatagramConnection connect(ConnectorEndpoint to, String serverName) throws IOException {
    var via = to.transport() == Transport.PROXY ? settings.proxy() : null;
    var address =
        via == null
            ? new InetSocketAddress(to.host(), to.port())
            : new InetSocketAddress(via.getHostString(), via.getPort());
    if (!to.transport().isStream()) {
      return UdpConnection.open(address);
    }
    var socket = new Socket(Proxy.NO_PROXY);
    try {
      socket.connect(address, TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      if (via != null) {
        requestTunnel(socket, to);
      }
      return IkeTcpStream.connected(
          socket, to.transport() == Transport.TCP ? socket : secure(socket, to, serverName));
    } catch (IOException failed) {
      socket.close();
      throw failed;
    }
  }

  /**
   * Sends {@code CONNECT} (RFC 9110, 9.3.6). The JDK's own client disables basic authentication.
   */
  private void requestTunnel(Socket socket, ConnectorEndpoint to) throws IOException {
    var target = (to.host().contains(":") ? "[" + to.host() + "]" : to.host()) + ":" + to.port();
    var request = "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n";
    var authorization = settings.authorization();
    if (authorization != null) {
      request += "Proxy-Authorization: " + authorization + "\r\n";
    }
    socket.getOutputStream().write((request + "\r\n").getBytes(StandardCharsets.US_ASCII));
    var header = new StringBuilder();
    while (header.indexOf("\r\n\r\n", header.length() - 4) < 0) {
      int next = socket.getInputStream().read();
      if (next < 0 || header.length() == MAX_HEADER_BYTES) {
        throw new IOException("the proxy sent no valid response");
      }
      header.append((char) next);
    }
    // The rest of the response is omitted, because a proxy may repeat the credentials in it.
    var status = header.toString().replaceFirst("(?s)HTTP/1\\.. ([0-9]{3}).*|.*", "$1");
    if (!status.startsWith("2")) {
      throw new IOException(
          "the proxy responded with status "
              + status
              + (status.equals("407") ? "; write USER:PASSWORD to " + settings.credentials() : ""));
    }
  }

  private static Socket secure(Socket socket, ConnectorEndpoint to, String serverName)
      throws IOException {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new AnyServer()}, null);
      var tls =
          (SSLSocket) context.getSocketFactory().createSocket(socket, to.host(), to.port(), true);
      if (!serverName.isEmpty()) {
        var parameters = tls.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(serverName.replaceFirst("\\.$", ""))));
        tls.setSSLParameters(parameters);
      }
      return tls;
    } catch (GeneralSecurityException | IllegalArgumentException failed) {
      throw new IOException("cannot start TLS: " + failed.getMessage(), failed);
    }
  }

  /** Reads the first record of an incoming TLS connection, or the first bytes of another one. */
  static byte[] readStart(Socket socket) throws IOException {
    socket.setSoTimeout(TIMEOUT_MILLIS);
    var header = new byte[TLS_HEADER_BYTES];
    var in = new DataInputStream(socket.getInputStream());
    in.readFully(header);
    int length = header[0] == TLS_HANDSHAKE ? ByteBuffer.wrap(header).getChar(3) : 0;
    var start = Arrays.copyOf(header, header.length + length);
    in.readFully(start, header.length, length);
    return start;
  }

  /** Continues an incoming connection after {@link #readStart}. */
  IkeTcpStream accept(Socket socket, byte[] start) throws IOException {
    if (start[0] == TLS_HANDSHAKE) {
      var factory = certificate.get().getSocketFactory();
      return IkeTcpStream.accepted(
          socket, factory.createSocket(socket, new ByteArrayInputStream(start), true), new byte[0]);
    }
    return IkeTcpStream.accepted(socket, socket, start);
  }

  private static final class AnyServer implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
