// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.jvici.Message;
import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciEvents;
import io.selvedge.jvici.ViciRefusal;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.Diff;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * An {@link IpsecBackend} for one strongSwan daemon with its own tunnel device. Adopts a running daemon or starts a new one. Closing this object leaves the daemon and its tunnels running. Thread-safe; calls to the daemon are serialized.
 */
public final class CharonIpsec implements IpsecBackend, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final List<String> EVENTS =
            List.of("ike-updown", "child-updown", "ike-rekey", "child-rekey");

    private final Charon charon;
    private final ViciClient vici;
    private final ViciEvents events;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> returnListeners = new CopyOnWriteArrayList<>();

    /**
     * This node's IKE keys by strongSwan key ID. The next field maps resource keys to those IDs.
     */
    private final TreeMap<String, OwnIkeKey> keysById = new TreeMap<>();

    private final TreeMap<String, String> idsByKey = new TreeMap<>();

    public CharonIpsec(Charon charon, Collection<OwnIkeKey> keys) {
        this.charon = charon;
        for (var key : keys) {
            String id = KeyId.of(key.publicKey());
            keysById.put(id, key);
            idsByKey.put(key.resource().key(), id);
        }
        vici = new ViciClient(charon.socket(), TIMEOUT);
        events = vici.listen(EVENTS, new Listener());
    }

    private final class Listener implements ViciEvents.Listener {
        private boolean known;

        @Override
        public void event(String name, Message message) {
            listeners.forEach(Runnable::run);
        }

        @Override
        public void connected() {
            listeners.forEach(Runnable::run);
            if (known) {
                returnListeners.forEach(Runnable::run);
            }
            known = true;
        }
    }

    @Override
    public String name() {
        return "ipsec";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        charon.log().trim();
        charon.requireStates();
        ready();
        var observed = new TreeSet<String>();
        for (String id : vici.call("get-keys").texts("keys")) {
            var key = keysById.get(id);
            if (key != null) {
                observed.add(key.resource().key());
            }
        }
        for (String name : vici.call("get-conns").texts("conns")) {
            if (ConnectionNames.isConnection(name)) {
                observed.add("connection " + name);
            }
        }
        return observed;
    }

    /**
     * Ensures that the daemon responds. Tries the existing VICI connection first, and inspects the process only if that fails or a health check is due.
     */
    private void ready() throws IOException {
        if (charon.isSuspect()) {
            charon.ensureRunning();
        }
        try {
            vici.call("version");
            charon.answered();
        } catch (IOException away) {
            charon.ensureRunning();
        }
    }

    /**
     * Loads keys, then loads connections, and then applies removals. A change that the daemon rejects does not block the remaining changes. Removing a connection does not delete its SAs.
     */
    @Override
    public void apply(Diff<IpsecResource> diff) throws IOException {
        ready();
        var esp = charon.esp();
        var refused = new ArrayList<String>();
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpsecResource.OwnKey key) {
                attempt(refused, key.key(), () -> load(key));
            }
        }
        int loaded = diff.add().isEmpty() ? 0 : staying(diff);
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpsecResource.Connection connection) {
                var message = ConnectionMessage.of(connection, charon.settings(), esp, loaded++);
                attempt(refused, connection.key(), () -> vici.call("load-conn", message));
            }
        }
        for (String key : diff.remove()) {
            attempt(refused, key, () -> remove(key));
        }
        if (!refused.isEmpty()) {
            throw new IOException(
                    "the IKE daemon rejected %d of %d changes: %s"
                            .formatted(refused.size(), diff.size(), String.join("; ", refused)));
        }
    }

    private int staying(Diff<IpsecResource> diff) throws IOException {
        return (int)
                vici.call("get-conns").texts("conns").stream()
                        .filter(name -> !diff.remove().contains("connection " + name))
                        .count();
    }

    private interface Step {
        void run() throws IOException;
    }

    private static void attempt(List<String> refused, String what, Step step) throws IOException {
        try {
            step.run();
        } catch (ViciRefusal refusal) {
            refused.add(what + ": " + refusal.getMessage());
        }
    }

    private void load(IpsecResource.OwnKey key) throws IOException {
        String id = idsByKey.get(key.key());
        var own = id == null ? null : keysById.get(id);
        if (own == null) {
            throw new ViciRefusal("load-key", "this node does not have the matching private key; enroll the node again");
        }
        var request =
                Message.builder()
                        .put("type", "any")
                        .put("data", own.privateKey().toArray())
                        .build();
        String loaded = vici.call("load-key", request).text("id", "");
        if (!loaded.equals(id)) {
            vici.call("unload-key", Message.builder().put("id", loaded).build());
            throw new ViciRefusal(
                    "load-key", "the private key in ike.key does not match the public key " + own.publicKey());
        }
    }

    private void remove(String key) throws IOException {
        if (key.startsWith("connection ")) {
            String name = key.substring("connection ".length());
            vici.call("unload-conn", Message.builder().put("name", name).build());
            return;
        }
        String id = idsByKey.get(key);
        if (id == null) {
            throw new ViciRefusal("unload-key", "the key does not belong to this node");
        }
        vici.call("unload-key", Message.builder().put("id", id).build());
    }

    @Override
    public List<IkeSa> associations() throws IOException {
        var associations = new ArrayList<IkeSa>();
        try {
            for (var event : listed()) {
                associations.addAll(AssociationReader.read(event));
            }
            charon.routing().keep(associations, charon::esp);
            charon.carried(
                    associations.stream()
                            .flatMap(each -> each.children().stream())
                            .mapToLong(child -> child.packetsIn() + child.packetsOut())
                            .sum());
        } catch (IOException away) {
            if (charon.process() != null) {
                throw away;
            }
            // Without a daemon process there are no SAs. observe() reports why the daemon fails to
            // start.
        }
        return associations;
    }

    private List<Message> listed() throws IOException {
        if (charon.isSuspect()) {
            charon.ensureRunning();
        }
        try {
            var listed = vici.stream("list-sas", "list-sa", Message.EMPTY);
            charon.answered();
            return listed;
        } catch (IOException away) {
            charon.ensureRunning();
            return vici.stream("list-sas", "list-sa", Message.EMPTY);
        }
    }

    /**
     * Initiates the main CHILD_SA of a connection, unless an attempt is in progress or the CHILD_SA is established. An IKE SA whose traffic selectors the peer has narrowed is deleted first, because the daemon would mistake its CHILD_SA for the requested CHILD_SA.
     */
    @Override
    public void initiate(IpsecResource.Connection connection) throws IOException {
        var filter = Message.builder().put("ike", connection.name()).build();
        for (var event : vici.stream("list-sas", "list-sa", filter)) {
            for (var sa : event.sections().values()) {
                if ("CONNECTING".equals(sa.text("state"))) {
                    return;
                }
                if (AssociationReader.hasOtherChild(sa, connection)) {
                    terminate(sa.number("uniqueid"));
                }
            }
        }
        initiate(connection, connection.child());
    }

    @Override
    public void widen(IpsecResource.Connection connection) throws IOException {
        initiate(connection, connection.transitChild());
    }

    private void initiate(IpsecResource.Connection connection, String child) throws IOException {
        vici.call(
                "initiate",
                Message.builder()
                        .put("ike", connection.name())
                        .put("child", child)
                        .put("timeout", "-1")
                        .put("loglevel", "-1")
                        .build());
    }

    @Override
    public void rekey(long child) throws IOException {
        try {
            vici.call("rekey", Message.builder().put("child-id", Long.toString(child)).build());
        } catch (ViciRefusal refusal) {
            if (associations().stream()
                    .flatMap(each -> each.children().stream())
                    .anyMatch(each -> each.id() == child)) {
                throw refusal;
            }
        }
    }

    @Override
    public void terminate(long id) throws IOException {
        var request =
                Message.builder()
                        .put("ike-id", Long.toString(id))
                        .put("force", "yes")
                        .put("timeout", "-1")
                        .put("loglevel", "-1")
                        .build();
        try {
            vici.call("terminate", request);
        } catch (ViciRefusal refusal) {
            if (associations().stream().anyMatch(association -> association.id() == id)) {
                throw refusal;
            }
        }
    }

    @Override
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public void onReturn(Runnable listener) {
        returnListeners.add(listener);
    }

    /**
     * Closes the VICI connections. The daemon continues to run.
     */
    @Override
    public void close() {
        events.close();
        vici.close();
    }
}
