// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorSystem;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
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
    var password = stores.password().toCharArray();
    try {
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(read(stores.keyStore(), password), password);
      var context = SSLContext.getInstance("TLSv1.3");
      var trust = new NoExpiryTrustManager(read(stores.trustStore(), password));
      context.init(keys.getKeyManagers(), new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException unusable) {
      throw new IOException(
          "failed to load the TLS stores " + stores + ": " + unusable.getMessage(), unusable);
    }
  }

  /** Returns the CA certificates in the node's trust store. */
  public static Set<X509Certificate> trusted(TlsStores stores) throws IOException {
    try {
      return Set.of(
          new NoExpiryTrustManager(read(stores.trustStore(), stores.password().toCharArray()))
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

  private static KeyStore read(Path file, char[] password)
      throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(
        new ByteArrayInputStream(BoundedFileReader.read(file, SecretFile.MAX_KEY_BYTES)), password);
    return store;
  }
}
