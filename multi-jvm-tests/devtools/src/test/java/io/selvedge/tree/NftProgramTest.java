// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that exactly one shipped class starts nft(8). */
class NftProgramTest {
  /** Matches the program's name, or its path, as a word of a command. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "PROGRAM ="
              + " \"nft\"|(run|attempt|List\\.of|outputOf|ProcessBuilder)\\([^;]*?(\"([\\w/]*/)?nft\"|NftCommand\\.PROGRAM)\\s*,");

  @Test
  void onlyNftCommandStartsNft() throws IOException {
    var starters = new ArrayList<String>();
    for (var type : SourceTree.types()) {
      var path = type.toString();
      if (path.contains("/src/main/")
          && !path.contains("multi-jvm-tests/")
          && COMMAND.matcher(Files.readString(SourceTree.ROOT.resolve(type))).find()) {
        starters.add(SourceTree.nameOf(type));
      }
    }
    assertThat(starters).containsExactly("NftCommand");
  }
}
