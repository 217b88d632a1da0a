// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.io.IOException;
import java.net.Socket;
import java.util.Properties;
import javax.net.ssl.SSLSocket;
import org.postgresql.ssl.LibPQFactory;
import org.postgresql.util.PSQLException;

/** The PostgreSQL driver's standard TLS socket factory, restricted to TLS 1.3. */
public final class Tls13SocketFactory extends LibPQFactory {
  /** Creates the socket factory. The PostgreSQL driver calls this constructor by reflection. */
  public Tls13SocketFactory(Properties options) throws PSQLException {
    super(options);
  }

  @Override
  public Socket createSocket(Socket socket, String host, int port, boolean autoClose)
      throws IOException {
    var secured = super.createSocket(socket, host, port, autoClose);
    if (secured instanceof SSLSocket tls) {
      tls.setEnabledProtocols(new String[] {"TLSv1.3"});
    }
    return secured;
  }
}
