// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import com.typesafe.config.ConfigRenderOptions;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.nft.NftCommand;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.IoSupplier;
import io.selvedge.node.diagnostics.TunnelFlightRecordWriter;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.socket.LineProtocolClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge support-bundle}, which collects a node's diagnostic data in a zip
 * file. The command reads no key files, and redacts anything that looks like a secret.
 */
@Command(
    name = "support-bundle",
    description = {
      "Collect diagnostic data from this host in a zip file. Includes the node's status,"
          + " configuration, logs, routes, firewall rules and tunnels.",
      "The file contains IP addresses and node names, but no keys, passwords,"
          + " tokens or invitations."
    },
    footer = "  selvedge support-bundle --to edge1.zip")
public final class SupportBundleCommand extends CliCommand {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final int LOG_MAX = 2 << 20;
  private static final Pattern SECRET =
      Pattern.compile(
          "(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*-----|\\z)"
              + "|selvedge-cluster-[\\w-]{40,}|selvedge-join-[\\w-]+"
              + "|\\beyJ[\\w-]+\\.[\\w.-]+"
              + "|(?<=(?i:password)=)[^&\\s\"]+"
              + "|(?<=://)[^/@\\s:]+:[^/@\\s]+(?=@)");

  @Mixin private NodeConfigOption node;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "FILE",
      description = "Zip file to write, or '-' for standard output.")
  private String to = "";

  @Override
  public Integer call() throws IOException {
    var missing = new ArrayList<String>();
    var bytes = collect(node.settings(), List.of(), null, missing);
    if (to.equals("-")) {
      System.out.write(bytes);
    } else {
      AtomicFile.writeSecret(Path.of(to), bytes);
    }
    CommandResultPrinter.print(
        err(),
        "wrote a support bundle of %d kB%s"
            .formatted(
                bytes.length / 1000,
                missing.isEmpty() ? "" : "; could not collect: " + String.join(", ", missing)),
        "the bundle contains the IP addresses and node names of this"
            + " fabric: review it before you share it");
    return ExitCode.DONE.code();
  }

  /**
   * Returns the zipped bundle of a node on this host.
   *
   * @param prefix the words that run a program in the node's network namespace
   * @param log the node's log file, or null to read the systemd journal
   * @param missing receives the names of the files that could not be collected
   */
  public static byte[] collect(
      NodeSettings settings, List<String> prefix, @Nullable Path log, List<String> missing)
      throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var zip = new ZipOutputStream(bytes)) {
      for (var source : sources(settings, new CommandRunner(prefix, TIMEOUT), log).entrySet()) {
        String text;
        try {
          text = source.getValue().get();
        } catch (IOException failed) {
          text = "could not be collected: " + failed.getMessage() + "\n";
          missing.add(source.getKey());
        }
        zip.putNextEntry(new ZipEntry(source.getKey()));
        zip.write(redacted(text).getBytes(StandardCharsets.UTF_8));
      }
    }
    return bytes.toByteArray();
  }

  /** Replaces private keys, tokens, invitations and passwords in a text. */
  public static String redacted(String text) {
    return SECRET.matcher(text).replaceAll("REDACTED");
  }

  private static SortedMap<String, IoSupplier<String>> sources(
      NodeSettings settings, CommandRunner host, @Nullable Path log) {
    var sources = new TreeMap<String, IoSupplier<String>>();
    sources.put("version.txt", VersionCommand::line);
    sources.put(
        "settings.conf",
        () -> settings.all().root().render(ConfigRenderOptions.concise().setFormatted(true)));
    Map.of(
            "status.json",
            "status",
            "checks.json",
            "GET /v1/checks",
            "metrics.txt",
            "metrics",
            "agent.log",
            "log")
        .forEach((file, line) ->
            sources.put(
                file,
                () ->
                    new String(
                        new LineProtocolClient(settings.socket(), TIMEOUT).request(line),
                        StandardCharsets.UTF_8)));
    sources.put(
        "host/kernel.txt",
        outputOf(host, "cat", "/proc/version", "/proc/loadavg", "/proc/meminfo"));
    sources.put("host/addresses.txt", outputOf(host, "ip", "-s", "-d", "address"));
    sources.put("host/routes.txt", outputOf(host, "ip", "route", "show", "table", "all"));
    sources.put("host/rules.txt", outputOf(host, "ip", "rule"));
    sources.put("host/rules6.txt", outputOf(host, "ip", "-6", "rule"));
    sources.put("host/nftables.txt", () -> new NftCommand(host).list("ruleset"));
    sources.put(
        "host/sysctl.txt",
        outputOf(host, "sysctl", "-a", "-r", "forward|rp_filter|accept_ra$|conntrack_(max|count)"));
    sources.put("host/sockets.txt", outputOf(host, "ss", "-tulnp"));

    if (log != null) {
      sources.put("node.log", () -> BoundedFileReader.tail(log, LOG_MAX));
    } else if (!NodeSocketClient.runsInPod()) {
      sources.put(
          "node.log",
          outputOf(host, "journalctl", "--unit=selvedge", "--lines=5000", "--no-pager"));
    }
    var flights = settings.dataDir().resolve(TunnelFlightRecordWriter.DIRECTORY);
    for (var name : Objects.requireNonNullElse(flights.toFile().list(), new String[0])) {
      sources.put(
          TunnelFlightRecordWriter.DIRECTORY + "/" + name,
          () -> BoundedFileReader.tail(flights.resolve(name), LOG_MAX));
    }
    for (var daemon : CharonSettings.all(settings.dataDir(), settings.charon()).reversed()) {
      var name = daemon.directory().getFileName();
      if (Files.exists(daemon.directory())) {
        sources.put(name + "/log.txt", () -> BoundedFileReader.tail(daemon.log(), LOG_MAX));
        sources.put(
            name + "/associations.txt",
            outputOf(
                host,
                SwanctlCommand.command(daemon, List.of("--list-sas")).toArray(String[]::new)));
      }
    }
    return sources;
  }

  private static IoSupplier<String> outputOf(CommandRunner host, String... command) {
    return () -> host.run("", command);
  }
}
