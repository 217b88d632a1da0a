// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.IpsecBackend;
import io.selvedge.failure.FailureReporter;
import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciCommandException;
import io.selvedge.jvici.ViciMessage;
import io.selvedge.jvici.ViciSubscription;
import io.selvedge.model.Problem;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An {@link IpsecBackend} for one strongSwan daemon with its own tunnel device. Adopts a running
 * daemon or starts a new one. Closing this object leaves the daemon and its tunnels running.
 * Thread-safe; calls to the daemon are serialized.
 */
public final class CharonIpsecBackend implements IpsecBackend, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CharonIpsecBackend.class);
  private final FailureReporter failure =
      new FailureReporter("ike-connections", "check the keys of the peer");
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final List<String> EVENTS =
      List.of("ike-updown", "child-updown", "ike-rekey", "child-rekey");

  /** The number of connections above which a peer's connection is loaded only when it calls. */
  static final int MAX_PRELOADED = 256;

  /** The number of callers whose connections are loaded at once after a restart. */
  private static final int MAX_RECENT_CALLERS = 512;

  /** Limits the repeated listings while many tunnels are being deleted. */
  private static final int MAX_LISTINGS = 4;

  /** Matches the log message with the identity in an IKE_AUTH request, which no event has. */
  private static final Pattern CALLER =
      Pattern.compile("looking for peer configs matching .*\\[([^]]+)]");

  /** The planned connections that are not loaded yet, by peer. Guarded by this. */
  private final Map<String, IpsecResource.Connection> deferred = new HashMap<>();

  /** The identities of the peers, which are hashes and thus too slow to compute in every pass. */
  private IdentityHashMap<IpsecResource.Connection, String> identities = new IdentityHashMap<>();

  private volatile @Nullable ViciSubscription callers;
  private volatile Set<String> remembered = Set.of();
  private int loaded;

  /** The connections that had a usable IKE SA in the last listing. */
  private volatile Set<String> established = Set.of();

  /** Whether the daemon had ML-KEM when it was last queried. */
  private volatile boolean mlKem;

  private boolean postQuantumRequired;
  private final CharonSupervisor charon;
  private final ViciClient vici;
  private final ViciSubscription events;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final List<Runnable> reconnectListeners = new CopyOnWriteArrayList<>();

  /** This node's IKE keys by strongSwan key ID. */
  private final TreeMap<String, LocalIkeKeyPair> keysById = new TreeMap<>();

  /**
   * The connections to remote clusters that the daemon has rejected, and those that require an
   * algorithm that it lacks. They are reported as loaded, because loading them again would not
   * help, and because an invalid key in one cluster's profile is no fault of this node.
   */
  private final Set<HostNetworkResource> skipped = ConcurrentHashMap.newKeySet();

  /** A connection in the daemon. Its name contains a hash of its settings. */
  private record LoadedConnection(String name) implements HostNetworkResource {
    @Override
    public String key() {
      return IpsecResource.Connection.key(name);
    }
  }

  public CharonIpsecBackend(CharonSupervisor charon, Collection<LocalIkeKeyPair> keys) {
    this.charon = charon;
    for (var key : keys) {
      keysById.put(StrongSwanKeyId.of(key.publicKey()), key);
    }
    vici = new ViciClient(charon.socket(), TIMEOUT);
    events = vici.listen(EVENTS, new Listener());
  }

  private final class Listener implements ViciSubscription.Listener {
    private boolean connectedBefore;

    @Override
    public void event(String name, ViciMessage message) {
      listeners.forEach(Runnable::run);
    }

    @Override
    public void connected() {
      listeners.forEach(Runnable::run);
      if (connectedBefore) {
        reconnectListeners.forEach(Runnable::run);
      }
      connectedBefore = true;
    }
  }

  @Override
  public String name() {
    return "ipsec";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    charon.log().trim();
    charon.killIfXfrmFlushed();
    ensureResponsive();
    var observed = new ArrayList<>(skipped);
    for (String id : vici.call("get-keys").texts("keys")) {
      var key = keysById.get(id);
      if (key != null) {
        observed.add(key.resource());
      }
    }
    for (String name : vici.call("get-conns").texts("conns")) {
      if (IkeConnectionNames.isManaged(name)) {
        observed.add(new LoadedConnection(name));
      }
    }
    charon.recordConnections(observed.size());
    return observed;
  }

  @Override
  public synchronized HostResourceDiff<IpsecResource> diff(
      SortedMap<String, PlannedHostResource<IpsecResource>> desired) throws IOException {
    postQuantumRequired =
        desired.values().stream()
            .anyMatch(each ->
                each.resource() instanceof IpsecResource.Connection connection
                    && connection.postQuantumOnly());
    return deferOffline(IpsecBackend.super.diff(desired), desired.values());
  }

  @Override
  public @Nullable Problem findConflict() {
    return postQuantumRequired && !mlKem
        ? Problem.error(
                "the IKE daemon lacks ML-KEM, which the Fabric's spec.requirePostQuantum requires",
                "install a strongSwan with ML-KEM, and restart the IKE daemons")
            .withDetails("the node gets no tunnels; the container images include ML-KEM")
        : null;
  }

  /**
   * Omits the connections of peers that have not called recently, if there are many. Each loaded
   * connection slows every handshake and every further load, so offline peers must not have one.
   * The first attempt of such a peer fails, and its next one succeeds. One connection is always
   * loaded, because the daemon otherwise rejects IKE_SA_INIT and never learns who has called.
   */
  synchronized HostResourceDiff<IpsecResource> deferOffline(
      HostResourceDiff<IpsecResource> diff,
      Collection<PlannedHostResource<IpsecResource>> desired) {
    int planned = desired.size();
    var first =
        desired.stream()
            .map(PlannedHostResource::resource)
            .filter(each -> each instanceof IpsecResource.Connection some && awaitsCall(some))
            .limit(1)
            .toList();
    deferred.clear();
    var known = identities;
    identities = new IdentityHashMap<>();
    loaded = planned - diff.add().size();
    var recent = planned > MAX_PRELOADED ? Set.copyOf(recentCallers()) : Set.<String>of();
    var replaced =
        diff.removed(LoadedConnection.class).stream()
            .map(each -> IkeSaQueries.peerOf(each.name()))
            .collect(Collectors.toSet());
    var add = new ArrayList<PlannedHostResource<IpsecResource>>();
    for (var each : diff.add()) {
      if (planned > MAX_PRELOADED
          && each.resource() instanceof IpsecResource.Connection connection
          && awaitsCall(connection)
          && !first.contains(connection)
          && !replaced.contains(connection.remoteId())
          && !recent.contains(connection.remoteId())) {
        var identity = known.get(connection);
        if (identity == null) {
          identity = ViciLoadConnRequest.identity(connection.remoteId(), connection.remoteKey());
        }
        identities.put(connection, identity);
        deferred.put(identity, connection);
      } else {
        add.add(each);
      }
    }
    if (callers == null && !deferred.isEmpty()) {
      saveCallers(Stream.empty()); // From now on, the listing of SAs updates the file.
      callers = vici.listen(List.of("log"), (_, message) -> loadForCaller(message.text("msg", "")));
    }
    return new HostResourceDiff<>(diff.remove(), add);
  }

  private static boolean awaitsCall(IpsecResource.Connection connection) {
    return connection.remoteAddresses().isEmpty()
        && !connection.initiator()
        && !connection.isToRemoteCluster();
  }

  /** Returns the last peers that have called. The file is only a hint, and may be lost. */
  private List<String> recentCallers() {
    try {
      return Files.readAllLines(callersFile());
    } catch (IOException none) {
      return List.of();
    }
  }

  /** Saves the connected peers, followed by earlier ones, if one of them is new. */
  private void rememberCallers(List<IkeSa> sas) {
    var connected =
        sas.stream()
            .filter(each -> !each.initiator() && !each.children().isEmpty())
            .map(IkeSa::remoteId)
            .toList();
    if (!remembered.containsAll(connected) && Files.exists(callersFile())) {
      remembered = Set.copyOf(connected);
      saveCallers(connected.stream());
    }
  }

  private void saveCallers(Stream<String> latest) {
    var all = Stream.concat(latest, recentCallers().stream()).distinct();
    try {
      AtomicFile.write(
          callersFile(), all.limit(MAX_RECENT_CALLERS).collect(Collectors.joining("\n")));
    } catch (IOException failed) {
      LOG.debug("failed to save the connected peers", failed);
    }
  }

  private Path callersFile() {
    return charon.settings().directory().resolve("callers");
  }

  private void loadForCaller(String logMessage) {
    var caller = CALLER.matcher(logMessage);
    if (caller.matches()) {
      synchronized (this) {
        var connection = deferred.get(caller.group(1));
        try {
          if (connection != null) {
            load(connection, charon.esp());
            deferred.remove(caller.group(1));
          }
        } catch (IOException failed) {
          LOG.warn("failed to load the connection to {}: {}", caller.group(1), failed.getMessage());
        }
      }
    }
  }

  /**
   * Ensures that the daemon responds. Tries the existing VICI connection first, and inspects the
   * process only if that fails or a health check is due.
   */
  private void ensureResponsive() throws IOException {
    if (charon.needsHealthCheck()) {
      charon.ensureRunning();
    }
    try {
      vici.call("version");
      charon.markResponsive();
    } catch (IOException unreachable) {
      charon.ensureRunning();
    }
    detectMlKem();
  }

  /** Queries the daemon's algorithms, which can change with each of its restarts. */
  private boolean detectMlKem() throws IOException {
    boolean found = vici.call("get-algorithms").section("ke").text("ML_KEM_768") != null;
    if (found != mlKem) {
      skipped.clear();
    }
    mlKem = found;
    return found;
  }

  private void load(IpsecResource.Connection connection, EspBackend esp) throws IOException {
    var proposals = ViciLoadConnRequest.proposals(connection, charon.settings(), mlKem);
    if (proposals.isEmpty()) {
      skipped.add(new LoadedConnection(connection.name()));
    } else {
      call(
          "load-conn",
          ViciLoadConnRequest.of(connection, charon.settings(), esp, loaded++, proposals),
          connection);
    }
  }

  /**
   * Loads keys, then loads connections, and then applies removals. A change that the daemon rejects
   * does not block the remaining changes. Removing a connection does not delete its SAs.
   */
  @Override
  public synchronized void apply(HostResourceDiff<IpsecResource> diff) throws IOException {
    ensureResponsive();
    var esp = charon.esp();
    var rejected = new ArrayList<String>();
    for (var planned : diff.add()) {
      if (planned.resource() instanceof IpsecResource.LocalPrivateKey key) {
        attempt(rejected, key.key(), () -> load(key));
      }
    }
    loaded = diff.add().isEmpty() ? loaded : countRemainingConnections(diff);
    charon.recordConnections(loaded + diff.add().size());
    for (var planned : diff.add()) {
      if (planned.resource() instanceof IpsecResource.Connection connection) {
        attempt(rejected, connection.key(), () -> load(connection, esp));
      }
    }
    for (var resource : diff.remove()) {
      attempt(rejected, resource.key(), () -> remove(resource));
    }
    if (skipped.isEmpty()) {
      failure.clear();
    }
    if (!rejected.isEmpty()) {
      throw new IOException(
          "the IKE daemon rejected %d of %d changes: %s"
              .formatted(rejected.size(), diff.size(), String.join("; ", rejected)));
    }
  }

  /** Sends a command for a connection. For a remote cluster, a rejection is a warning. */
  private void call(String command, ViciMessage message, IpsecResource.Connection connection)
      throws IOException {
    try {
      vici.call(command, message);
    } catch (ViciCommandException rejection) {
      if (!connection.isToRemoteCluster()) {
        throw rejection;
      }
      if (command.equals("load-conn")) {
        skipped.add(new LoadedConnection(connection.name()));
      }
      failure.persists(
          "the IKE daemon rejected the connection to " + connection.remoteId(), rejection);
    }
  }

  private int countRemainingConnections(HostResourceDiff<IpsecResource> diff) throws IOException {
    var removed = Set.copyOf(diff.remove());
    return (int)
        vici.call("get-conns").texts("conns").stream()
            .filter(name -> !removed.contains(new LoadedConnection(name)))
            .count();
  }

  private interface ViciCall {
    void run() throws IOException;
  }

  private static void attempt(List<String> rejected, String resourceKey, ViciCall step)
      throws IOException {
    try {
      step.run();
    } catch (ViciCommandException rejection) {
      rejected.add(resourceKey + ": " + rejection.getMessage());
    }
  }

  private void load(IpsecResource.LocalPrivateKey key) throws IOException {
    String id = StrongSwanKeyId.of(key.publicKey());
    var keyPair = keysById.get(id);
    if (keyPair == null) {
      throw new ViciCommandException(
          "load-key", "this node does not have the matching private key; enroll the node again");
    }
    var request =
        ViciMessage.builder()
            .put("type", "any")
            .put("data", keyPair.privateKey().toArray())
            .build();
    String loaded = vici.call("load-key", request).text("id", "");
    if (!loaded.equals(id)) {
      vici.call("unload-key", ViciMessage.builder().put("id", loaded).build());
      throw new ViciCommandException(
          "load-key",
          "the private key in ike.key does not match the public key " + keyPair.publicKey());
    }
  }

  private void remove(HostNetworkResource resource) throws IOException {
    if (resource instanceof IpsecResource.LocalPrivateKey(var key)) {
      vici.call("unload-key", ViciMessage.builder().put("id", StrongSwanKeyId.of(key)).build());
    } else if (resource instanceof LoadedConnection(var name) && !skipped.remove(resource)) {
      vici.call("unload-conn", ViciMessage.builder().put("name", name).build());
    }
  }

  @Override
  public List<IkeSa> listSas() throws IOException {
    charon.limitQueues();
    List<IkeSa> sas = List.of();
    try {
      sas = readSas();
      charon.routing().repairIfDue(sas, this::readSas, charon::esp);
      rememberCallers(sas);
      charon.recordPacketCount(
          sas.stream()
              .flatMap(each -> each.children().stream())
              .mapToLong(child -> child.packetsIn() + child.packetsOut())
              .sum());
    } catch (IOException unreachable) {
      if (charon.process() != null) {
        throw unreachable;
      }
      // Without a daemon process there are no SAs. observe() reports why the daemon fails to
      // start.
    }
    return sas;
  }

  @Override
  public boolean needsPolling() {
    return charon.esp() == EspBackend.LIBIPSEC;
  }

  /**
   * Lists the SAs again if a tunnel has disappeared. A listing is not atomic, so it can omit a
   * tunnel whose CHILD_SAs move to a rekeyed IKE SA. The next listing then has that tunnel.
   */
  private List<IkeSa> readSas() throws IOException {
    var before = established;
    for (int listings = 1; ; listings++) {
      var sas = streamSas().stream().flatMap(event -> IkeSaParser.read(event).stream()).toList();
      var now =
          sas.stream()
              .filter(IkeSaQueries::isUsable)
              .map(IkeSa::connection)
              .collect(Collectors.toSet());
      if (now.containsAll(before) || listings == MAX_LISTINGS) {
        established = now;
        return sas;
      }
      before = now;
    }
  }

  private List<ViciMessage> streamSas() throws IOException {
    if (charon.needsHealthCheck()) {
      charon.ensureRunning();
    }
    try {
      var saEvents = vici.stream("list-sas", "list-sa", ViciMessage.EMPTY);
      charon.markResponsive();
      return saEvents;
    } catch (IOException unreachable) {
      charon.ensureRunning();
      return vici.stream("list-sas", "list-sa", ViciMessage.EMPTY);
    }
  }

  /**
   * Initiates the main CHILD_SA of a connection, unless an attempt is in progress or the CHILD_SA
   * is established.
   *
   * <p>If the peer accepted an earlier CHILD_SA with narrower traffic selectors than requested, its
   * IKE SA is deleted first. Otherwise the daemon would consider the narrower CHILD_SA to be the
   * requested CHILD_SA and would not negotiate it again.
   */
  @Override
  public void initiate(IpsecResource.Connection connection) throws IOException {
    var filter = ViciMessage.builder().put("ike", connection.name()).build();
    for (var event : vici.stream("list-sas", "list-sa", filter)) {
      for (var sa : event.sections().values()) {
        if ("CONNECTING".equals(sa.text("state"))) {
          return;
        }
        if (IkeSaParser.hasMismatchedChild(sa, connection)) {
          terminate(sa.number("uniqueid"));
        }
      }
    }
    initiate(connection, connection.child());
  }

  @Override
  public void initiateTransit(IpsecResource.Connection connection) throws IOException {
    initiate(connection, connection.transitChild());
  }

  private void initiate(IpsecResource.Connection connection, String child) throws IOException {
    if (connection.postQuantumOnly()
        && ViciLoadConnRequest.proposals(connection, charon.settings(), detectMlKem()).isEmpty()) {
      return; // The connection is not loaded, and findConflict reports the reason.
    }
    call(
        "initiate",
        ViciMessage.builder()
            .put("ike", connection.name())
            .put("child", child)
            .put("timeout", "-1")
            .put("loglevel", "-1")
            .build(),
        connection);
  }

  @Override
  public void rekey(long child) throws IOException {
    try {
      vici.call("rekey", ViciMessage.builder().put("child-id", Long.toString(child)).build());
    } catch (ViciCommandException rejection) {
      if (listSas().stream()
          .flatMap(each -> each.children().stream())
          .anyMatch(each -> each.id() == child)) {
        throw rejection;
      }
    }
  }

  @Override
  public void reauthenticate(long id) throws IOException {
    callForSa("rekey", id, ViciMessage.builder().put("reauth", "yes"));
  }

  @Override
  public void terminate(long id) throws IOException {
    callForSa(
        "terminate",
        id,
        ViciMessage.builder().put("force", "yes").put("timeout", "-1").put("loglevel", "-1"));
  }

  private void callForSa(String command, long id, ViciMessage.Builder request) throws IOException {
    try {
      vici.call(command, request.put("ike-id", Long.toString(id)).build());
    } catch (ViciCommandException rejection) {
      if (listSas().stream().anyMatch(sa -> sa.id() == id)) {
        throw rejection;
      }
    }
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  @Override
  public void onReconnect(Runnable listener) {
    reconnectListeners.add(listener);
  }

  /** Closes the VICI connections. The daemon continues to run. */
  @Override
  public void close() {
    events.close();
    if (callers != null) {
      callers.close();
    }
    vici.close();
  }
}
