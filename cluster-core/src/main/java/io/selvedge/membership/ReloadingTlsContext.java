// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Supplies a TLS context that is reloaded when the node's key store changes. Call {@link #get} for
 * each connection, so that a renewed certificate takes effect without a restart. If the stores
 * cannot be read, the last valid context remains in use. Thread-safe.
 */
public final class ReloadingTlsContext implements Supplier<SSLContext> {
  private final FailureReporter failure =
      new FailureReporter("tls-stores", "check the permissions of the file");

  private final TlsStores stores;
  private FileTime lastModified;
  private SSLContext context;

  public ReloadingTlsContext(TlsStores stores) throws IOException {
    this.stores = stores;
    this.lastModified = Files.getLastModifiedTime(stores.keyStore());
    this.context = TlsContexts.of(stores);
  }

  @Override
  public synchronized SSLContext get() {
    try {
      var latest =
          Files.getLastModifiedTime(stores.keyStore()); // a renewal writes the key store last
      if (!latest.equals(lastModified)) {
        context = TlsContexts.of(stores);
        lastModified = latest;
      }
      failure.clear();
    } catch (IOException unreadable) {
      failure.occurred("failed to reload the certificate", unreadable);
    }
    return context;
  }
}
