// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.CommandRunner;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises one strongSwan IKE daemon (charon), which runs as a separate process and outlives the
 * JVM. Adopts a daemon that is already running, and starts a daemon otherwise. Use one instance per
 * daemon directory. The methods block.
 */
public final class CharonSupervisor {
  private static final Logger LOG = LoggerFactory.getLogger(CharonSupervisor.class);
  private final FailureReporter kernel =
      new FailureReporter(
          "kernel-esp",
          "restore the modules xfrm_interface, esp4 and esp6 and reboot, or set ipsec.backend ="
              + " userspace");
  private final FailureReporter plugin =
      new FailureReporter("esp-plugin", "check the daemon's log, and restart the IKE daemons");

  /**
   * The timeout for checking whether the daemon responds. It is short because an earlier call has
   * usually timed out already.
   */
  private static final Duration HEALTH_CHECK_TIMEOUT = Duration.ofMillis(1_500);

  /** The time that the daemon gets to exit after SIGTERM before it is killed. */
  private static final Duration SHUTDOWN_GRACE_PERIOD = Duration.ofMillis(500);

  /**
   * The maximum time that the daemon may be unresponsive while it is using or waiting for CPU,
   * before it is restarted.
   */
  private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(30);

  private static final int MAX_CONFIG_BYTES = 64 * 1024;

  /** The link group that identifies the placeholder of {@link #launchLibipsec}. */
  private static final String PLACEHOLDER_GROUP = " group " + 0x5e1e0001;

  /** Serializes the starts of the daemons that have this one as their predecessor. */
  private final Object successorLock = new Object();

  private final CharonSettings settings;
  private final EspBackend configuredEsp;
  private final CharonLauncher launcher;
  private final XfrmDevice xfrm;
  private final CharonRouteRestorer routing;
  private final CharonQueueLimiter queues;
  private final @Nullable CharonSupervisor predecessor;
  private final Consumer<String> onRepair;
  private @Nullable IOException startFailure;
  private long startFailedAt;
  private boolean removed;

  /**
   * Whether the daemon that was started last has not passed {@link #verify}. A daemon responds over
   * VICI even if it has failed to bind its ports, so a response proves nothing until then.
   */
  private volatile boolean unverified;

  private volatile long unresponsiveSince;

  /**
   * The number of times that this IKE daemon was killed because it had stopped responding. {@link
   * #predecessorHangCount} is the same count for {@link #predecessor}, as of the last health check.
   */
  private final AtomicInteger hangCount = new AtomicInteger();

  private volatile int predecessorHangCount;

  /**
   * Whether the IKE daemon is known to have been running. If so, a later start is reported as a
   * restart instead of a first start.
   */
  private volatile boolean hasRun;

  /** Checks whether the most recently seen daemon process still has its tunnel device. */
  private volatile BooleanSupplier deviceCheck = () -> false;

  public CharonSupervisor(CharonSettings settings, EspBackend configuredEsp) {
    this(settings, configuredEsp, null, _ -> {});
  }

  /**
   * Creates a supervisor without starting the daemon.
   *
   * @param predecessor the daemon that must start first, or null; the order matters because
   *     libipsec numbers tunnel devices in order of creation
   * @param onRepair receives, on any thread, a message about each daemon restart or routing repair
   */
  public CharonSupervisor(
      CharonSettings settings,
      EspBackend configuredEsp,
      @Nullable CharonSupervisor predecessor,
      Consumer<String> onRepair) {
    this.settings = settings;
    this.configuredEsp = configuredEsp;
    this.launcher = new CharonLauncher(settings);
    this.xfrm =
        new XfrmDevice(
            new CommandRunner(settings.launcher()), settings.device(), settings.interfaceId());
    this.queues = new CharonQueueLimiter(new CommandRunner(settings.launcher()));
    this.routing = new CharonRouteRestorer(settings, onRepair);
    this.predecessor = predecessor;
    this.onRepair = onRepair;
  }

  CharonSettings settings() {
    return settings;
  }

  /**
   * Returns the ESP backend of the most recently started daemon, or the configured backend if no
   * daemon has been started.
   */
  public ActiveEspBackend selection() {
    var config = config();
    return config.isEmpty()
        ? new ActiveEspBackend(configuredEsp, null)
        : CharonSettings.parseConfig(config);
  }

  /** Returns the configuration of the most recently started daemon, or an empty string. */
  private String config() {
    try {
      return BoundedFileReader.text(settings.configuration(), MAX_CONFIG_BYTES);
    } catch (IOException neverStarted) {
      return "";
    }
  }

  /** Returns whether the daemon was started with the settings that only a restart can change. */
  private boolean hasCurrentSettings() {
    return selection().satisfies(configuredEsp)
        && config().contains(CharonSettings.COPY_DSCP_COMMENT) == settings.copyDscp();
  }

  /** Returns the backend of {@link #selection}. */
  public EspBackend esp() {
    return selection().backend();
  }

  CharonLog log() {
    return new CharonLog(settings);
  }

  public CharonRouteRestorer routing() {
    return routing;
  }

  public Path socket() {
    return settings.socket();
  }

  /**
   * Returns the daemon's process, or null if no process that was started with this configuration
   * file is running.
   */
  public @Nullable ProcessHandle process() {
    try {
      long pid = Long.parseLong(Files.readString(settings.pid()).strip());
      byte[] environment = Files.readAllBytes(Path.of("/proc/" + pid + "/environ"));
      boolean managed =
          new String(environment, StandardCharsets.UTF_8)
              .contains("STRONGSWAN_CONF=" + settings.configuration());
      return managed ? ProcessHandle.of(pid).filter(ProcessHandle::isAlive).orElse(null) : null;
    } catch (IOException | NumberFormatException notRunning) {
      return null;
    }
  }

  /**
   * Ensures that a responsive daemon is running with its tunnel device and UDP ports, starting one
   * if necessary. A daemon that hangs or has lost its device cannot forward packets, so it is
   * killed first.
   *
   * @return true if a new daemon was started, which has no keys or connections loaded
   */
  public synchronized boolean ensureRunning() throws IOException {
    if (removed) {
      throw new IOException(
          "the IKE daemon was removed because it is no longer in the node's plan");
    }
    var predecessorFailure = checkPredecessor();
    if (predecessorFailure != null && !isIntact()) {
      throw predecessorFailure; // Do not kill this daemon while a replacement cannot be
      // started.
    }
    var running = process();
    if (running == null ? launcher.isResponsive() : checkHealthOrKill(running)) {
      if (unverified && running != null) {
        verify(running); // The daemon responded only after its start had timed out.
      }
      hasRun = true;
      return false;
    }
    if (predecessorFailure != null) {
      throw predecessorFailure;
    }
    if (startFailure != null
        && System.nanoTime() - startFailedAt < CharonLauncher.RETRY_DELAY.toNanos()) {
      throw startFailure;
    }
    if (running == null && hasRun) {
      reportRestart("the IKE daemon exited");
    }
    try {
      launcher.requireBinary();
      unverified = true;
      verify(launch());
      hasRun = true;
      return true;
    } catch (IOException failure) {
      startFailure = failure;
      startFailedAt = System.nanoTime();
      throw failure;
    }
  }

  private ProcessHandle launch() throws IOException {
    if (predecessor == null) {
      return launchPreferred();
    }
    synchronized (predecessor.successorLock) {
      removePlaceholder(); // after a crash of the agent
      return launchPreferred();
    }
  }

  /** Starts the daemon with the first ESP backend that works. */
  private ProcessHandle launchPreferred() throws IOException {
    var esp = prepare();
    if (esp.backend() != EspBackend.USERSPACE) {
      return esp.backend() == EspBackend.KERNEL ? launcher.launch(esp) : launchLibipsec(esp);
    }
    var reason = "the host's strongSwan lacks the ESP plugin of the container images";
    boolean hasPlugin = !settings.isHostDaemon() || settings.checkoutPlugin() != null;
    // One failure may be temporary, and the fallback lasts as long as the daemon.
    for (int attempt = 1; hasPlugin && attempt <= 2; attempt++) {
      try {
        var started = launcher.launch(esp);
        plugin.clear();
        return started;
      } catch (IOException failure) {
        if (process() != null) {
          throw failure; // The daemon is only slow to start.
        }
        reason = "the ESP plugin failed to start: " + log().pluginFailure();
      }
    }
    if (hasPlugin) {
      plugin.persists("using the slower libipsec, because " + reason, null);
    }
    return launchLibipsec(esp.fallBackTo(EspBackend.LIBIPSEC, reason));
  }

  /**
   * Starts the daemon with libipsec, which takes the lowest free device number. The end-to-end
   * daemon must not depend on the direct daemon, so a placeholder occupies that number meanwhile.
   */
  private ProcessHandle launchLibipsec(ActiveEspBackend esp) throws IOException {
    if (!settings.isEndToEnd()) {
      return launcher.launch(esp);
    }
    tryIpLink("add " + HostNetworkSettings.DIRECT_DEVICE + PLACEHOLDER_GROUP + " type bridge");
    try {
      return launcher.launch(esp);
    } finally {
      removePlaceholder();
    }
  }

  private void removePlaceholder() throws IOException {
    tryIpLink("delete" + PLACEHOLDER_GROUP);
  }

  private void tryIpLink(String arguments) throws IOException {
    var command = List.of(("ip link " + arguments).split(" "));
    var _ = new CommandRunner(settings.launcher()).attempt("", command);
  }

  /** Accepts a new daemon if it has its UDP ports and its tunnel device, or else kills it. */
  private void verify(ProcessHandle started) throws IOException {
    try {
      launcher.requirePorts(started);
      requireDevice();
    } catch (IOException incomplete) {
      started.destroyForcibly();
      awaitExit(started);
      throw incomplete;
    }
    routing.onDaemonStarted();
    startFailure = null;
    unverified = false;
  }

  /**
   * Ensures that the IKE daemon that must start before this daemon is running. Returns the error if
   * it cannot be started, and otherwise null. The error is returned instead of thrown, because it
   * does not affect this daemon if it is already running.
   */
  private @Nullable IOException checkPredecessor() {
    if (predecessor != null) {
      try {
        predecessor.ensureRunning();
      } catch (IOException failure) {
        return failure;
      } finally {
        predecessorHangCount = predecessor.hangCount.get();
      }
    }
    return null;
  }

  /** Records the total number of inbound and outbound packets of the daemon's CHILD_SAs. */
  void recordPacketCount(long packets) {
    try {
      queues.recordPacketCount(packets, System.nanoTime() / 1_000_000);
    } catch (IOException noProgram) {
      LOG.atInfo().log("failed to adapt to the load of the IKE daemon: {}", noProgram.getMessage());
    }
  }

  /** Records how many connections the daemon has loaded or is about to load. */
  void recordConnections(int count) {
    queues.recordConnections(count);
  }

  /** Limits the packet queues of libipsec, if necessary by killing it. Call this every second. */
  void limitQueues() {
    var overloaded =
        queues.check(() -> !unverified && esp() == EspBackend.LIBIPSEC ? process() : null);
    if (overloaded != null) {
      synchronized (this) {
        kill(
            overloaded,
            "has queued more packets than it can encrypt, probably for a pod that sends UDP too"
                + " fast");
      }
    }
  }

  /** Records that the daemon has responded on a VICI connection. */
  void markResponsive() {
    unresponsiveSince = 0;
    hasRun = true;
  }

  private void reportRestart(String reason) {
    hasRun = false;
    onRepair.accept(reason + "; restarting it");
  }

  /**
   * Returns whether the IKE daemon needs a health check before the next VICI call. That is the case
   * if it is still starting or has lost its tunnel device. It is also the case if the daemon that
   * starts before it has hung, because the same cause may have hung this daemon.
   */
  boolean needsHealthCheck() {
    return unverified
        || !isIntact()
        || (predecessor != null && predecessor.hangCount.get() != predecessorHangCount);
  }

  /**
   * Returns whether the running daemon still has its tunnel device and uses the current settings.
   * Also returns true if no daemon is running. This method is called every second, so it caches a
   * cheap check for the current daemon process.
   */
  private boolean isIntact() {
    if (deviceCheck.getAsBoolean()) {
      return true;
    }
    var running = process();
    if (running == null) {
      return true;
    }
    var process = new ProcessInspector(running.pid());
    try {
      var esp = selection();
      if (!hasCurrentSettings()) {
        return false;
      }
      if (configuredEsp == EspBackend.AUTO && esp.hasLostKernel()) {
        kernel.persists("using a slower backend, because " + esp.fallbackReason(), null);
      } else {
        kernel.clear();
      }
      if (esp.backend() == EspBackend.KERNEL) {
        deviceCheck = () -> running.isAlive() && process.hasDevice(settings.device());
      } else {
        var tun = process.tun();
        deviceCheck = () -> tun != null && tun.device().equals(settings.device()) && tun.isOpen();
      }
      return deviceCheck.getAsBoolean();
    } catch (IOException exited) {
      return false;
    }
  }

  /** Returns true if the daemon is healthy. Otherwise kills the daemon and returns false. */
  private boolean checkHealthOrKill(ProcessHandle running) throws IOException {
    if (!isIntact()) {
      if (configuredEsp == EspBackend.KERNEL && esp() != EspBackend.KERNEL) {
        try {
          xfrm.testKernelSupport();
        } catch (XfrmDevice.UnsupportedException unsupported) {
          throw kernelEspUnavailable(unsupported);
        }
      }
      // On SIGTERM the daemon notifies its peers, which would otherwise need seconds to
      // detect that it is gone.
      running.destroy();
      running
          .onExit()
          .completeOnTimeout(running, SHUTDOWN_GRACE_PERIOD.toMillis(), TimeUnit.MILLISECONDS)
          .join();
      kill(
          running,
          hasCurrentSettings()
              ? "lost its tunnel device " + settings.device()
              : "was started with another value of ipsec.backend or ipsec.copy-dscp");
      return false;
    }
    var process = new ProcessInspector(running.pid());
    var activity = process.sampleCpu();
    if (launcher.isResponsive(HEALTH_CHECK_TIMEOUT)) {
      unresponsiveSince = 0;
      return true;
    }
    long now = System.nanoTime();
    if (unresponsiveSince == 0) {
      unresponsiveSince = now;
    }
    boolean busy = running.isAlive() && process.sampleCpu().wasActiveSince(activity);
    if (busy && now - unresponsiveSince < BUSY_TIMEOUT.toNanos()) {
      throw new IOException(
          "the IKE daemon (pid %d) is running but does not respond; check whether the host is"
                  .formatted(running.pid())
              + " overloaded");
    }
    hangCount.incrementAndGet();
    kill(running, "stopped responding");
    return false;
  }

  private void kill(ProcessHandle running, String reason) {
    LOG.atWarn().addKeyValue("pid", running.pid()).log("the IKE daemon {}; restarting it", reason);
    reportRestart("the IKE daemon (pid %d) %s".formatted(running.pid(), reason));
    unresponsiveSince = 0;
    running.destroyForcibly();
    awaitExit(running);
  }

  /**
   * Removes the kernel state left by the previous daemon and selects the ESP backend for the next
   * daemon.
   */
  private ActiveEspBackend prepare() throws IOException {
    var selected = new ActiveEspBackend(configuredEsp, null);
    if (!configuredEsp.isInDaemon()) {
      try {
        xfrm.create();
        return new ActiveEspBackend(EspBackend.KERNEL, null);
      } catch (XfrmDevice.UnsupportedException unsupported) {
        if (configuredEsp == EspBackend.KERNEL) {
          throw kernelEspUnavailable(unsupported);
        }
        boolean lost = esp() == EspBackend.KERNEL || selection().hasLostKernel();
        var reason =
            (lost ? ActiveEspBackend.KERNEL_LOST : "kernel ESP is unavailable: ")
                + unsupported.getMessage();
        LOG.info("using userspace ESP because {}", reason);

        selected = selected.fallBackTo(EspBackend.USERSPACE, reason);
      }
    } else if (esp() == EspBackend.KERNEL) {
      xfrm.remove();
    }
    TunAccessCheck.require();
    return selected;
  }

  private static IOException kernelEspUnavailable(IOException cause) {
    return new IOException(
        ("ipsec.backend is set to kernel, but kernel ESP is unavailable (%s); load the modules"
                + " xfrm_interface, esp4 and esp6, or set ipsec.backend = auto")
            .formatted(cause.getMessage()),
        cause);
  }

  /**
   * Kills the daemon if its XFRM states or policies were flushed from the kernel, because the
   * daemon would never notice the loss. Runs an external command.
   */
  synchronized void killIfXfrmFlushed() throws IOException {
    var running = esp() == EspBackend.KERNEL ? process() : null;
    if (running != null && !xfrm.isIntact()) {
      kill(running, "lost its XFRM states or policies, for example because of 'ip xfrm flush'");
    }
  }

  private void requireDevice() throws IOException {
    if (!isIntact()) {
      throw new IOException(
          ("the IKE daemon failed to acquire device %s because another"
                      + " program is using it; stop that program,")
                  .formatted(settings.device())
              + " or remove the device with 'ip link delete'");
    }
  }

  /** Returns whether a daemon has been started in this directory and not removed since. */
  public boolean isInstalled() {
    return Files.exists(settings.configuration());
  }

  /**
   * Stops the daemon and removes its kernel state and configuration, but not its log. The daemon
   * cannot be started again until {@link #allowStart} is called.
   */
  public synchronized void remove() throws IOException {
    removed = true;
    if (isInstalled()) {
      stop();
      routing.remove();
      Files.delete(settings.configuration());
      hasRun = false;
    }
  }

  /**
   * Allows this daemon, and the daemons that must start before it, to be started again after {@link
   * #remove}.
   */
  synchronized void allowStart() {
    removed = false;
    if (predecessor != null) {
      predecessor.allowStart();
    }
  }

  /**
   * Stops the daemon, which tears down all its tunnels. Used for uninstalling and in lab
   * environments.
   */
  public void stop() throws IOException {
    var process = process();
    if (process != null) {
      process.destroy();
      awaitExit(process);
      if (process.isAlive()) {
        process.destroyForcibly();
        awaitExit(process);
      }
    }
    if (esp() == EspBackend.KERNEL) {
      xfrm.remove();
    }

    Files.deleteIfExists(settings.pid());
  }

  private static void awaitExit(ProcessHandle process) {
    process.onExit().completeOnTimeout(process, 5, TimeUnit.SECONDS).join();
  }
}
