// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.IntentToCommandsTranslator;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.kube.model.AgentAnnotationTranslator;
import io.selvedge.kube.status.StatusCondition.Status;
import io.selvedge.model.Problem;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that the Accepted condition names the parts of an object that are ignored or in effect. */
class AcceptedConditionBuilderTest {
  private static final String LINE = "communities/line-1";
  private static final String FABRIC = "fabrics/beijing";

  private final FakeReportingFabric fabric = new FakeReportingFabric();

  @Test
  void communityWithMemberOfOtherClusterIsPartlyAccepted() {
    fabric.declareMembers("beijing.node1", "beijing.node3", "shanghai.edge1");

    assertThat(accepted(LINE).reason()).isEqualTo("PartlyAccepted");
    assertThat(accepted(LINE).message())
        .contains("shanghai.edge1 is ignored")
        .endsWith("These members are in effect: beijing.node1, beijing.node3");
  }

  @Test
  void communityWithRejectedNodeIsPartlyAccepted() {
    fabric.add("nodes/node2", SampleManifests.node(2).replace("/24", "/33"));

    assertThat(accepted("nodes/node2").reason()).isEqualTo("Rejected");
    assertThat(accepted("nodes/node2").message()).endsWith("The object has no effect.");
    assertThat(accepted(LINE).reason()).isEqualTo("PartlyAccepted");
    assertThat(accepted(LINE).message()).contains("beijing.node2 is ignored");
  }

  @Test
  void rejectedEditNamesTheVersionInEffect() {
    var good = ((IntentLoadResult.Loaded) fabric.assemble()).good();
    fabric.add("nodes/node2", SampleManifests.node(2).replace("/24", "/33"));
    var result = IntentAssembler.assemble("kubernetes", fabric.declared(), good);

    var condition =
        new AcceptedConditionBuilder(IntentWithErrors.of(fabric.declared(), result))
            .of(fabric.object("nodes/node2", null), Set.of());
    assertThat(condition.reason()).isEqualTo("Rejected");
    assertThat(condition.message()).endsWith("The last valid version remains in effect.");
  }

  @Test
  void validObjectIsPendingWhileThereIsNoIntent() {
    fabric.add(FABRIC, SampleManifests.fabric().replace("/16", "/33"));

    assertThat(accepted(FABRIC).reason()).isEqualTo("Rejected");
    assertThat(accepted(LINE).reason()).isEqualTo("Pending");
  }

  @Test
  void errorOfObjectWithoutStatusIsNotReportedOnFabric() {
    var slice = "endpointslices/default/till-1";
    var service = SampleManifests.service("till-a");
    fabric.add(slice, service.substring(service.indexOf("---")));
    var desired =
        withRejection(
            "EndpointSlice default/till-1",
            new ManifestError(slice, 0, 0, "hints", "is ignored", "remove it"));

    var conditions = new AcceptedConditionBuilder(desired);
    assertThat(conditions.ofObjectsWithoutStatus())
        .isEqualTo(
            Map.of(
                slice,
                new StatusCondition(
                    Status.FALSE,
                    "PartlyAccepted",
                    "hints: is ignored; remove it\n" + "The rest of the object is in effect.")));
    assertThat(conditions.of(fabric.object(FABRIC, null), Set.of()).status())
        .isEqualTo(Status.TRUE);
  }

  @Test
  void fabricShowsRequiredConfirmation() {
    var conditions =
        new AcceptedConditionBuilder(
            withRejection(
                "Community old",
                new ManifestError("communities", 0, 0, "", "are gone", "confirm")
                    .as(ManifestError.Category.UNCONFIRMED)));

    assertThat(conditions.confirmationRequired().status()).isEqualTo(Status.TRUE);
    assertThat(conditions.of(fabric.object(FABRIC, null), Set.of()).reason())
        .isEqualTo("ConfirmationRequired");
  }

  @Test
  void nodeWithAgentPodWarningRemainsInEffect() {
    var desired =
        fabric
            .desired()
            .withNodeWarnings(List.of(Problem.error("has no pod", "label it").aboutNode("node1")));

    assertThat(
            new AcceptedConditionBuilder(desired).of(fabric.object("nodes/node1", null), Set.of()))
        .isEqualTo(
            new StatusCondition(
                Status.FALSE,
                "PartlyAccepted",
                "has no pod; label it\nThe rest of the object is in effect."));
  }

  @Test
  void communityNearItsLimitShowsTheWarningAndStaysReady() {
    var warning =
        Problem.warning("is large", "split it").withCode(IntentToCommandsTranslator.NEAR_LIMIT);
    var conditions =
        new AcceptedConditionBuilder(
            fabric.desired().withRejections(List.of(warning.withSubject(LINE))));
    var line = fabric.object(LINE, null);

    assertThat(conditions.of(line, Set.of()).message()).startsWith("is large; split it");
    assertThat(conditions.of(line, Set.of()).reason()).isEqualTo("PartlyAccepted");
    assertThat(conditions.ready(line).status()).isEqualTo(Status.TRUE);
  }

  @Test
  void attributesRejectionsToTheNamedObject() {
    var failure = "failed to publish record Community of beijing/x: too large";
    var desired =
        fabric
            .desired()
            .withRejections(
                List.of(
                    Problem.error(failure),
                    Problem.error(failure).withSubject(LINE),
                    Problem.error("no addresses are left", "add a pool").aboutNode("node1")));

    assertThat(desired.errors())
        .extracting(ManifestError::file)
        .containsExactly("the authority", LINE, "nodes/node1");
  }

  @Test
  void nodeWithIgnoredArgumentIsPartlyAccepted() {
    var annotations =
        Map.of(
            "argument.fabedge.io/proxy-mode", "ipvs",
            "argument.fabedge.io/log-level", "4",
            "example.org/other", "x");
    var ignored = ignoredArguments(Set.of(), annotations);
    assertThat(ignored).hasSize(1);
    var desired = withRejection(ignored.getFirst().key(), ignored.getFirst().error());

    var condition =
        new AcceptedConditionBuilder(desired).of(fabric.object("nodes/node1", null), Set.of());
    assertThat(condition.reason()).isEqualTo("PartlyAccepted");
    assertThat(condition.message()).contains("argument.fabedge.io/proxy-mode: is ignored");
    assertThat(ignoredArguments(Set.of(IntentAssembler.CONNECTOR_LABEL), annotations)).hasSize(2);
  }

  private static List<IntentSourceReadResult.Rejection> ignoredArguments(
      Set<String> labels, Map<String, String> annotations) {
    return AgentAnnotationTranslator.checkNode("nodes/node1", "node1", labels, annotations)
        .rejections();
  }

  private IntentWithErrors withRejection(String key, ManifestError error) {
    var rejection = new IntentSourceReadResult.Rejection(key, error);
    var declared =
        new IntentSourceReadResult.Snapshot(fabric.declared().declarations(), List.of(rejection));
    var good = ((IntentLoadResult.Loaded) fabric.assemble()).good();
    return IntentWithErrors.of(declared, IntentAssembler.assemble("kubernetes", declared, good));
  }

  private StatusCondition accepted(String path) {
    return Objects.requireNonNull(fabric.conditions(path).get(ConditionType.ACCEPTED));
  }
}
