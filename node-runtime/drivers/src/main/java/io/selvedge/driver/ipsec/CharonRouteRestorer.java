// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.CommandRunner;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.IoSupplier;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the routing rule of an IKE daemon and the routes in its table, because the daemon does
 * not notice when they are deleted.
 *
 * <p>These routes are a fallback. Traffic normally follows the routes that the node agent installs
 * for healthy paths. It uses the daemon's routes if the agent's routes are lost while the agent is
 * not running. Uses ip(8). Thread-safe.
 */
public final class CharonRouteRestorer {
  private static final Logger LOG = LoggerFactory.getLogger(CharonRouteRestorer.class);
  private final FailureReporter reporter =
      new FailureReporter("ike-routes", "restart the node agent");

  private static final Pattern DESTINATION = Pattern.compile("([\\p{XDigit}.:]+)(/\\d+)? ");

  /**
   * The delays before the two repeated checks of the IKE daemon's routes. One check is not enough,
   * because a command can fail, an SA listing can miss a CHILD_SA, and the daemon does not confirm
   * that it has installed a route.
   */
  private static final List<Duration> RECHECK_DELAYS =
      List.of(Duration.ofSeconds(3), Duration.ofSeconds(6));

  private final CharonSettings settings;
  private final CommandRunner host;
  private final Consumer<String> onRepair;

  /**
   * Whether the IKE daemon's routes and routing rule must be checked. Initially true, because they
   * may have been deleted while the node agent was not running.
   */
  private final AtomicBoolean checkRequested = new AtomicBoolean(true);

  private final Deque<Duration> pendingDelays = new ArrayDeque<>();
  private long checkedAt;

  /** The missing routes that the daemon was prompted to reinstall during the last check. */
  private Set<Cidr> pendingRoutes = Set.of();

  CharonRouteRestorer(CharonSettings settings, Consumer<String> onRepair) {
    this.settings = settings;
    this.host = new CommandRunner(settings.launcher());
    this.onRepair = onRepair;
  }

  public int table() {
    return settings.table();
  }

  /**
   * Requests a check for deleted routes or a deleted routing rule of the IKE daemon. The check runs
   * the next time that the daemon's SAs are listed, and twice more after that.
   */
  public void requestCheck() {
    checkRequested.set(true);
  }

  /**
   * Cancels the pending check after a daemon start. A new daemon has just installed its routing
   * rule and has no routes yet.
   */
  void onDaemonStarted() {
    checkRequested.set(false);
  }

  /**
   * Restores the missing routing rule and routes if a check is due. Blocks while running ip(8).
   *
   * @param listAgain shows whether a route is missing only because its tunnel has just ended
   */
  synchronized void repairIfDue(
      List<IkeSa> listed, IoSupplier<List<IkeSa>> listAgain, Supplier<EspBackend> esp) {
    if (!startCheckIfDue(System.nanoTime())) {
      return;
    }
    try {
      // The daemon installs no routes for an XFRM interface.
      var lost = restore(esp.get().isInDaemon() ? destinations(listed) : Set.of(), listAgain);
      reporter.clear();
      if (!lost.isEmpty()) {
        var message =
            "restored missing routing state of the IKE daemon: %s"
                .formatted(String.join(", ", lost));
        LOG.info(message);
        onRepair.accept(message);
      }
    } catch (IOException failure) {
      reporter.occurred("failed to restore the IKE daemon's routes", failure);
      if (pendingDelays.isEmpty()) {
        pendingDelays.add(RECHECK_DELAYS.getLast());
      }
    }
  }

  private static Set<Cidr> destinations(List<IkeSa> sas) {
    return sas.stream()
        .flatMap(each -> each.children().stream())
        .flatMap(child -> child.remote().stream())
        .collect(Collectors.toSet());
  }

  private boolean startCheckIfDue(long now) {
    if (checkRequested.getAndSet(false)) {
      pendingDelays.clear();
      pendingDelays.addAll(RECHECK_DELAYS);
    } else if (pendingDelays.isEmpty() || now - checkedAt < pendingDelays.getFirst().toNanos()) {
      return false;
    } else {
      pendingDelays.removeFirst();
    }
    checkedAt = now;
    return true;
  }

  /**
   * Deletes the routing rule that a killed daemon leaves behind. The rule is retained if its table
   * has routes, because another program is then using the table.
   */
  void remove() throws IOException {
    var table = Integer.toString(settings.table());
    for (var family : List.of("-4", "-6")) {
      if (ip(family, "route", "show", "table", table).stdout().isBlank()) {
        var _ =
            ip(
                family,
                "rule",
                "del",
                "priority",
                Integer.toString(settings.tablePriority()),
                "table",
                table);
      }
    }
  }

  /**
   * Restores missing routing state, and returns a description of each item that is confirmed to be
   * restored.
   */
  private List<String> restore(Set<Cidr> routed, IoSupplier<List<IkeSa>> listAgain)
      throws IOException {
    var table = Integer.toString(settings.table());
    var priority = Integer.toString(settings.tablePriority());
    var lost = new ArrayList<String>();
    var missing = new HashSet<>(routed);
    for (var family : List.of("-4", "-6")) {
      var rule = ip(family, "rule", "show", "priority", priority, "table", table);
      if (rule.exit() != 0) {
        continue; // the kernel has no IPv6
      }
      if (rule.stdout().isBlank()) {
        host.run("", "ip", family, "rule", "add", "priority", priority, "table", table);
        lost.add("IPv%s rule with priority %s".formatted(family.substring(1), priority));
      }
      if (missing.stream().anyMatch(to -> to.isV6() == family.equals("-6"))) {
        missing.removeAll(routes(family, table));
      }
    }
    long restored =
        pendingRoutes.stream().filter(to -> routed.contains(to) && !missing.contains(to)).count();
    if (restored > 0) {
      lost.add("%d routes in table %s".formatted(restored, table));
    }
    if (!missing.isEmpty()) {
      // A needless repair would stall all daemons of a connector, which reinstall every route.
      missing.retainAll(destinations(listAgain.get()));
    }
    pendingRoutes = missing;
    if (!missing.isEmpty()) {
      LOG.info(
          "{} routes of the IKE daemon are missing from table {};"
              + " prompting the daemon to reinstall them",
          missing.size(),
          table);
      triggerReinstall();
    }
    return lost;
  }

  /**
   * Makes the IKE daemon reinstall its routes, by briefly adding an address to the tunnel device;
   * the daemon reinstalls routes after any address change. The routes are not added directly,
   * because the daemon would not delete them when their CHILD_SAs are deleted.
   */
  private void triggerReinstall() throws IOException {
    var script =
        """
        address replace 127.83.0.1/32 dev %1$s
        address delete 127.83.0.1/32 dev %1$s
        """
            .formatted(settings.device());
    host.run(script, "ip", "-batch", "-");
  }

  /**
   * Returns the destinations routed to the tunnel device in a table. Errors are ignored, because
   * ip(8) can fail for a table that has no routes.
   */
  private Set<Cidr> routes(String family, String table) throws IOException {
    var listed = ip(family, "route", "show", "table", table, "dev", settings.device());
    return listed
        .stdout()
        .lines()
        .map(DESTINATION::matcher)
        .filter(Matcher::lookingAt)
        .map(to ->
            to.group(2) == null
                ? IpAddress.parse(to.group(1)).asCidr()
                : Cidr.parse(to.group(1) + to.group(2)))
        .collect(Collectors.toSet());
  }

  private CommandRunner.Output ip(String... arguments) throws IOException {
    return host.attempt("", ImmutableCopies.concat(List.of("ip"), List.of(arguments)));
  }
}
