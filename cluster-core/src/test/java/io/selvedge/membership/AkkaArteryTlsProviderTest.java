// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the TLS handshake that an Akka cluster node offers to clients. */
class AkkaArteryTlsProviderTest {
  @TempDir private Path directory;

  @Test
  void acceptsOnlyTls13() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var settings = nodes.cloud(CLOUD1);
      var system = TestNodes.system(settings);
      try (var old = dial(settings, "TLSv1.2");
          var newest = dial(settings, "TLSv1.3")) {
        assertThatThrownBy(old::startHandshake).hasMessageContaining("protocol_version");
        newest.startHandshake();
        assertThat(newest.getSession().getProtocol()).isEqualTo("TLSv1.3");
      } finally {
        system.terminate();
      }
    }
  }

  @Test
  void distinguishesCaMismatchFromUnreachableNode() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var settings = nodes.cloud(CLOUD1);
      var own = new CaMismatchDetector(nodes.stores(nodes.authority, EDGE1));
      var other = new CaMismatchDetector(nodes.stores(TestNodes.newAuthority(), EDGE1));
      var endpoint = new InetSocketAddress(CLOUD1.toInetAddress(), settings.port());
      assertThat(other.hasMismatch(endpoint)).as("nothing is listening yet").isFalse();
      var system = TestNodes.system(settings);
      try {
        await().until(() -> other.hasMismatch(endpoint));
        assertThat(own.hasMismatch(endpoint)).isFalse();
      } finally {
        system.terminate();
      }
    }
  }

  @Test
  void reloadsCertificateWithoutRestart() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var settings = nodes.cloud(CLOUD1);
      var system = TestNodes.system(settings);
      var random = new SecureRandom();
      var keys = IkeKeys.generate(random);
      var longAgo = new CertificateAuthority.Validity(Instant.EPOCH, Instant.EPOCH.plusSeconds(60));
      var expired =
          nodes.authority.issue(
              new CertificateAuthority.CertificateSubject("test", "node", CLOUD1),
              keys.ikeKey(),
              longAgo,
              random);
      try (var before = dial(settings, "TLSv1.3")) {
        assertThat(before.getSession().getPeerCertificates()).doesNotContain(expired);
        var identity = new TlsIdentity(keys.privateKey(), expired, nodes.authority.certificate());
        Files.write(settings.stores().keyStore(), identity.keyStore(settings.stores().password()));
        try (var after = dial(settings, "TLSv1.3")) {
          assertThat(after.getSession().getPeerCertificates()).contains(expired);
        }
      } finally {
        system.terminate();
      }
    }
  }

  private static SSLSocket dial(AkkaClusterSettings settings, String version) throws Exception {
    var socket =
        (SSLSocket)
            TlsContexts.of(settings.stores())
                .getSocketFactory()
                .createSocket(CLOUD1.toInetAddress(), settings.port());
    socket.setEnabledProtocols(new String[] {version});
    return socket;
  }
}
