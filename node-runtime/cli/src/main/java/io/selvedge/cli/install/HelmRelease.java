// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static io.selvedge.kube.client.KubeApiClient.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.support.CommandException;
import io.selvedge.intent.KubeObjects;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The history of the Helm release {@code selvedge}, as Helm stores it in Secrets.
 *
 * @param revisions the revisions, oldest first
 */
record HelmRelease(List<Revision> revisions) {
  private static final Pattern AGENT_IMAGE = Pattern.compile("selvedge.io/agents: (\\S+)");

  /**
   * One revision of the release.
   *
   * @param secret the name of the Secret that stores the revision
   * @param status Helm's status, such as {@code deployed} or {@code pending-install}
   * @param values the values that the user supplied
   */
  record Revision(
      String secret,
      int number,
      String status,
      String appVersion,
      JsonNode values,
      String agentImage,
      boolean isRollback) {
    boolean isComplete() {
      return status.equals("deployed") || status.equals("superseded");
    }

    /** Returns the version and the values, without those that only control the rollout. */
    List<Object> content() {
      var content = JSON.createObjectNode();
      values.forEachEntry(content::set);
      return List.of(appVersion, content.without("rollout"));
    }

    boolean isPending() {
      return status.startsWith("pending-");
    }
  }

  /** Decodes the Secrets of a release, each of which contains compressed JSON in Base64. */
  static HelmRelease of(List<ObjectNode> secrets) throws IOException {
    var revisions = new ArrayList<Revision>();
    for (var secret : secrets) {
      var compressed = Base64.getDecoder().decode(secret.at("/data/release").binaryValue());
      try (var json = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
        var release = JSON.readTree(json);
        revisions.add(
            new Revision(
                KubeObjects.name(secret),
                release.path("version").asInt(),
                release.at("/info/status").asText(),
                release.at("/chart/metadata/appVersion").asText(),
                release.path("config"),
                AGENT_IMAGE
                    .matcher(release.path("manifest").asText())
                    .results()
                    .map(each -> each.group(1))
                    .findFirst()
                    .orElse(""),
                release.at("/info/description").asText().startsWith("Rollback to")));
      }
    }
    revisions.sort(Comparator.comparingInt(Revision::number));
    return new HelmRelease(List.copyOf(revisions));
  }

  /** Returns the status of the last revision, or {@code uninstalled} if there is none. */
  String status() {
    return revisions.isEmpty() ? "uninstalled" : revisions.getLast().status();
  }

  boolean exists() {
    return !status().equals("uninstalled");
  }

  boolean isPending() {
    return exists() && revisions.getLast().isPending();
  }

  /** Returns the last revision that Helm completed, unless the release was uninstalled since. */
  Optional<Revision> deployed() {
    return history().filter(Revision::isComplete).findFirst();
  }

  /** Returns the revisions since the last uninstall, newest first. */
  private Stream<Revision> history() {
    return revisions.reversed().stream().takeWhile(each -> !each.status().startsWith("uninstall"));
  }

  /**
   * Returns the last revision whose images are known to work, preferably a complete one. Helm marks
   * a revision as deployed although its pods fail, and as failed if it only stops waiting for them.
   *
   * @param provenImage the last agent image that reached the whole fleet
   */
  Optional<Revision> lastWorking(String provenImage) {
    return history()
        .filter(each -> each.agentImage().equals(provenImage))
        .min(Comparator.comparing(each -> !each.isComplete()))
        .or(this::deployed);
  }

  Revision requireDeployed() {
    return deployed()
        .orElseThrow(() ->
            CommandException.notFound(
                "this cluster has no complete Helm release of Selvedge: run 'selvedge install'"));
  }

  /**
   * Returns the revision with a number, or else the one that undoes the last upgrade. A repeated
   * rollback stays at its revision, because the previous one is the broken upgrade.
   *
   * @param provenImage the last agent image that reached the whole fleet
   */
  Revision rollbackTarget(@Nullable Integer number, String provenImage) {
    var current = requireDeployed();
    var working = lastWorking(provenImage).filter(Revision::isComplete).orElse(current);
    if (number == null && current.isRollback()) {
      return current;
    }
    if (number == null && !working.equals(revisions.getLast())) {
      return working;
    }
    return history()
        .filter(Revision::isComplete)
        .filter(each ->
            number == null ? !each.content().equals(current.content()) : each.number() == number)
        .findFirst()
        .orElseThrow(() ->
            CommandException.notFound(
                "the Helm release has no such earlier revision: see 'helm history selvedge -n"
                    + " selvedge'"));
  }

  /** Returns the values to retain. The values of a failed upgrade are not retained. */
  JsonNode values() {
    return exists() ? deployed().orElseGet(revisions::getLast).values() : MissingNode.getInstance();
  }

  /**
   * Returns the revisions to delete so that Helm can run again after an interruption. A release
   * that was never deployed loses all revisions, so that Helm runs the hooks of an installation
   * again and adopts the objects that exist. No object of the release is deleted.
   */
  List<Revision> abandoned() {
    if (!exists()) {
      return List.of();
    }
    return deployed().isEmpty()
        ? revisions
        : revisions.stream().filter(Revision::isPending).toList();
  }
}
