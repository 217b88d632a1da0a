// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.Problem;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The {@link IpsecBackend} of a connector, which combines the SAs of the main IKE daemon with those
 * of the worker daemons. Only the main daemon initiates connections. Not thread-safe.
 */
public final class ConnectorIpsecBackend implements IpsecBackend {
  private final IpsecBackend main;
  private final Map<IkeWorkerDaemon, IkeWorkerIpsecBackend> workers = new LinkedHashMap<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  public ConnectorIpsecBackend(
      CharonSupervisor main,
      SequencedMap<IkeWorkerDaemon, CharonSupervisor> workers,
      LocalIkeKeyPair key) {
    this.main = new CharonIpsecBackend(main, List.of(key));
    Runnable changed = () -> listeners.forEach(Runnable::run);
    this.main.onChange(changed);
    workers.forEach((worker, charon) ->
        this.workers.put(
            worker,
            new IkeWorkerIpsecBackend(
                charon,
                workers.lastEntry().getValue(),
                key,
                backend -> backend.onChange(changed))));
  }

  @Override
  public List<IkeSa> listSas() throws IOException {
    var all = new ArrayList<>(main.listSas());
    for (var worker : workers.entrySet()) {
      worker.getValue().listSas().forEach(each -> all.add(each.withWorker(worker.getKey())));
    }
    return all;
  }

  @Override
  public boolean needsPolling() {
    return main.needsPolling();
  }

  @Override
  public void rekey(long child) throws IOException {
    var owningBackend = owningBackend(child);
    if (owningBackend != null) {
      owningBackend.rekey(Integer.toUnsignedLong((int) child));
    }
  }

  @Override
  public void reauthenticate(long id) throws IOException {
    var owningBackend = owningBackend(id);
    if (owningBackend != null) {
      owningBackend.reauthenticate(Integer.toUnsignedLong((int) id));
    }
  }

  @Override
  public void terminate(long id) throws IOException {
    var owningBackend = owningBackend(id);
    if (owningBackend != null) {
      owningBackend.terminate(Integer.toUnsignedLong((int) id));
    }
  }

  private @Nullable IpsecBackend owningBackend(long id) {
    var worker = IkeSa.workerOf(id);
    return worker == null ? main : Objects.requireNonNull(workers.get(worker)).clientIfResponsive();
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  @Override
  public void onReconnect(Runnable listener) {
    main.onReconnect(listener);
  }

  @Override
  public String name() {
    return main.name();
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    return main.observe();
  }

  @Override
  public HostResourceDiff<IpsecResource> diff(
      SortedMap<String, PlannedHostResource<IpsecResource>> desired) throws IOException {
    return main.diff(desired);
  }

  @Override
  public @Nullable Problem findConflict() throws IOException {
    return main.findConflict();
  }

  @Override
  public void apply(HostResourceDiff<IpsecResource> diff) throws IOException {
    main.apply(diff);
  }

  @Override
  public void initiate(IpsecResource.Connection connection) throws IOException {
    main.initiate(connection);
  }

  @Override
  public void initiateTransit(IpsecResource.Connection connection) throws IOException {
    main.initiateTransit(connection);
  }
}
