// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.IntentSourceReadResult.Rejection;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.RestrictionsFromInvalidManifest;
import io.selvedge.intent.SourceLocation;
import io.selvedge.model.DidYouMean;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses the text of one manifest file into declarations and rejections. Each object yields either
 * a declaration or its first error.
 */
public final class ManifestReader {
  private ManifestReader() {}

  public static IntentSourceReadResult.Snapshot read(String file, String text) {
    return read(file, text, false);
  }

  /** Parses a file whose objects are meant for a Kubernetes API server, or for a directory. */
  public static IntentSourceReadResult.Snapshot read(
      String file, String text, boolean fromKubernetes) {
    var declarations = new ArrayList<DeclaredManifestObject>();
    var rejections = new ArrayList<Rejection>();
    var documents = new AtomicInteger();
    try {
      YamlField.forEachDocument(
          file,
          text,
          document -> {
            documents.incrementAndGet();
            read(document, fromKubernetes, declarations, rejections);
          });
    } catch (ManifestException notYaml) {
      return new IntentSourceReadResult.Snapshot(
          List.of(), List.of(new Rejection("", notYaml.error())));
    }
    if (documents.get() == 0) {
      var error =
          new SourceLocation(file, 1, 1, "")
              .error(
                  "contains no objects",
                  "delete the file if you want to remove the objects that it contained");
      // A blank file may be in the middle of being written, unlike a file with comments.
      rejections.add(
          new Rejection(
              "",
              error,
              text.isBlank() ? null : new RestrictionsFromInvalidManifest.FileFullyRead()));
    }
    return new IntentSourceReadResult.Snapshot(declarations, rejections);
  }

  /**
   * Parses an object that is already structured data, as received from the Kubernetes API server.
   *
   * @param location the name that errors use for the object
   */
  public static IntentSourceReadResult.Snapshot read(String location, Map<String, ?> object) {
    var declarations = new ArrayList<DeclaredManifestObject>();
    var rejections = new ArrayList<Rejection>();
    read(YamlField.of(location, object), true, declarations, rejections);
    return new IntentSourceReadResult.Snapshot(declarations, rejections);
  }

  private static void read(
      YamlField document,
      boolean fromKubernetes,
      List<DeclaredManifestObject> declarations,
      List<Rejection> rejections) {
    try {
      for (var object : UnvalidatedManifestObject.of(document)) {
        try {
          declarations.add(
              declaration(
                  object,
                  fromKubernetes,
                  error -> rejections.add(new Rejection(object.key(), error))));
        } catch (ManifestException fault) {
          rejections.add(new Rejection(object.key(), fault.error(), restriction(object)));
        }
      }
    } catch (ManifestException noObjects) {
      rejections.add(new Rejection("", noObjects.error()));
    }
  }

  /** Returns the part of an invalid object that removes access, or null if there is none. */
  private static @Nullable RestrictionsFromInvalidManifest restriction(
      UnvalidatedManifestObject object) {
    if (object.key().isEmpty()) {
      return new RestrictionsFromInvalidManifest.FileFullyRead();
    }
    return switch (object.kind()) {
      case "Community" -> CustomResourceParser.listedMembers(object.fields());
      case "Node" -> NodeManifestParser.accessLabels(object.fields());
      case "NetworkPolicy", "ClusterNetworkPolicy" -> invalidPolicy(object);
      default -> null;
    };
  }

  private static @Nullable RestrictionsFromInvalidManifest invalidPolicy(
      UnvalidatedManifestObject object) {
    var kind =
        object.kind().equals("NetworkPolicy")
            ? IntentObjectKind.POLICY
            : IntentObjectKind.CLUSTER_POLICY;
    var substitute = PolicyManifestParser.substitute(object.fields(), kind.isNamespaced());
    return substitute == null || isOfOtherGroup(object, kind)
        ? null
        : new RestrictionsFromInvalidManifest.InvalidPolicy(substitute);
  }

  /** Returns whether another API, such as Calico's, uses the name of the kind for this object. */
  private static boolean isOfOtherGroup(UnvalidatedManifestObject object, IntentObjectKind kind) {
    var group = kind.apiVersion().substring(0, kind.apiVersion().indexOf('/'));
    try {
      return !object.apiVersion().text().startsWith(group);
    } catch (ManifestException _) {
      return false;
    }
  }

  /**
   * Parses one object according to its kind.
   *
   * @param onIgnored receives an error for each part that is ignored while the rest of the object
   *     is accepted
   */
  static DeclaredManifestObject declaration(
      UnvalidatedManifestObject object, boolean fromKubernetes, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var fields = object.fields();
    var apiVersion = object.apiVersion();
    var kind = fields.get("kind", "kind: Node");
    recordLabels(fields);
    return switch (apiVersion.text() + " " + kind.text()) {
      case "v1 Node" -> NodeManifestParser.read(fields, onIgnored);
      case "v1 Service" -> ServiceManifestParser.service(fields, onIgnored);
      case "discovery.k8s.io/v1 EndpointSlice" -> {
        UnsupportedServiceFields.checkEndpointSlice(fields.unrecorded(), onIgnored);
        yield ServiceManifestParser.endpoints(fields);
      }
      case ServiceExportParser.API_VERSION + " ServiceExport",
          ServiceExportParser.ALPHA_API_VERSION + " ServiceExport" ->
          ServiceExportParser.read(fields);
      case "fabedge.io/v1alpha1 Community" -> CustomResourceParser.community(fields);
      case "fabedge.io/v1alpha1 Cluster" -> CustomResourceParser.cluster(fields);
      case "selvedge.io/v1alpha1 Fabric" ->
          CustomResourceParser.fabric(fields, fromKubernetes, onIgnored);
      case "networking.k8s.io/v1 ServiceCIDR" -> ServiceManifestParser.cidrs(fields);
      case "networking.k8s.io/v1 NetworkPolicy" ->
          PolicyManifestParser.read(fields, true, onIgnored);
      case "policy.networking.k8s.io/v1beta1 ClusterNetworkPolicy",
          IntentObjectKind.ALPHA_CLUSTER_POLICY + " ClusterNetworkPolicy" ->
          PolicyManifestParser.read(fields, false, onIgnored);
      case "v1 Namespace" -> PodManifestParser.namespace(fields);
      case "v1 Pod" -> PodManifestParser.pod(fields);
      case "selvedge.io/v1alpha1 Lab" -> CustomResourceParser.lab(fields);
      case "crd.projectcalico.org/v1 IPAMBlock" -> CalicoManifestParser.block(fields);
      case "crd.projectcalico.org/v1 IPPool" -> CalicoManifestParser.pool(fields);
      default -> throw unknown(apiVersion, kind);
    };
  }

  /** Returns the error for an object of a kind that Selvedge knows but does not implement. */
  private static ManifestException unsupported(IntentObjectKind kind, YamlField field) {
    return kind == IntentObjectKind.GLOBAL_SERVICE
        ? field.fault(
            "a GlobalService that Selvedge did not create is not supported, so no DNS name"
                + " or endpoint is served for this object",
            "delete it, and set the label %s=true on the Service in each exporting cluster"
                .formatted(ServiceManifestParser.GLOBAL))
        : field.fault(
            ("%s is not enforced by Selvedge, so it does not restrict pods on edges"
                    + " or on other nodes where Selvedge is the CNI")
                .formatted(kind.kindName()),
            "replace it with a ClusterNetworkPolicy");
  }

  private static ManifestException unknown(YamlField apiVersion, YamlField kind)
      throws ManifestException {
    var known = IntentObjectKind.ofTitle(kind.text());
    if (known != null && !known.isSupported()) {
      return unsupported(known, kind);
    }
    var expected = UnvalidatedManifestObject.KINDS.get(kind.text());
    if (expected == null) {
      var suggestions =
          DidYouMean.suggestions(kind.text(), UnvalidatedManifestObject.KINDS.keySet());
      var error =
          kind.fault(
                  "kind '%s' of %s is not supported by Selvedge"
                      .formatted(kind.text(), apiVersion.text()),
                  suggestions.isEmpty()
                      ? "use Fabric, Node, Community, Service, EndpointSlice, ServiceExport,"
                          + " Cluster, NetworkPolicy, ClusterNetworkPolicy, Namespace or Pod, or"
                          + " move the document out of this directory"
                      : DidYouMean.question(suggestions))
              .error();
      return new ManifestException(error.as(ManifestError.Category.UNKNOWN_KIND));
    }
    return apiVersion.fault(
        "'%s' is not the supported apiVersion for %s".formatted(apiVersion.text(), kind.text()),
        "use " + expected);
  }

  /** Marks the labels of an object as read, so that they are stored for {@code get --selector}. */
  private static void recordLabels(YamlField document) throws ManifestException {
    var _ = document.section("metadata").texts("labels");
  }
}
