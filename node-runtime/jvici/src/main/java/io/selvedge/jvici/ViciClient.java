// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import io.selvedge.jvici.Packet.Kind;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Sends VICI commands to one strongSwan daemon over a persistent connection, which is opened on first use.
 * <p>Thread-safe. Calls are serialized, because the protocol allows only one command at a time. After a connection failure, the next call reconnects. A command is resent only if the daemon cannot have received it.
 */
public final class ViciClient implements AutoCloseable {
    /**
     * The maximum number of events in one streamed response, which is more than any daemon legitimately sends.
     */
    static final int STREAMED_MAX = 100_000;

    private final Path socket;
    private final Duration timeout;
    private final ReentrantLock turn = new ReentrantLock();
    private final Set<String> registered = new HashSet<>();
    private @Nullable Wire wire;

    /**
     * Creates a client without connecting to the daemon.
     * @param timeout the timeout for connecting, for each response, and for each packet of a streamed response
     */
    public ViciClient(Path socket, Duration timeout) {
        this.socket = socket;
        this.timeout = timeout;
    }

    public Message call(String command) throws IOException {
        return call(command, Message.EMPTY);
    }

    /**
     * Sends a command and returns the daemon's response.
     * @throws ViciRefusal if the response has {@code success = no}, or the command is unknown
     */
    public Message call(String command, Message request) throws IOException {
        turn.lock();
        try {
            send(new Packet(Kind.COMMAND, command, request));
            return response(command, expectNoEvents(command));
        } finally {
            turn.unlock();
        }
    }

    /**
     * Sends a command and returns, in order, the events that the daemon streams before its response.
     */
    public List<Message> stream(String command, String event, Message request) throws IOException {
        turn.lock();
        try {
            ask(new Packet(Kind.COMMAND, command, request), event);
            var streamed = new ArrayList<Message>();
            var packet = receive(command);
            while (packet.kind() == Kind.EVENT) {
                if (streamed.size() == STREAMED_MAX) {
                    drop();
                    throw new ProtocolException(command + ": the IKE daemon streamed too many events");
                }
                streamed.add(packet.message());
                packet = receive(command);
            }
            response(command, packet);
            return streamed;
        } finally {
            turn.unlock();
        }
    }

    /**
     * Sends a streaming command, registering for its event once per connection. The daemon streams events only to registered clients.
     */
    private void ask(Packet question, String event) throws IOException {
        var kept = wire;
        if (kept != null && registered.contains(event)) {
            try {
                kept.write(question);
                return;
            } catch (IOException goneSinceTheLastCall) {
                drop();
            }
        }
        send(Packet.of(Kind.EVENT_REGISTER, event));
        confirm(event);
        registered.add(event);
        send(question);
    }

    /**
     * Subscribes to events on a separate connection. The subscription survives daemon restarts and lasts until it is closed.
     */
    public ViciEvents listen(List<String> events, ViciEvents.Listener listener) {
        return ViciEvents.start(socket, events, listener);
    }

    private void confirm(String event) throws IOException {
        var packet = receive(event);
        if (packet.kind() == Kind.EVENT_UNKNOWN) {
            throw new ViciRefusal(event, "the IKE daemon does not support this event");
        }
        if (packet.kind() != Kind.EVENT_CONFIRM) {
            throw unexpected(event, packet);
        }
    }

    private Message response(String command, Packet packet) throws IOException {
        return switch (packet.kind()) {
            case RESPONSE -> {
                if ("no".equals(packet.message().text("success"))) {
                    throw new ViciRefusal(
                            command, packet.message().text("errmsg", "rejected without an error message"));
                }
                yield packet.message();
            }
            case COMMAND_UNKNOWN ->
                    throw new ViciRefusal(command, "the IKE daemon does not support this command");
            case COMMAND, EVENT_REGISTER, EVENT_UNREGISTER, EVENT_CONFIRM, EVENT_UNKNOWN, EVENT ->
                    throw unexpected(command, packet);
        };
    }

    /**
     * Returns the next packet that is not an event. Stray events are possible because an event stays registered after a streaming command was rejected.
     */
    private Packet expectNoEvents(String command) throws IOException {
        var packet = receive(command);
        while (packet.kind() == Kind.EVENT) {
            packet = receive(command);
        }
        return packet;
    }

    private ProtocolException unexpected(String what, Packet packet) {
        drop();
        return new ProtocolException(what + ": unexpected VICI packet " + packet.kind());
    }

    private void send(Packet packet) throws IOException {
        var kept = wire;
        if (kept != null) {
            try {
                kept.write(packet);
                return;
            } catch (IOException goneSinceTheLastCall) {
                drop();
            }
        }
        var fresh = Wire.connect(socket, timeout);
        wire = fresh;
        try {
            fresh.write(packet);
        } catch (IOException gone) {
            drop();
            throw gone;
        }
    }

    private Packet receive(String command) throws IOException {
        var open = wire;
        if (open == null) {
            throw new IOException(command + ": the connection is closed");
        }
        try {
            return open.read(timeout);
        } catch (SocketTimeoutException late) {
            drop();
            throw new IOException(
                    "%s: %s on %s; check whether the IKE daemon is suspended or overloaded"
                            .formatted(command, late.getMessage(), socket),
                    late);
        } catch (IOException gone) {
            drop();
            throw new IOException(
                    "%s: %s (%s)".formatted(command, gone.getMessage(), socket), gone);
        }
    }

    private void drop() {
        var open = wire;
        wire = null;
        registered.clear();
        if (open != null) {
            open.close();
        }
    }

    /**
     * Closes the connection to the daemon. A later call opens a new connection.
     */
    @Override
    public void close() {
        turn.lock();
        try {
            drop();
        } finally {
            turn.unlock();
        }
    }
}
