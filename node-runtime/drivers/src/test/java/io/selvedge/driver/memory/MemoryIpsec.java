// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.IkeKey;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** A fake {@link IpsecBackend} that uses a {@link MemoryIkeDaemon}. Not thread-safe. */
public final class MemoryIpsec implements IpsecBackend {
  private final MemoryIkeDaemon daemon;
  private final Set<IkeKey> keys;

  /**
   * Creates a backend for the given daemon.
   *
   * @param keys the public keys for which this node has the private key
   */
  public MemoryIpsec(MemoryIkeDaemon daemon, Collection<IkeKey> keys) {
    this.daemon = daemon;
    this.keys = Set.copyOf(keys);
  }

  @Override
  public String name() {
    return "ipsec";
  }

  @Override
  public List<HostNetworkResource> observe() {
    var observed = new ArrayList<HostNetworkResource>();
    daemon.keys().forEach(key -> observed.add(new IpsecResource.LocalPrivateKey(key)));
    observed.addAll(daemon.connections().values());
    return observed;
  }

  @Override
  public void apply(HostResourceDiff<IpsecResource> diff) throws IOException {
    var rejected = new ArrayList<String>();
    for (var planned : diff.add()) {
      switch (planned.resource()) {
        case IpsecResource.LocalPrivateKey(var key) -> {
          if (keys.contains(key)) {
            daemon.keys().add(key);
          } else {
            rejected.add(planned.resource().key() + ": no such private key");
          }
        }
        case IpsecResource.Connection connection -> {
          if (connection.localSelectors().isEmpty() || connection.remoteSelectors().isEmpty()) {
            rejected.add(connection.key() + ": no traffic selectors");
          } else {
            daemon.connections().put(connection.name(), connection);
          }
        }
      }
    }
    for (var removed : diff.remove()) {
      daemon.keys().removeIf(own -> new IpsecResource.LocalPrivateKey(own).equals(removed));
      daemon.connections().values().removeIf(connection -> connection.equals(removed));
    }
    if (!rejected.isEmpty()) {
      throw new IOException("the IKE daemon rejected: " + String.join("; ", rejected));
    }
  }

  @Override
  public List<IkeSa> listSas() {
    return daemon.ikeSas();
  }

  @Override
  public void initiate(IpsecResource.Connection connection) throws IOException {
    if (!daemon.connections().containsKey(connection.name())) {
      throw new IOException("initiate: no connection " + connection.name());
    }
    daemon.initiate(connection);
  }

  @Override
  public void initiateTransit(IpsecResource.Connection connection) {
    daemon.widen(connection);
  }

  @Override
  public void rekey(long child) {
    daemon.rekey(child);
  }

  @Override
  public void reauthenticate(long id) {
    daemon.reauthenticate(id);
  }

  @Override
  public void terminate(long id) {
    daemon.terminate(id);
  }

  @Override
  public void onChange(Runnable listener) {
    daemon.onChange(listener);
  }

  /** Never calls the listener, because the fake daemon is always available. */
  @Override
  public void onReconnect(Runnable listener) {}
}
