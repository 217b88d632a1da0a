// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ConfirmationPrompt;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.node.RevocationReceiver;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code selvedge revoke --from}, which needs only the local node. */
@Command(
    name = "revoke",
    description = {
      "Permanently revoke the keys of a node with a prepared revocation.",
      "To prepare one, run 'selvedge revoke NODE --prepare FILE' on a cloud node."
    },
    footer = "  selvedge revoke --from edge9.revocation")
public final class LocalRevokeCommand extends CliCommand {
  public static final String FROM_HELP =
      "Pass a prepared revocation to the local node, which spreads it even without the cloud. Use -"
          + " for the standard input.";

  private static final int MAX_FILE_BYTES = 4096;
  private static final int MAX_POLLS = 150;
  private static final long POLL_MILLIS = 200;

  @Option(names = "--from", required = true, paramLabel = "FILE", description = FROM_HELP)
  private Path from = Path.of("");

  @Mixin private NodeSocketClient node;
  @Mixin private ConfirmationPrompt prompt;
  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return apply(from, node.requirePath(), prompt, dryRun, out());
  }

  /** Returns the content of the file for a prepared revocation: one line, which can be pasted. */
  public static byte[] content(SignedRecord revocation) {
    return (revocation.bytes().hex() + "\n").getBytes(StandardCharsets.US_ASCII);
  }

  /** Passes a prepared revocation to a node, and waits until the node has applied it. */
  public static int apply(
      Path file, Path socket, ConfirmationPrompt prompt, DryRunOption dryRun, PrintWriter out)
      throws IOException, InterruptedException {
    var record = read(file);
    if (!(record.decodePayload() instanceof Revocation(var key, _, var owner)) || owner == null) {
      throw invalid(file);
    }
    var target = "key %.8s of %s".formatted(key, owner.name());
    if (dryRun.isSet()) {
      return dryRun.report(out, "would permanently revoke " + target);
    }
    prompt.confirm("permanently revoke " + target);
    for (int i = 0; i < MAX_POLLS; i++) {
      if (Boolean.TRUE.equals(
          NodeSocketClient.line(socket, RevocationReceiver.request(record)).get("applied"))) {
        CommandResultPrinter.print(
            out,
            "revoked " + target,
            "this node passes the revocation on to its peers, and to the cloud when it is"
                + " reachable");
        return ExitCode.DONE.code();
      }
      Thread.sleep(POLL_MILLIS);
    }
    throw CommandException.failed(
        "the node has not applied the revocation of %s; run 'selvedge doctor', and try again"
            .formatted(target));
  }

  private static SignedRecord read(Path file) throws IOException {
    try (var in = file.toString().equals("-") ? System.in : Files.newInputStream(file)) {
      var text = new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.US_ASCII);
      return SignedRecord.parse(Bytes.ofHex(text.replaceAll("\\s", "")));
    } catch (MalformedRecordException | IllegalArgumentException _) {
      throw invalid(file);
    }
  }

  private static CommandException invalid(Path file) {
    return CommandException.usage(
        file
            + " is not a prepared revocation; create one with 'selvedge revoke NODE --prepare FILE'"
            + " on a cloud node");
  }
}
