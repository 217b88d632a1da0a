// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the files of the console's front end, and of its libraries, on the class path. */
final class ConsoleStaticAssets {
  /** Matches the served paths. A name has no dot, so a path cannot leave the directory. */
  private static final Pattern PATH =
      Pattern.compile("(?:/[A-Za-z0-9_-]{1,64}){1,3}\\.(html|js|css|svg)");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml");

  // The versions must match those in the root pom.xml.
  private static final String PREACT = "/META-INF/resources/webjars/preact/10.28.0/";
  private static final String HTM = "/META-INF/resources/_static/htm/3.1.1/";

  private static final Map<String, String> LIBRARIES =
      Map.of(
          "/vendor/preact.js", PREACT + "dist/preact.module.js",
          "/vendor/hooks.js", PREACT + "hooks/dist/hooks.module.js",
          "/vendor/htm.js", HTM + "dist/htm.module.js");

  private ConsoleStaticAssets() {}

  record Content(String type, String text) {}

  /** Returns the file for the undecoded path of a request, or null if there is no such file. */
  static @Nullable Content find(String requested) throws IOException {
    var path = requested.equals("/") ? "/index.html" : requested;
    var match = PATH.matcher(path);
    if (!match.matches()) {
      return null;
    }
    var resource = LIBRARIES.getOrDefault(path, "web" + path);
    try (var in = ConsoleStaticAssets.class.getResourceAsStream(resource)) {
      if (in == null) {
        return null;
      }
      var text = new String(in.readAllBytes(), UTF_8);
      return new Content(
          Objects.requireNonNull(TYPES.get(match.group(1))),
          LIBRARIES.containsKey(path) ? forBrowser(text) : text);
    }
  }

  /**
   * Makes a library's import relative, because the content security policy forbids the inline
   * script of an import map. Also removes the reference to a source map that is not served.
   */
  private static String forBrowser(String module) {
    return module
        .replace("from\"preact\"", "from\"./preact.js\"")
        .replaceAll("//# sourceMappingURL=.*", "");
  }
}
