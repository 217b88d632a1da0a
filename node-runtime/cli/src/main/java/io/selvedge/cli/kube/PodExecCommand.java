// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DryRunOption;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * A {@code selvedge} command that runs in a pod, together with the local files that it uses.
 *
 * <p>The files are sent before the standard input and are stored in a temporary directory, which is
 * the command's working directory and is removed when the command exits or is terminated.
 */
public final class PodExecCommand {
  private static final int MAX_INPUT_BYTES = 256 << 20;

  /** The options whose files stay in the pod, so that no private key is ever uploaded. */
  private static final Set<String> POD_PATHS =
      Set.of("--config", "--socket", "--enrollment", "--folder", "--key", "--root-key", "--from");

  /** Takes the name of an output file, or an empty word, followed by the command. */
  private static final String WITH_FILES =
      """
      set -e
      directory=/tmp/selvedge-$$-$RANDOM$RANDOM output=$1
      mkdir -m 700 $directory
      trap 'rm -rf $directory' EXIT
      trap 'kill $!; exit 143' TERM
      cd $directory
      while IFS=: read -r size name && [ -n "$size" ]; do
        [[ $name != */* ]] || mkdir -p -- "${name%/*}"
        [[ $name = */ ]] || (umask 077; head -c "$size" >"$name")
      done
      exec 4>&1
      [ -z "$output" ] || exec >&2
      "${@:2}" <&0 &
      wait $!
      [ -z "$output" ] || cat -- "$output" >&4
      """;

  private final List<String> arguments;
  private final ByteArrayOutputStream files = new ByteArrayOutputStream();
  private final Set<String> names = new HashSet<>();
  private byte[] input = new byte[0];
  private @Nullable Path output;

  private PodExecCommand(List<String> arguments) {
    this.arguments = new ArrayList<>(arguments);
  }

  /** Prepares a parsed command, and reads the local files and the standard input that it uses. */
  public static PodExecCommand of(ParseResult call, InputStream stdin) throws IOException {
    var command = new PodExecCommand(call.expandedArgs());
    var line = call.asCommandLineList().getLast();
    var name = line.getCommandSpec().qualifiedName();
    boolean revokes = name.equals("selvedge revoke");
    for (var argument : new LinkedHashSet<>(line.getParseResult().matchedArgs())) {
      var option = argument instanceof OptionSpec spec ? spec.longestName() : "";
      boolean isLocalPath =
          argument.auxiliaryTypes()[0] == Path.class
              && (!POD_PATHS.contains(option) || (revokes && option.equals("--from")));
      boolean isOutput =
          revokes
              ? option.equals("--prepare")
              : name.equals("selvedge authority export") && argument.isPositional();
      for (var value : argument.originalStringValues()) {
        if (value.equals("-")) {
          command.input = read(stdin, "the standard input");
        } else if (isLocalPath && isOutput) {
          if (!DryRunOption.isSetIn(line.getCommandSpec())) {
            command.output = Path.of(value);
          }
          command.replace(value, Path.of(value).getFileName().toString());
        } else if (isLocalPath && Files.exists(Path.of(value))) {
          command.replace(value, command.addFile(Path.of(value)));
        }
      }
    }
    return command;
  }

  /** Adds an option directly after the name of a top-level command. */
  public void addOption(String option) {
    arguments.add(1, option);
  }

  /** Runs the command, streams its output, and returns its exit code. */
  public int run(AgentPodClient pods, AgentPodClient.Pod pod, OutputStream out, OutputStream err)
      throws IOException {
    var command = new ArrayList<String>();
    var bytes = new ByteArrayOutputStream();
    if (files.size() > 0 || output != null) {
      var name = output == null ? "" : output.getFileName().toString();
      command.addAll(List.of("bash", "-c", WITH_FILES, "files", name));
      files.writeTo(bytes);
      bytes.write('\n');
    }
    bytes.write(input);
    var columns = Integer.getInteger("selvedge.columns");
    if (columns != null) {
      command.addAll(List.of("env", "SELVEDGE_COLUMNS=" + columns));
    }
    command.add("selvedge");
    command.addAll(arguments);
    var in = new ByteArrayInputStream(bytes.toByteArray());
    return output == null
        ? pods.exec(pod, command, in, bytes.size(), out, err)
        : AtomicPrivateFileWriter.create(
            output, file -> pods.exec(pod, command, in, bytes.size(), file, err));
  }

  /**
   * Adds a file, or the manifests of a directory, and returns its path in the pod. A relative path
   * is preserved if possible, so that messages show the path that the user typed.
   */
  private String addFile(Path local) throws IOException {
    var path = local.normalize();
    if (path.isAbsolute() || path.startsWith("..") || path.toString().isEmpty()) {
      path =
          Objects.requireNonNullElse(
              local.toAbsolutePath().normalize().getFileName(), Path.of("root"));
    }
    if (!names.add(path.toString()) || path.toString().startsWith("-")) {
      path = Path.of(String.valueOf(names.size())).resolve(path);
    }
    if (!Files.isDirectory(local)) {
      addContent(path, read(local));
      return path.toString();
    }
    files.writeBytes("0:%s/\n".formatted(path).getBytes(StandardCharsets.UTF_8));
    for (var file : manifestsIn(local)) {
      addContent(path.resolve(file.getFileName()), read(file));
    }
    return path.toString();
  }

  /** Returns the manifest files of a directory, sorted by name. */
  private static List<Path> manifestsIn(Path directory) throws IOException {
    try (var all = Files.list(directory)) {
      return all.filter(Files::isRegularFile)
          .filter(file -> file.getFileName().toString().matches("[^.].*\\.(ya?ml|json)"))
          .sorted()
          .toList();
    }
  }

  private void addContent(Path name, byte[] content) {
    if (name.toString().contains("\n")) {
      throw CommandException.usage(
          "the name of %s contains a line break; rename it".formatted(name));
    }
    files.writeBytes((content.length + ":" + name + "\n").getBytes(StandardCharsets.UTF_8));
    files.writeBytes(content);
  }

  private static byte[] read(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return read(in, file.toString());
    }
  }

  private void replace(String local, String remote) {
    for (int i = arguments.size() - 1; i > 0; i--) {
      var word = arguments.get(i);
      if (word.matches("(-[a-z]=?|--[a-z-]+=)?" + Pattern.quote(local))) {
        arguments.set(i, word.substring(0, word.length() - local.length()) + remote);
        return;
      }
    }
  }

  private static byte[] read(InputStream in, String name) throws IOException {
    var bytes = in.readNBytes(MAX_INPUT_BYTES + 1);
    if (bytes.length > MAX_INPUT_BYTES) {
      throw CommandException.usage(
          "%s is larger than %d MiB; run the command on the node's host"
              .formatted(name, MAX_INPUT_BYTES >> 20));
    }
    return bytes;
  }
}
