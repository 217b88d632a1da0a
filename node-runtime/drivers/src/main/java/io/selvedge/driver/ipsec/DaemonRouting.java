// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.Commands;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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
 * The rule of an IKE daemon and the routes in its table, whose loss it does not notice. The routes
 * of paths stand before them; they carry when those are gone and no node runs. By ip(8); for any
 * thread.
 */
public final class DaemonRouting {
    private static final Logger LOG = LoggerFactory.getLogger(DaemonRouting.class);

    private static final Pattern DESTINATION = Pattern.compile("([\\p{XDigit}.:]+)(/\\d+)? ");

    /**
     * Before each look that follows the first: a program may fail, a listing may lack a child, and
     * the daemon does not say whether it has laid a route.
     */
    private static final List<Duration> PAUSES =
            List.of(Duration.ofSeconds(3), Duration.ofSeconds(6));

    private final CharonSettings settings;
    private final Commands host;
    private final Consumer<String> healed;

    /** At first, for nobody listened while no node ran. */
    private final AtomicBoolean doubted = new AtomicBoolean(true);

    private final Deque<Duration> pauses = new ArrayDeque<>();
    private long lookedAt;

    /** The routes of which the daemon was reminded at the last look. */
    private Set<Cidr> awaited = Set.of();

    DaemonRouting(CharonSettings settings, Consumer<String> healed) {
        this.settings = settings;
        this.host = new Commands(settings.launcher());
        this.healed = healed;
    }

    public int table() {
        return settings.table();
    }

    /**
     * Something may have gone: it is looked at when the daemon next lists its associations, and
     * twice later.
     */
    public void doubt() {
        doubted.set(true);
    }

    /** A daemon that has just started has laid its rule, and has no route yet. */
    void fresh() {
        doubted.set(false);
    }

    /** If in doubt, puts back what is missing, and does nothing else; blocks. */
    synchronized void keep(List<IkeSa> listed, Supplier<Esp> esp) {
        if (!takeLook(System.nanoTime())) {
            return;
        }
        var routed = new HashSet<Cidr>();
        if (esp.get() == Esp.USERSPACE) { // to an XFRM interface it lays none
            listed.forEach(each -> each.children().forEach(child -> routed.addAll(child.remote())));
        }
        try {
            var lost = restore(routed);
            if (!lost.isEmpty()) {
                var said =
                        "the IKE daemon had lost %s; put back".formatted(String.join(", ", lost));
                LOG.info(said);
                healed.accept(said);
            }
        } catch (IOException cannot) {
            LOG.warn("the IKE daemon's routes are not put back: {}", cannot.getMessage());
        }
    }

    private boolean takeLook(long now) {
        if (doubted.getAndSet(false)) {
            pauses.clear();
            pauses.addAll(PAUSES);
        } else if (pauses.isEmpty() || now - lookedAt < pauses.getFirst().toNanos()) {
            return false;
        } else {
            pauses.removeFirst();
        }
        lookedAt = now;
        return true;
    }

    /**
     * One that was killed has left its rule; where its table has routes, that is another's by now.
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

    /** Returns what was missing and is seen to be back, in words. */
    private List<String> restore(Set<Cidr> routed) throws IOException {
        var table = Integer.toString(settings.table());
        var priority = Integer.toString(settings.tablePriority());
        var lost = new ArrayList<String>();
        var missing = new HashSet<>(routed);
        for (var family : List.of("-4", "-6")) {
            var rule = ip(family, "rule", "show", "priority", priority, "table", table);
            if (rule.exit() != 0) {
                continue; // a kernel without IPv6
            }
            if (rule.stdout().isBlank()) {
                host.run("", "ip", family, "rule", "add", "priority", priority, "table", table);
                lost.add("its IPv%s rule %s".formatted(family.substring(1), priority));
            }
            if (missing.stream().anyMatch(to -> to.isV6() == family.equals("-6"))) {
                missing.removeAll(routes(family, table));
            }
        }
        long back =
                awaited.stream().filter(to -> routed.contains(to) && !missing.contains(to)).count();
        if (back > 0) {
            lost.add("%d of its routes in table %s".formatted(back, table));
        }
        awaited = missing;
        if (!missing.isEmpty()) {
            LOG.warn(
                    "the IKE daemon lacks {} of its routes in table {}, and is asked to lay them again",
                    missing.size(),
                    table);
            remind();
        }
        return lost;
    }

    /**
     * The daemon lays all routes of a device again when that gets an address. So they stay its own,
     * and none outlives its child.
     */
    private void remind() throws IOException {
        var comesAndGoes =
                """
                address replace 127.83.0.1/32 dev %1$s
                address delete 127.83.0.1/32 dev %1$s
                """
                        .formatted(settings.device());
        host.run(comesAndGoes, "ip", "-batch", "-");
    }

    /** Without any route there may be no such table, which is an error to ip(8). */
    private Set<Cidr> routes(String family, String table) throws IOException {
        var listed = ip(family, "route", "show", "table", table, "dev", settings.device());
        return listed.stdout()
                .lines()
                .map(DESTINATION::matcher)
                .filter(Matcher::lookingAt)
                .map(to ->
                        to.group(2) == null
                                ? IpAddress.parse(to.group(1)).asCidr()
                                : Cidr.parse(to.group(1) + to.group(2)))
                .collect(Collectors.toSet());
    }

    private Commands.Output ip(String... arguments) throws IOException {
        var command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(arguments));
        return host.attempt(Map.of(), "", command);
    }
}
