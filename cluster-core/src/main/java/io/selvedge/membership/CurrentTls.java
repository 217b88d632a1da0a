// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS by a node's stores as they are now: ask for each connection, and a renewed certificate needs
 * no restart. Stores that cannot be read leave the last good ones. Thread-safe.
 */
public final class CurrentTls implements Supplier<SSLContext> {
    private static final Logger LOG = LoggerFactory.getLogger(CurrentTls.class);

    private final TlsStores stores;
    private FileTime written;
    private SSLContext context;

    public CurrentTls(TlsStores stores) throws IOException {
        this.stores = stores;
        this.written = Files.getLastModifiedTime(stores.keyStore());
        this.context = TlsContexts.of(stores);
    }

    @Override
    public synchronized SSLContext get() {
        try {
            var latest = Files.getLastModifiedTime(stores.keyStore()); // which is written last
            if (!latest.equals(written)) {
                context = TlsContexts.of(stores);
                written = latest;
            }
        } catch (IOException unreadable) {
            LOG.warn("TLS goes on with what it has: {}", unreadable.toString());
        }
        return context;
    }
}
