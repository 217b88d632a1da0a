// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.selvedge.cli.Selvedge;
import io.selvedge.devtools.DevTools;
import io.selvedge.lab.Await;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the commands of the pages in {@code docs/getting-started}. Requires root.
 *
 * <ul>
 *   <li>The lab tutorial is run in order, and its exit codes and output are compared with the page.
 *   <li>The demo page must show the commands that {@link DemoIT} runs.
 *   <li>The Kubernetes page must show the command that {@link HelmIT} tests. Its {@code selvedge}
 *       commands are only parsed, and its other {@code kubectl} and {@code skopeo} commands are not
 *       checked.
 * </ul>
 */
@Tag("lab")
class GettingStartedIT {
  private static final Path PAGES = LabUnderTest.checkout().resolve("docs/getting-started");
  private static final String LAB = "guide";
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(2);

  /** Matches the commands that change nothing, which may be repeated until the lab converges. */
  private static final Pattern READ_ONLY =
      Pattern.compile(
          "\\./selvedge (lab status|lab exec \\S+ -- ping|doctor|why-not|service|history)\\b");

  @TempDir private Path directory = Path.of("");

  @Test
  void everyPageIsTested() throws IOException {
    try (var pages = Files.list(PAGES)) {
      assertThat(pages.map(page -> page.getFileName().toString()))
          .containsExactlyInAnyOrder(
              "run-the-demo.md", "explore-a-lab.md", "install-on-kubernetes.md");
    }
  }

  @Test
  void demoPageShowsTheCommandsOfDemoIT() throws IOException {
    assertThat(scripts("run-the-demo.md"))
        .containsExactly("./selvedge demo\n", "./selvedge demo --clusters\n");
  }

  @Test
  void kubernetesPageAndReadmeShowTheInstallCommand() throws IOException {
    var command = "selvedge install --registry registry.example/selvedge\n";
    assertThat(scripts("install-on-kubernetes.md")).contains(command);
    assertThat(LabUnderTest.checkout().resolve("README.md")).content().contains(command);
  }

  @Test
  void cliAcceptsTheCommandsOfTheKubernetesPage() throws IOException {
    var lines = String.join("", scripts("install-on-kubernetes.md")).lines().toList();
    var commands = lines.stream().filter(line -> line.matches("(kubectl )?selvedge .*")).toList();
    assertThat(commands).contains("selvedge connectivity test");
    for (var command : commands) {
      var arguments = command.replaceFirst("(kubectl )?selvedge ", "").split(" ", -1);
      assertThatCode(() -> Selvedge.commandLine(arguments).parseArgs(arguments))
          .as(command)
          .doesNotThrowAnyException();
    }
    // This command exists only in a checkout, so the product's parser does not know it.
    assertThat(lines)
        .filteredOn(line -> line.startsWith("./selvedge"))
        .containsExactly("./selvedge release");
    var help = JvmCommand.of(DevTools.class.getName(), List.of("release", "--help"));
    assertThat(ProcessRunner.runOrThrow(help, "")).contains("Usage: selvedge release");
  }

  @Test
  void labTutorialWorksAsShown() throws IOException {
    var steps = steps("explore-a-lab.md");
    assertThat(steps).filteredOn(step -> !step.shownOutput().isEmpty()).hasSizeGreaterThan(10);
    Files.createSymbolicLink(
        directory.resolve("examples"), LabUnderTest.checkout().resolve("examples"));
    writeLauncher();
    var session = LabLifecycleManager.of(LAB, new ProgressPrinter(System.out));
    session.down();
    try {
      steps.forEach(this::runAndCheck);
      assertThat(LabLifecycleManager.isUp(LAB)).as("the lab is still running at the end").isFalse();
    } finally {
      session.down();
    }
  }

  private void runAndCheck(TutorialStep step) {
    var script = "exec 2>&1\n" + step.script();
    var command = List.of("env", "--chdir=" + directory, "bash", "-ec", script);
    var results = new ArrayList<>(List.of(ProcessRunner.run(command, "")));
    if (!isAsShown(step, results.getLast()) && READ_ONLY.matcher(step.script()).lookingAt()) {
      Await.until(
          RETRY_TIMEOUT,
          () -> {
            results.add(ProcessRunner.run(command, ""));
            return isAsShown(step, results.getLast());
          });
    }
    var result = results.getLast();
    var transcript = "$ " + step.script() + result.out();
    System.out.print(transcript);
    assertThat(result.code()).as("exit code of%n%s", transcript).isEqualTo(step.exitCode());
    assertThat(step.missingLines(result.out()))
        .as("lines of the page that are missing in%n%s", transcript)
        .isEmpty();
  }

  private static boolean isAsShown(TutorialStep step, ProcessRunner.Result result) {
    return result.code() == step.exitCode() && step.missingLines(result.out()).isEmpty();
  }

  /**
   * Writes a substitute for {@code ./selvedge} that runs the build under test. It adds {@code
   * --lab}, because the default lab may belong to the user, and other tests would select it.
   */
  private void writeLauncher() throws IOException {
    var java = new ArrayList<>(JvmCommand.of(DevTools.class.getName(), List.of()));
    java.add(1, "-Dselvedge.lab.stretch=" + System.getProperty("selvedge.lab.stretch", "1"));
    var quoted = java.stream().map(word -> "'" + word + "'").collect(joining(" "));
    var launcher =
        Files.writeString(
            directory.resolve("selvedge"),
            """
            #!/usr/bin/env bash
            options=()
            while [ $# -gt 0 ] && [ "$1" != -- ]; do options+=("$1"); shift; done
            exec %s "${options[@]}" --lab %s "$@"
            """
                .formatted(quoted, LAB));
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
  }

  private static List<String> scripts(String page) throws IOException {
    return steps(page).stream().map(TutorialStep::script).toList();
  }

  private static List<TutorialStep> steps(String page) throws IOException {
    return TutorialStep.parse(Files.readString(PAGES.resolve(page)));
  }
}
