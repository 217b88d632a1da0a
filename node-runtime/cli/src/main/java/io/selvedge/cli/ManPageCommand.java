// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CliCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** Implements {@code selvedge man}, which generates man pages from the help of all commands. */
@Command(
    name = "man",
    description = "Generate a man page for each command.",
    footer = "  selvedge man --to /usr/local/share/man/man1")
final class ManPageCommand extends CliCommand {
  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description = "Output directory. It is created if it does not exist.")
  private Path directory = Path.of("");

  @Override
  public Integer call() throws IOException {
    int pages = write(Selvedge.commandLine());
    return done("wrote %d man pages to %s".formatted(pages, directory), "start with: man selvedge");
  }

  private int write(CommandLine command) throws IOException {
    Files.writeString(
        Files.createDirectories(directory).resolve(name(command) + ".1"), page(command));
    int pages = 1;
    for (var each : visibleSubcommands(command)) {
      pages += write(each);
    }
    return pages;
  }

  private static String page(CommandLine command) {
    var spec = command.getCommandSpec();
    var usage = spec.usageMessage();
    var help =
        new CommandLine.Help(spec, CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
    var page =
        new StringBuilder(
            ".TH %s 1 \"\" Selvedge\n".formatted(name(command).toUpperCase(Locale.ROOT)));
    page.append(".SH NAME\n%s \\- %s".formatted(name(command), line(usage.description()[0])));
    page.append(".SH SYNOPSIS\n").append(line(help.synopsis(0).strip().replaceAll("\\s+", " ")));
    page.append(".SH DESCRIPTION\n").append(line(String.join(" ", usage.description())));
    page.append(".SH OPTIONS\n");
    for (var each : spec.args()) {
      var label =
          each instanceof OptionSpec option
              ? String.join(", ", option.names())
                  + (option.arity().max() == 0 ? "" : " " + option.paramLabel())
              : each.paramLabel();
      page.append(entry(label, String.join(" ", each.description())));
    }
    if (!visibleSubcommands(command).isEmpty()) {
      page.append(".SH COMMANDS\n");
      visibleSubcommands(command)
          .forEach(each ->
              page.append(
                  entry(
                      name(each) + "(1)", each.getCommandSpec().usageMessage().description()[0])));
    }
    if (!usage.exitCodeList().isEmpty()) {
      page.append(".SH EXIT STATUS\n");
      usage.exitCodeList().forEach((code, meaning) -> page.append(entry(code.strip(), meaning)));
    }
    page.append(".SH EXAMPLES\n.nf\n");
    Stream.of(usage.footer()).forEach(example -> page.append(line(example)));
    return page + ".fi\n";
  }

  private static List<CommandLine> visibleSubcommands(CommandLine command) {
    return command.getSubcommands().values().stream()
        .filter(each -> !each.getCommandSpec().usageMessage().hidden())
        .toList();
  }

  private static String name(CommandLine command) {
    return command.getCommandSpec().qualifiedName("-");
  }

  private static String entry(String label, String text) {
    return ".TP\n\\fB" + line(label).strip() + "\\fR\n" + line(text);
  }

  /**
   * Escapes a line of text, so that roff does not interpret it and commands can be copied from the
   * rendered page.
   */
  private static String line(String text) {
    return "\\&"
        + text.replace("%%", "%").replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq")
        + "\n";
  }
}
