// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.ip.DeviceCounters;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.paths.MeteredUplinkBudget;
import io.selvedge.paths.MeteredUplinkBudget.CounterReading;
import io.selvedge.paths.MeteredUplinkBudget.Usage;
import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Measures the data usage of a metered network interface, and persists the usage across restarts
 * and reboots. Not thread-safe.
 */
final class UplinkDataUsageMeter {
  private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");

  /**
   * The approximate maximum number of writes to the usage file per month. The file is written each
   * time another 1/500 of the data budget is used, so a power failure loses at most that much
   * recorded usage.
   */
  private static final int MAX_WRITES = 500;

  private final String device;
  private final MeteredUplinkBudget budget;
  private final Path file;
  private @Nullable Usage usage;
  private @Nullable Usage written;

  UplinkDataUsageMeter(String device, MeteredUplinkBudget budget, Path directory) {
    this.device = device;
    this.budget = budget;
    this.file = directory.resolve("used-" + device);
  }

  private static @Nullable Usage read(Path file) throws IOException {
    try {
      var fields = BoundedFileReader.head(file, 256).strip().split(" ", -1);
      return fields.length == 4
          ? new Usage(
              LocalDate.parse(fields[0]),
              Long.parseLong(fields[1]),
              new CounterReading(fields[2], Long.parseLong(fields[3])))
          : null;
    } catch (NoSuchFileException | DateTimeException | NumberFormatException none) {
      return null;
    }
  }

  /**
   * Returns the usage in the current billing period, or null if the interface has never been
   * present.
   */
  @Nullable Usage usage() {
    return usage;
  }

  boolean isExhausted() {
    return usage != null && budget.isExhausted(usage);
  }

  /**
   * Reads the interface counters and updates the usage. The usage in memory is updated even if the
   * file cannot be written.
   */
  void update(LocalDate today) throws IOException {
    if (usage == null) {
      usage = written = read(file);
    }
    var before = usage;
    var reading = reading();
    if (reading == null && before == null) {
      return;
    }
    var now =
        before == null
            ? budget.first(Objects.requireNonNull(reading), today)
            : budget.after(before, Objects.requireNonNullElse(reading, before.last()), today);
    usage = now;
    var known = written;
    if (known == null
        || !known.since().equals(now.since())
        || !known.last().counterId().equals(now.last().counterId())
        || budget.isExhausted(known) != budget.isExhausted(now)
        || (!budget.isExhausted(known)
            && now.bytes() - known.bytes() > budget.bytes() / MAX_WRITES)) {
      AtomicFile.write(
          file,
          "%s %d %s %d%n"
              .formatted(now.since(), now.bytes(), now.last().counterId(), now.last().bytes()));
      written = now;
    }
  }

  private @Nullable CounterReading reading() throws IOException {
    var link = NetworkInterface.getByName(device);
    var counters = DeviceCounters.read().get(device);
    return link == null || counters == null
        ? null
        : new CounterReading(
            Files.readString(BOOT).strip() + "/" + link.getIndex(),
            counters.receivedBytes() + counters.sentBytes());
  }
}
