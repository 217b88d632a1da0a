// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An IKE daemon that starts when its first connection is planned. A daemon that is already running
 * is adopted. The daemon is never stopped, because a connection can be missing from the plan while
 * its tunnel is still in use. Thread-safe, but only one client may observe and apply changes.
 */
public final class OnDemandCharon {
  private final CharonSupervisor charon;
  private final LocalIkeKeyPair key;
  private volatile boolean inUse;

  /** Creates the instance without starting the daemon. */
  public OnDemandCharon(CharonSupervisor charon, LocalIkeKeyPair key) {
    this.charon = charon;
    this.key = key;
    this.inUse = charon.process() != null || new CharonLauncher(charon.settings()).isResponsive();
  }

  public CharonSupervisor daemon() {
    return charon;
  }

  /** Returns the planned resources, or none if they are no reason to start the daemon. */
  public SortedMap<String, PlannedHostResource<IpsecResource>> required(
      SortedMap<String, PlannedHostResource<IpsecResource>> planned) {
    return inUse
            || planned.values().stream()
                .anyMatch(each -> each.resource() instanceof IpsecResource.Connection)
        ? planned
        : new TreeMap<>();
  }

  /**
   * Returns a new client, which is not thread-safe. Until any client applies a change, it reports
   * an empty daemon without starting one.
   */
  public IpsecBackend newClient() {
    return new OnDemandClient();
  }

  private final class OnDemandClient implements IpsecBackend {
    private final List<Consumer<IpsecBackend>> registrations = new ArrayList<>();
    private @Nullable CharonIpsecBackend client;
    private boolean cleanedUp;

    private IpsecBackend open() {
      if (client == null) {
        var opened = new CharonIpsecBackend(charon, List.of(key));
        registrations.forEach(registration -> registration.accept(opened));
        client = opened;
      }
      return client;
    }

    private void register(Consumer<IpsecBackend> registration) {
      if (inUse) {
        registration.accept(open());
      } else {
        registrations.add(registration);
      }
    }

    @Override
    public String name() {
      return "ipsec";
    }

    @Override
    public List<HostNetworkResource> observe() throws IOException {
      if (inUse) {
        return open().observe();
      }
      if (!cleanedUp && charon.isInstalled()) {
        charon.stop(); // A killed daemon leaves its XFRM interface and SAs in the kernel.
      }
      cleanedUp = true;
      return List.of();
    }

    @Override
    public void apply(HostResourceDiff<IpsecResource> diff) throws IOException {
      if (!inUse) {
        // Other clients would have to wait for the start if they used the daemon earlier.
        var _ = charon.ensureRunning();
        inUse = true;
      }
      open().apply(diff);
    }

    @Override
    public List<IkeSa> listSas() throws IOException {
      return inUse ? open().listSas() : List.of();
    }

    @Override
    public boolean holdsPackets() {
      return inUse
          && charon.settings().isEndToEnd()
          && charon.process() != null
          && charon.esp() == EspBackend.USERSPACE;
    }

    @Override
    public void initiate(IpsecResource.Connection connection) throws IOException {
      open().initiate(connection);
    }

    @Override
    public void initiateTransit(IpsecResource.Connection connection) throws IOException {
      open().initiateTransit(connection);
    }

    @Override
    public void rekey(long child) throws IOException {
      open().rekey(child);
    }

    @Override
    public void reauthenticate(long id) throws IOException {
      open().reauthenticate(id);
    }

    @Override
    public void terminate(long id) throws IOException {
      open().terminate(id);
    }

    @Override
    public void onChange(Runnable listener) {
      register(backend -> backend.onChange(listener));
    }

    @Override
    public void onReconnect(Runnable listener) {
      register(backend -> backend.onReconnect(listener));
    }
  }
}
