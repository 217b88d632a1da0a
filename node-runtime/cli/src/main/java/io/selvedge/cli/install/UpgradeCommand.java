// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code selvedge upgrade}, which upgrades the Helm release and retains its values. */
@Command(
    name = "upgrade",
    description = {
      "Upgrade Selvedge in a Kubernetes cluster to the version of this program.",
      "Retains the Helm values, applies the CRDs, runs Helm and waits until every reachable node is"
          + " updated. With --dry-run, prints the Helm values."
    },
    footer = {
      "  selvedge upgrade",
      "  selvedge upgrade --set monitoring.rules=true",
      "  selvedge upgrade --authority-node cloud2,cloud3,cloud4"
    })
public final class UpgradeCommand extends CliCommand {
  @Mixin private HelmValueOptions given;

  @Mixin private HelmReleaseOptions options;

  @Override
  public Integer call() throws IOException, InterruptedException {

    try (var session = new HelmReleaseSteps(options, err())) {
      var release = session.readRelease();
      var installed = release.requireDeployed();
      var facts = session.cluster().readFacts();
      var values = session.values(release, given);
      given.setAuthorityNodes(values);
      HelmReleaseSteps.requireNoProblems(HelmValueDetector.rejectedChanges(facts, values));
      var failed =
          session.report(PreflightChecks.checkTools(facts, session.probe(List.of())), given);
      var version = session.chart().appVersion();
      if (options.dryRun.isSet()) {
        out().print(values.toYaml());
        out().flush();
        HelmReleaseSteps.requirePassed(failed);
        return options.dryRun.report(
            err(),
            "would apply the CRDs and upgrade from %s to %s"
                .formatted(installed.appVersion(), version));
      }
      HelmReleaseSteps.requirePassed(failed);
      session.helm().validate(session.chart(), values.tree(), facts.version());
      session.deploy(values);
      session.finishRollout(out(), "upgrade to " + version);
    }
    return ExitCode.DONE.code();
  }
}
