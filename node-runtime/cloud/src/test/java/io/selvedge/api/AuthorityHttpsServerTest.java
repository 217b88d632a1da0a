// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ActorSystem;
import akka.actor.BootstrapSetup;
import akka.actor.setup.ActorSystemSetup;
import akka.http.javadsl.server.Directives;
import akka.testkit.javadsl.TestKit;
import com.typesafe.config.ConfigFactory;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests mutual TLS authentication and authorization of the authority's HTTPS API. */
class AuthorityHttpsServerTest {
  private static final IpAddress SERVER = IpAddress.parse("127.0.77.1");
  private static final IpAddress CLIENT = IpAddress.parse("127.0.77.2");
  private static final Instant TODAY = Instant.parse("2026-11-22T12:00:00Z");

  @TempDir private Path directory;
  private final SecureRandom random = new SecureRandom();
  private final CertificateAuthority ca = CertificateAuthority.create("test", TODAY, random);
  private final Set<IpAddress> revoked = ConcurrentHashMap.newKeySet();
  private ActorSystem system;

  @BeforeEach
  void start() {
    system =
        ActorSystem.create(
            "api",
            ActorSystemSetup.create(
                new TlsPeerAuthorizer((address, _) -> !revoked.contains(address)),
                BootstrapSetup.create(
                    ConfigFactory.parseString("akka.loglevel = WARNING")
                        .withFallback(
                            ConfigFactory.parseResources(AuthorityHttpsServer.class, "api.conf"))
                        .withFallback(ConfigFactory.load()))));
  }

  @AfterEach
  void stop() {
    TestKit.shutdownActorSystem(system);
  }

  @Test
  void servesCloudNodes() throws Exception {
    var uri = serve(tls(ca, "cloud1", SERVER));
    var answer = get(uri, tls(ca, "cloud2", CLIENT));
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue("content-type")).contains("application/json");
    assertThat(answer.body()).contains("\"low\":\"edge1\"");
  }

  @Test
  void restrictsManagementRoutesToCloudNodes() throws Exception {
    var uri = serve(tls(ca, "cloud1", SERVER)).resolve("/management/alive");
    assertThat(get(uri, tls(ca, "cloud2", CLIENT)).body()).isEqualTo("managed");
    assertThat(get(uri, tls(ca, "edge1", CLIENT)).statusCode()).isEqualTo(403);
  }

  @Test
  void closesConnectionOfRevokedNodeAndRejectsItsResumedSession() throws Exception {
    var uri = serve(tls(ca, "cloud1", SERVER));
    var client = tls(ca, "cloud2", CLIENT);
    var request =
        "GET /management/alive HTTP/1.1\r\nHost: %s\r\n\r\n".formatted(SERVER).getBytes(US_ASCII);
    try (var socket = client.getSocketFactory().createSocket(uri.getHost(), uri.getPort())) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(request);
      var answer = new StringBuilder();
      while (!answer.toString().endsWith("managed")) {
        answer.append((char) socket.getInputStream().readNBytes(1)[0]);
      }
      revoked.add(CLIENT);
      socket.getOutputStream().write(request);
      // The server closes or resets the connection, without a response or a timeout.
      assertThatThrownBy(new DataInputStream(socket.getInputStream())::readByte)
          .isInstanceOfAny(EOFException.class, SocketException.class);
    }
    assertThatThrownBy(() -> get(uri, client)).isInstanceOf(IOException.class);
    assertThat(get(uri, tls(ca, "cloud3", SERVER)).statusCode()).isEqualTo(200);
  }

  @Test
  void rejectsEdgeNodes() throws Exception {
    var answer = get(serve(tls(ca, "cloud1", SERVER)), tls(ca, "edge1", CLIENT));
    assertThat(answer.statusCode()).isEqualTo(403);
  }

  @Test
  void rejectsClientWithoutFabricCertificate() throws Exception {
    var uri = serve(tls(ca, "cloud1", SERVER));
    var foreignCa = CertificateAuthority.create("foreign", TODAY, random);
    var foreignClient = new FixedKeyManager(identity(foreignCa, "cloud2", CLIENT));
    assertThatThrownBy(() -> get(uri, trusting(ca, foreignClient))).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> get(uri, trusting(ca))).isInstanceOf(IOException.class);
    var own = new FixedKeyManager(identity(ca, "cloud2", CLIENT));
    assertThat(get(uri, trusting(ca, own)).statusCode()).isEqualTo(200);
  }

  @Test
  void clientRejectsServerCertificateForOtherAddress() throws Exception {
    var uri = serve(tls(ca, "cloud1", CLIENT));
    assertThatThrownBy(() -> get(uri, tls(ca, "cloud2", CLIENT)))
        .isInstanceOf(SSLHandshakeException.class)
        .hasMessageContaining("127.0.77.1");
  }

  @Test
  void rejectsTls12() throws Exception {
    var uri = serve(tls(ca, "cloud1", SERVER));
    var client = tls(ca, "cloud2", CLIENT).getSocketFactory();
    try (var socket = (SSLSocket) client.createSocket(uri.getHost(), uri.getPort())) {
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      assertThatThrownBy(socket::startHandshake).hasMessageContaining("protocol_version");
    }
  }

  @Test
  void returnsClientErrorForMalformedRequest() throws Exception {
    var uri = serve(tls(ca, "cloud1", SERVER));
    var client = tls(ca, "cloud2", CLIENT).getSocketFactory();
    var malformedTargets =
        List.of(
            "/v1/history?name=%zz",
            "/v1/history?name=%00",
            "/v1/history?name=a&limit=99999999999999999999",
            "/v1/status?at=%2B1000000000-12-31T23:59:59Z",
            "/v1/%",
            "/v1/" + "x".repeat(100_000),
            "//",
            "*");
    for (var target : malformedTargets) {
      try (var socket = client.createSocket(uri.getHost(), uri.getPort())) {
        var request = "GET %s HTTP/1.1\r\nHost: %s\r\n\r\n".formatted(target, SERVER);
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        var answer = new String(socket.getInputStream().readNBytes(12), US_ASCII);
        assertThat(answer).as(target).startsWith("HTTP/1.1 4");
      }
    }
  }

  @Test
  void rejectsDeleteMethod() throws Exception {
    var uri = serve(tls(ca, "cloud1", SERVER));
    var delete = HttpRequest.newBuilder(uri).DELETE().build();
    assertThat(send(delete, tls(ca, "cloud2", CLIENT)).statusCode()).isEqualTo(405);
  }

  private URI serve(SSLContext tls) {
    var api =
        new AuthorityApiHandler(
            new SampleAuditHistory().trail(),
            InstantSource.fixed(SampleAuditHistory.END),
            SampleAuditHistory::liveStatus,
            SampleAuditHistory::diagnosticsReply);
    var binding =
        new AuthorityHttpsServer(
                api,
                system -> Directives.complete("managed").handler(system),
                SERVER,
                0,
                () -> tls,
                AuthorityHttpsServerTest::isCloudNode)
            .bind(system)
            .toCompletableFuture()
            .join();
    return URI.create(
        "https://%s:%d/v1/status".formatted(SERVER, binding.localAddress().getPort()));
  }

  private static boolean isCloudNode(X509Certificate holder) {
    return holder.getSubjectX500Principal().getName().contains("cloud");
  }

  private static HttpResponse<String> get(URI uri, SSLContext tls) throws Exception {
    return send(HttpRequest.newBuilder(uri).build(), tls);
  }

  private static HttpResponse<String> send(HttpRequest request, SSLContext tls) throws Exception {
    try (var client =
        HttpClient.newBuilder()
            .sslContext(tls)
            .connectTimeout(Duration.ofSeconds(10))
            .version(HttpClient.Version.HTTP_1_1)
            .build()) {
      return client.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }

  private SSLContext tls(CertificateAuthority issuer, String name, IpAddress address)
      throws IOException {
    var identity = identity(issuer, name, address);
    return TlsContexts.of(
        TlsStores.write(Files.createTempDirectory(directory, "node"), identity, random));
  }

  private TlsIdentity identity(CertificateAuthority issuer, String name, IpAddress address) {
    var keys = IkeKeys.generate(random);
    var holder = new CertificateAuthority.CertificateSubject("test", name, address);
    var certificate = issuer.issue(holder, keys.ikeKey(), TODAY, random);
    return new TlsIdentity(keys.privateKey(), certificate, issuer.certificate());
  }

  private static SSLContext trusting(CertificateAuthority trusted, KeyManager... keys)
      throws Exception {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("ca", trusted.certificate());
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    var context = SSLContext.getInstance("TLSv1.3");
    context.init(keys, trust.getTrustManagers(), null);
    return context;
  }

  /** A key manager that presents its certificate regardless of which issuers the server accepts. */
  private static final class FixedKeyManager extends X509ExtendedKeyManager {
    private final TlsIdentity identity;

    FixedKeyManager(TlsIdentity identity) {
      this.identity = identity;
    }

    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
      return "own";
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return "own";
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return new X509Certificate[] {identity.certificate()};
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return identity.privateKey();
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {"own"};
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[0];
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      throw new UnsupportedOperationException("this key manager is for clients only");
    }
  }
}
