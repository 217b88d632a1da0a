// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.Diff;
import io.selvedge.plan.IkeWorker;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SortedSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The {@link IpsecBackend} of a connector, which combines the SAs of the main IKE daemon with those of the worker daemons. Only the main daemon initiates connections. Not thread-safe.
 */
public final class ConnectorIpsec implements IpsecBackend {
    private final IpsecBackend main;
    private final Map<IkeWorker, WorkerClient> workers = new LinkedHashMap<>();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    public ConnectorIpsec(Charon main, SequencedMap<IkeWorker, Charon> workers, OwnIkeKey key) {
        this.main = new CharonIpsec(main, List.of(key));
        Runnable changed = () -> listeners.forEach(Runnable::run);
        this.main.onChange(changed);
        workers.forEach((worker, charon) ->
                this.workers.put(
                        worker,
                        new WorkerClient(
                                charon,
                                workers.lastEntry().getValue(),
                                key,
                                opened -> opened.onChange(changed))));
    }

    @Override
    public List<IkeSa> associations() throws IOException {
        var all = new ArrayList<>(main.associations());
        for (var worker : workers.entrySet()) {
            worker.getValue().associations().forEach(each -> all.add(each.in(worker.getKey())));
        }
        return all;
    }

    @Override
    public void rekey(long child) throws IOException {
        var holder = holder(child);
        if (holder != null) {
            holder.rekey(Integer.toUnsignedLong((int) child));
        }
    }

    @Override
    public void terminate(long id) throws IOException {
        var holder = holder(id);
        if (holder != null) {
            holder.terminate(Integer.toUnsignedLong((int) id));
        }
    }

    private @Nullable IpsecBackend holder(long id) {
        var worker = IkeSa.workerOf(id);
        return worker == null ? main : Objects.requireNonNull(workers.get(worker)).answering();
    }

    @Override
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public void onReturn(Runnable listener) {
        main.onReturn(listener);
    }

    @Override
    public String name() {
        return main.name();
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        return main.observe();
    }

    @Override
    public void apply(Diff<IpsecResource> diff) throws IOException {
        main.apply(diff);
    }

    @Override
    public void initiate(IpsecResource.Connection connection) throws IOException {
        main.initiate(connection);
    }

    @Override
    public void widen(IpsecResource.Connection connection) throws IOException {
        main.widen(connection);
    }
}
