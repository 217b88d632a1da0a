// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorSystem;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.pki.TlsIdentity;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;

/**
 * Creates TLS contexts and engines that present the node's certificate and trust only the fabric's
 * CA.
 */
public final class TlsContexts {
  private TlsContexts() {}

  /**
   * Returns parameters that allow only TLS 1.3. An {@link SSLContext} also offers older versions,
   * regardless of its protocol name.
   */
  public static SSLParameters tls13Only() {
    return new SSLParameters(null, new String[] {"TLSv1.3"});
  }

  public static SSLContext of(TlsStores stores) throws IOException {
    return of(read(stores.keyStore()), read(stores.trustStore()), stores.password(), stores);
  }

  /** Returns a context for an identity that is not stored on disk. */
  public static SSLContext of(TlsIdentity identity) throws IOException {
    return of(identity.keyStore("-"), identity.trustStore("-"), "-", identity);
  }

  private static SSLContext of(byte[] keyStore, byte[] trustStore, String password, Object source)
      throws IOException {
    try {
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(parse(keyStore, password), password.toCharArray());
      var context = SSLContext.getInstance("TLSv1.3");
      var trust = new NoExpiryTrustManager(parse(trustStore, password));
      context.init(keys.getKeyManagers(), new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException unusable) {
      throw new IOException(
          "failed to load the TLS stores " + source + ": " + unusable.getMessage(), unusable);
    }
  }

  /** Returns the CA certificates in the node's trust store. */
  public static Set<X509Certificate> trusted(TlsStores stores) throws IOException {
    try {
      return Set.of(
          new NoExpiryTrustManager(parse(read(stores.trustStore()), stores.password()))
              .getAcceptedIssuers());
    } catch (GeneralSecurityException unusable) {
      throw new IOException(
          "failed to load the TLS stores " + stores + ": " + unusable.getMessage(), unusable);
    }
  }

  /**
   * Creates a server-side TLS engine that requires a client certificate, and applies the {@link
   * TlsPeerAuthorizer} of the actor system.
   */
  public static SSLEngine server(SSLContext context, ActorSystem system) {
    return server(context, system, (_, _) -> {});
  }

  static SSLEngine server(
      SSLContext context, ActorSystem system, InspectingSslEngine.Inspector inspector) {
    var engine = context.createSSLEngine();
    engine.setUseClientMode(false);
    var mutual = tls13Only();
    mutual.setNeedClientAuth(true);
    engine.setSSLParameters(mutual);
    return new InspectingSslEngine(engine, TlsPeerAuthorizer.of(system), inspector);
  }

  /**
   * Creates a client-side TLS engine that requires the server's certificate to match {@code host},
   * and applies the {@link TlsPeerAuthorizer} of the actor system.
   */
  public static SSLEngine client(SSLContext context, ActorSystem system, String host, int port) {
    var engine = context.createSSLEngine(host, port);
    engine.setUseClientMode(true);
    var parameters = tls13Only();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return new InspectingSslEngine(engine, TlsPeerAuthorizer.of(system), (_, _) -> {});
  }

  private static byte[] read(Path file) throws IOException {
    return BoundedFileReader.read(file, SecretFile.MAX_KEY_BYTES);
  }

  private static KeyStore parse(byte[] content, String password)
      throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(new ByteArrayInputStream(content), password.toCharArray());
    return store;
  }
}
