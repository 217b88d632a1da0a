// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Compares {@code docs/reference/requirements.md} with the chart that Helm renders with every
 * feature enabled, and with the pods that the operator derives from the rendered Fabric.
 */
@Tag("kubernetes")
class PrivilegesIT {
  private static final Path ROOT = Path.of("../..");
  private static final String DIGEST = "sha256:" + "0123456789abcdef".repeat(4);
  private static final List<JsonNode> OBJECTS = new ArrayList<>();

  /** The specs of all pods that can run, by the name that the page uses. */
  private static final Map<String, JsonNode> PODS = new TreeMap<>();

  private final Map<String, Set<String>> requested = new TreeMap<>();

  @BeforeAll
  static void render() throws Exception {
    var yaml =
        ProcessRunner.runOrThrow(
            List.of(
                KubernetesBinaries.find(ROOT, "helm4").path("helm4"),
                "template",
                ROOT.resolve("deploy/chart").toString(),
                "--namespace=selvedge",
                "--api-versions=monitoring.coreos.com/v1/PodMonitor",
                "--values=" + ROOT.resolve("deploy/chart/profiles/production.yaml"),
                "--set=cluster.name=a,cluster.connectorNode=cloud1,cluster.authorityNode=cloud2",
                "--set=cluster.connectorPublicAddresses={203.0.113.9}",
                "--set=cluster.clusterCIDR={10.244.0.0/16},cluster.serviceClusterIPRange={10.96.0.0/16}",
                "--set=cluster.cniType=calico,cluster.edgePodCIDR=10.245.0.0/16",
                "--set=monitoring.podMonitor=true,console.viewers[0].kind=Group,console.viewers[0].name=help-desk",
                "--set=agent.image.digest=%s,connector.image.digest=%1$s,strongswan.image.digest=%1$s"
                    .formatted(DIGEST)),
            "");
    for (var document : new Load(LoadSettings.builder().build()).loadAllFromString(yaml)) {
      if (document != null) {
        OBJECTS.add(new ObjectMapper().valueToTree(document));
      }
    }
    for (var object : OBJECTS) {
      var spec = object.findParent("containers");
      if (spec != null) {
        PODS.put(object.at("/metadata/name").asText(), spec);
      }
    }
    var workloads = objects("Fabric").findFirst().orElseThrow().at("/spec/workloads");
    var endpoint = "private";
    var join = new JoinConfig("00", "public", "audience", Map.of(), "", List.of(), endpoint);
    for (var component : List.of("edge", "cloud-agent", "connector")) {
      var pod =
          PodTemplates.withToken(
              component, new OperatorInputs.AgentPodSettings(workloads, 1), join);
      PODS.put(component, pod.path("spec"));
    }
  }

  @Test
  void documentsEveryPodSetting() throws IOException {
    PODS.forEach((name, pod) -> {
      for (var field : List.of("hostNetwork", "hostPID", "hostIPC")) {
        requestIf(pod.path(field).asBoolean(), field, name);
      }
      requestIf(pod.has("priorityClassName"), pod.path("priorityClassName").asText(), name);
      requestIf(pod.path("automountServiceAccountToken").asBoolean(true), "API token", name);
      requestIf(pod.findValue("serviceAccountToken") != null, "join token", name);
      for (var port : pod.findParents("containerPort")) {
        var number = port.path("containerPort").asText();
        request("hostPort %s/%s".formatted(number, port.path("protocol").asText()), name);
      }
    });
    assertThat(requested).isEqualTo(documented("Pod settings"));
  }

  @Test
  void documentsEveryContainerSetting() throws IOException {
    for (var container : PODS.values().stream().flatMap(PrivilegesIT::containers).toList()) {
      var name = container.path("name").asText();
      var context = container.path("securityContext");
      requestIf(!context.path("runAsNonRoot").asBoolean(), "root", name);
      requestIf(!context.path("readOnlyRootFilesystem").asBoolean(), "writable root", name);
      if (context.path("privileged").asBoolean()) {
        request("privileged", name);
      } else {
        assertThat(context.toString())
            .as(name)
            .contains(
                "\"allowPrivilegeEscalation\":false",
                "\"capabilities\":{\"drop\":[\"ALL\"]}",
                "RuntimeDefault");
      }
      for (var mount : container.findParents("mountPropagation")) {
        var propagation = mount.path("mountPropagation").asText();
        request(propagation + " " + mount.path("mountPath").asText(), name);
      }
    }
    assertThat(requested).isEqualTo(documented("Container settings"));
  }

  @Test
  void documentsEveryCapability() throws IOException {
    var entrypoint = Files.readString(ROOT.resolve("deploy/images/entrypoint"));
    var kept = entrypoint.replaceFirst("(?s).*--bounding-set -all,\\+(\\S+).*", "$1");
    Stream.of(kept.split(",\\+", -1))
        .forEach(each -> request(each.toUpperCase(Locale.ROOT), "node"));
    assertThat(requested).isEqualTo(documented("Capabilities"));
  }

  @Test
  void documentsEveryHostPath() throws IOException {
    for (var pod : PODS.values()) {
      var paths = new TreeMap<String, String>();
      for (var volume : pod.findParents("hostPath")) {
        paths.put(volume.path("name").asText(), volume.at("/hostPath/path").asText());
      }
      for (var container : containers(pod).toList()) {
        for (var mount : container.path("volumeMounts")) {
          var path = paths.get(mount.path("name").asText());
          var mode = mount.path("readOnly").asBoolean() ? " read-only" : "";
          requestIf(path != null, path + mode, container.path("name").asText());
        }
      }
    }
    assertThat(requested).isEqualTo(documented("Host paths"));
  }

  @Test
  void documentsEveryRbacRule() throws IOException {
    for (var role : objects("Role", "ClusterRole").toList()) {
      var name = role.at("/metadata/name").asText();
      var namespace = role.at("/metadata/namespace").asText();
      var key = namespace.isEmpty() ? name : name + " in " + namespace;
      for (var rule : role.path("rules")) {
        var names = words(rule.path("resourceNames"));
        var resources = words(rule.path("resources")) + (names.isEmpty() ? "" : "(" + names + ")");
        permissions(words(rule.path("verbs")) + ": " + resources)
            .forEach(permission -> request(key, permission));
      }
    }
    var documented = documented("Permissions in Kubernetes");
    documented.replaceAll((_, rules) ->
        rules.stream().flatMap(PrivilegesIT::permissions).collect(Collectors.toSet()));
    assertThat(requested).isEqualTo(documented);
    assertThat(objects("RoleBinding", "ClusterRoleBinding"))
        .isNotEmpty()
        .allSatisfy(binding -> {
          var role = binding.at("/roleRef/name").asText();
          assertThat(role).startsWith("selvedge-");
          assertThat(binding.path("subjects").findValuesAsText("name"))
              .containsExactly(
                  switch (role) {
                    case "selvedge-clean-nodes" -> "clean-nodes";
                    case "selvedge-console-viewer" -> "help-desk";
                    default -> "cloud";
                  });
        });
  }

  @Test
  void pinsEveryImageByDigest() {
    assertThat(PODS.values().stream().flatMap(PrivilegesIT::containers))
        .extracting(container -> container.path("image").asText())
        .isNotEmpty()
        .allMatch(image -> image.endsWith("@" + DIGEST));
  }

  @Test
  void runsPodsWithApiTokenOnlyOnAuthorityNode() {
    assertThat(pod("clean-nodes").path("nodeName").asText()).isEqualTo("cloud2");
    assertThat(pod("cloud").findValue("nodeSelectorTerms"))
        .isNotEmpty()
        .allSatisfy(term ->
            assertThat(term.toString()).contains("io/connector\",\"operator\":\"DoesNotExist"));
    assertThat(pod("connector").path("serviceAccountName").asText()).isEqualTo("agent");
    assertThat(pod("connector").toString()).doesNotContain("\"secret");
  }

  private void request(String privilege, String user) {
    requested.computeIfAbsent(privilege, _ -> new TreeSet<>()).add(user);
  }

  private void requestIf(boolean condition, String privilege, String user) {
    if (condition) {
      request(privilege, user);
    }
  }

  /** Returns a section's table: the code spans of the second column, by each one of the first. */
  private static Map<String, Set<String>> documented(String heading) throws IOException {
    var page = Files.readString(ROOT.resolve("docs/reference/requirements.md"));
    var section = page.split("\n### " + heading + "\n", 2)[1].split("\n#", 2)[0];
    var table = new TreeMap<String, Set<String>>();
    var rows = Pattern.compile("(?m)^\\| `([^|]+)` \\| `([^|]+)` \\| \\S.+\\|$").matcher(section);
    while (rows.find()) {
      for (var key : rows.group(1).split("` `", -1)) {
        assertThat(table.put(key, Set.of(rows.group(2).split("`( |<br>)`", -1))))
            .as("an earlier row for %s", key)
            .isNull();
      }
    }
    return table;
  }

  /** Expands a rule such as {@code get list: nodes pods} into each verb with each resource. */
  private static Stream<String> permissions(String rule) {
    var parts = rule.split(": ", 2);
    return Stream.of(parts[0].split(" ", -1))
        .flatMap(verb -> Stream.of(parts[1].split(" ", -1)).map(each -> verb + " " + each));
  }

  private static JsonNode pod(String name) {
    return Objects.requireNonNull(PODS.get(name));
  }

  private static Stream<JsonNode> objects(String... kinds) {
    return OBJECTS.stream().filter(each -> List.of(kinds).contains(each.path("kind").asText()));
  }

  private static Stream<JsonNode> containers(JsonNode pod) {
    return Stream.of("initContainers", "containers")
        .flatMap(field -> pod.path(field).valueStream());
  }

  private static String words(JsonNode array) {
    return array.valueStream().map(JsonNode::asText).collect(Collectors.joining(" "));
  }
}
