// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import io.selvedge.driver.CommandRunner;

/**
 * Sends echo requests through raw sockets, which requires CAP_NET_RAW. Each series opens its own
 * socket when its first request is due. All instances share one thread.
 *
 * @param namespace identifies the network namespace from which the requests are sent
 */
public record SocketPinger(CommandRunner namespace) implements IcmpPinger {
  @Override
  public Runnable start(PingSeries series, int delayMillis, EchoListener listener) {
    return IcmpEchoEventLoop.shared()
        .start(new IcmpEchoSession(namespace, series, delayMillis, listener));
  }

  @Override
  public void execute(Runnable task) {
    IcmpEchoEventLoop.shared().execute(task);
  }
}
