// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.io.ByteArrayInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;

/**
 * Checks that database connections require TLS 1.3. The fake server implements the PostgreSQL
 * protocol up to the TLS handshake and then disconnects.
 */
class Tls13SocketFactoryTest {
  private static final int REQUEST_LENGTH = 8;

  private final SSLContext tls = tls();

  @Test
  void rejectsTlsVersionsBelow13() throws Exception {
    assertThat(negotiatedVersion("TLSv1.3")).isEqualTo("TLSv1.3");
    assertThatThrownBy(() -> negotiatedVersion("TLSv1.2"))
        .isInstanceOf(ExecutionException.class)
        .hasMessageContaining("TLSv1.3");
  }

  private String negotiatedVersion(String version) throws Exception {
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var handshake = new FutureTask<>(() -> acceptHandshake(server, version));
      Thread.ofVirtual().start(handshake);
      var url =
          "postgresql://127.0.0.1:%d/d?user=u&sslmode=require".formatted(server.getLocalPort());
      var dataSource = JournalDataSource.of(JournalSettings.parse(url, "", Path.of("none")));
      assertThatThrownBy(dataSource::connect).isInstanceOf(JournalException.class);
      return handshake.get();
    }
  }

  private String acceptHandshake(ServerSocket server, String version) throws Exception {
    try (var client = server.accept()) {
      client.getInputStream().readNBytes(REQUEST_LENGTH);
      client.getOutputStream().write('S');
      var secured = (SSLSocket) tls.getSocketFactory().createSocket(client, null, true);
      secured.setEnabledProtocols(new String[] {version});
      secured.startHandshake();
      return secured.getSession().getProtocol();
    }
  }

  private static SSLContext tls() {
    try {
      var random = new SecureRandom();
      var keys = IkeKeys.generate(random);
      var ca = CertificateAuthority.create("test", Instant.now(), random);
      var holder =
          new CertificateAuthority.CertificateSubject("test", "db", IpAddress.parse("127.0.0.1"));
      var certificate = ca.issue(holder, keys.ikeKey(), Instant.now(), random);
      var identity = new TlsIdentity(keys.privateKey(), certificate, ca.certificate());
      var store = KeyStore.getInstance("PKCS12");
      store.load(new ByteArrayInputStream(identity.keyStore("test")), "test".toCharArray());
      var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      managers.init(store, "test".toCharArray());
      var context = SSLContext.getInstance("TLS");
      context.init(managers.getKeyManagers(), null, null);
      return context;
    } catch (Exception impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
