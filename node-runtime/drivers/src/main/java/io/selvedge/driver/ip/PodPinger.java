// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.PortTester;
import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.IcmpPinger;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.PortUnreachableException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Pings an address from the probe pod, so that the packets take the same path as pod traffic. */
public record PodPinger(CommandRunner host, ProbePodNamespace probe) implements PortTester {
  private static final int PERIOD_MILLIS = 200;
  private static final int TIMEOUT_MILLIS = 1_000;

  /**
   * Sends five ICMP echo requests per second and waits for the replies.
   *
   * @param source the fabric address to send from on a node without pods, or null to send from the
   *     probe pod
   * @param timeoutMillis the time to wait for each reply, if it is longer than a second
   * @return the round-trip time of each request in milliseconds, which is negative if there was no
   *     reply in time
   */
  public List<Double> send(@Nullable IpAddress source, IpAddress to, int count, int timeoutMillis)
      throws IOException {
    var format = IcmpEchoRequestFormat.of(source, IcmpEchoRequestFormat.USUAL_PAYLOAD_BYTES);
    return new SocketPinger(source == null ? probe.inside() : host)
            .send(
                new IcmpPinger.PingSeries(
                    format,
                    List.of(to),
                    count,
                    PERIOD_MILLIS,
                    Math.max(TIMEOUT_MILLIS, timeoutMillis)))
            .stream()
            .sorted(Comparator.comparingLong(IcmpPinger.EchoResult::round))
            .map(echo -> Math.round(echo.millis() * 1_000) / 1_000.0)
            .toList();
  }

  @Override
  public Result test(
      @Nullable IpAddress source, IpAddress to, boolean tcp, int port, int timeoutMillis)
      throws IOException {
    var local = new InetSocketAddress(source == null ? null : source.toInetAddress(), 0);
    var remote = new InetSocketAddress(to.toInetAddress(), port);
    return (source == null ? probe.inside() : host)
        .call(() -> {
          try (var stream = new Socket();
              var datagrams = new DatagramSocket(local)) {
            if (tcp) {
              stream.bind(local);
              stream.connect(remote, timeoutMillis);
            } else {
              var packet = new DatagramPacket(new byte[] {'\n'}, 1);
              datagrams.connect(remote);
              datagrams.setSoTimeout(timeoutMillis);
              datagrams.send(packet);
              datagrams.receive(packet);
            }
            return Result.ANSWERED;
          } catch (ConnectException | PortUnreachableException refused) {
            return Result.REFUSED;
          } catch (SocketTimeoutException | NoRouteToHostException lost) {
            return Result.NO_REPLY;
          }
        });
  }
}
