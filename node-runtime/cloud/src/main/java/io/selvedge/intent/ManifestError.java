// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.Problem;
import java.util.Comparator;

/**
 * A validation error in a manifest, with its location and a suggested fix. Lines and columns start
 * at 1, and are 0 if the object was not read from a text file.
 *
 * @param unqualifiedMember the node of a Community member that lacks its cluster, or empty. The
 *     cluster is unknown while a single object is parsed, so {@link #withClusterName} completes the
 *     fix.
 */
public record ManifestError(
    String file,
    int line,
    int column,
    String field,
    String problem,
    String fix,
    Category category,
    String unqualifiedMember)
    implements Comparable<ManifestError> {
  /** The name that a fix shows for the cluster while no Fabric is known. */
  static final String UNKNOWN_CLUSTER = "CLUSTER";

  private static final Comparator<ManifestError> ORDER =
      Comparator.comparing(ManifestError::file)
          .thenComparingInt(ManifestError::line)
          .thenComparingInt(ManifestError::column)
          .thenComparing(ManifestError::field)
          .thenComparing(ManifestError::problem);

  /** The category of a manifest error. Errors of every category are reported to the user. */
  public enum Category {
    /** The manifest is invalid, so commands that validate manifests reject it. */
    INVALID,
    /** The manifest is invalid, because Selvedge does not know its kind. */
    UNKNOWN_KIND,
    /** The manifest is valid and may be applied, but a part of it has no effect. */
    WARNING,
    /** A change is not applied until a user confirms it. */
    UNCONFIRMED
  }

  /** Creates an error of the category {@link Category#INVALID}. */
  public ManifestError(
      String file, int line, int column, String field, String problem, String fix) {
    this(file, line, column, field, problem, fix, Category.INVALID, "");
  }

  /** Returns a copy with the given category. */
  public ManifestError as(Category other) {
    return new ManifestError(file, line, column, field, problem, fix, other, unqualifiedMember);
  }

  public boolean isWarning() {
    return category == Category.WARNING;
  }

  /** Returns a copy whose fix is the full name of a Community member. */
  public ManifestError withUnqualifiedMember(String node) {
    return new ManifestError(file, line, column, field, problem, fix, category, node)
        .withClusterName(UNKNOWN_CLUSTER);
  }

  ManifestError withClusterName(String cluster) {
    var named =
        unqualifiedMember.isEmpty()
            ? fix
            : "write it as %s.%s".formatted(cluster, unqualifiedMember);
    return new ManifestError(
        file, line, column, field, problem, named, category, unqualifiedMember);
  }

  @Override
  public int compareTo(ManifestError other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return toProblem().toString();
  }

  /** Returns this error as a problem whose subject is the file. Warnings count as errors too. */
  public Problem toProblem() {
    String at = line == 0 ? file : file + ":" + line + ":" + column;
    return withoutLocation().withPrefix(at + ": ").withCode("manifest").withSubject(file);
  }

  /** Returns the field, the problem and the fix, for a reader who knows the object. */
  public Problem withoutLocation() {
    return Problem.error(field.isEmpty() ? problem : field + ": " + problem, fix);
  }
}
