// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ServiceManifest;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/**
 * Tests the web console in Chromium against the demo lab. The site {@code plant-a} is cut off, and
 * the traffic between edge3 and edge4 is relayed. The tests write screenshots to {@code
 * target/console}. Requires root.
 */
@Tag("lab")
@SharesFixture("demo-lab")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleIT extends SharedDemoLab {
  private static final Path SCREENSHOTS = Path.of("target/console");
  private static final NetworkPartition SITE_CUT = NetworkPartition.of("plant-a", null);
  private static final String SERVICE_FILE = "service-till.yaml";
  private static final int MAX_LINK_ATTEMPTS = 30;
  private static final String PARTITION = ".diagram .frame.partition";

  private static Browser browser;

  @TempDir private static Path directory = Path.of("");

  private static String origin = "";
  private static String usedLink = "";
  private static String serviceAddress = "";
  private static Instant beforePartition = Instant.EPOCH;

  @BeforeAll
  static void up() throws IOException, InterruptedException {
    serviceAddress = requireNonNull(fabric.lab().serviceAddress(77));
    fabric
        .lab()
        .applyManifest(
            SERVICE_FILE,
            new ServiceManifest("till", serviceAddress, "", "", List.of("edge1-a", "edge4-a"))
                .text(fabric.lab()));
    fabric.awaitStable();
    fabric.awaitAkkaCluster();
    usedLink = newLink();
    origin = "http://" + URI.create(usedLink).getAuthority();
    browser = new Browser(SCREENSHOTS);
    browser.driver().get(usedLink);
    browser.awaitText("main", "No known problems");
    browser.screenshot("no-problems");
    open("map");
    browser.awaitCount(".box.good", 5);
    browser.awaitCount(".diagram .line:not(.direct)", 0);
    browser.screenshot("map-healthy");
    beforePartition = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    // The slider needs a few steps between the healthy fabric and the faults.
    Await.sleep(Duration.ofSeconds(5));

    fabric.lab().cut(NetworkPartition.of("edge3", "edge4"));
    fabric.lab().cut(SITE_CUT);
    // The open page must follow without being reloaded.
    browser.awaitCount(PARTITION, 1);
    browser.awaitText(".line.relayed", "edge3 – edge4");
    browser.awaitText(".line.lost", "edge1 – edge4");
  }

  @AfterEach
  void checkLogsOfBrowser() {
    assertThat(browser.takeErrors()).isEmpty();
    assertThat(browser.takeRequestedUrls())
        .isNotEmpty()
        .allMatch(url -> url.startsWith(origin + "/") || url.startsWith("data:"));
  }

  @AfterAll
  static void down() throws IOException {
    try (var _ = browser) {
      Files.deleteIfExists(fabric.lab().intentDirectory().resolve(SERVICE_FILE));
      System.out.println("the screenshots are in " + SCREENSHOTS.toAbsolutePath());
    }
  }

  @Test
  @Order(1)
  void listsOfflineSiteAsOneProblemWithRemedy() throws IOException {
    open("problems");
    browser.awaitText(".problems li:first-child h3", "site plant-a (edge1, edge2) is offline");
    assertThat(browser.texts(".problems h3"))
        .filteredOn(title -> title.matches(".*edge[12].*"))
        .hasSize(1);
    assertThat(browser.texts(".problems li:first-child").getFirst())
        .contains("Details", "Fix", "selvedge history edge1")
        .containsPattern("for \\d+[sm]");
    browser.screenshot("problems");

    browser.click(".problems li:first-child .command button");
    open("nodes");
    browser.click("input[type=search]");
    browser.driver().switchTo().activeElement().sendKeys(Keys.CONTROL, "v");
    browser.await("the pasted command", () -> browser.url().endsWith("selvedge+history+edge1"));
  }

  @Test
  @Order(2)
  void showsPartitionOnMapAndInTable() throws IOException {
    open("map");
    browser.awaitCount(PARTITION, 1);
    assertThat(browser.texts(".box.partition .name")).containsExactly("edge1", "edge2");
    browser.awaitText(".line.lost", "cloud1 – edge1");
    browser.awaitText(".line.direct", "cloud1 – edge3");
    browser.screenshot("map");
    int paths = browser.texts(".diagram .line").size();

    browser.click(".top button");
    browser.screenshot("map-dark");
    browser.click(".top button");

    browser.click("input[type=search]");
    browser.press("plant-b");
    browser.awaitCount(".box.dimmed", 4);
    assertThat(browser.texts(".box:not(.dimmed) .name")).containsExactly("edge3");

    open("map?view=table");
    browser.awaitCount("[aria-label=Tunnels] tbody tr", paths);
    browser.awaitText(row("Partitions"), "edge1, edge2");
    browser.awaitText(row("Tunnels"), "Relayed");
    browser.screenshot("map-table");
  }

  @Test
  @Order(3)
  void showsHistoryOfNodeAndTunnel() throws IOException {
    open("nodes");
    browser.awaitCount(row("Nodes"), 5);
    browser.await(
        "the statistics of edge3",
        () ->
            browser.texts(row("Nodes")).stream()
                .anyMatch(text -> text.matches("(?s)edge3.*\\d\\.\\d.*10\\.98\\..* ms.*%.*B.*")));
    browser.screenshot("nodes");
    browser.click("th a[href$='sort=nat&order=descending']");
    browser.awaitText(row("Nodes") + ":nth-child(4)", "None");
    browser.awaitText(row("Nodes") + ":last-child", "cloud1");
    browser.click("a[href='#/nodes/edge1']");
    browser.awaitText(".facts", "Offline");
    browser.awaitText(".facts", "Last seen");
    browser.awaitText(row("History"), "Granted");
    browser.screenshot("node");

    open("communities?q=edge3");
    browser.awaitText(row("Communities"), "line-2");
    browser.click(row("Communities") + " td:first-child a");
    browser.awaitCount(row("Nodes"), 2);

    open("tunnels/edge3/edge4");
    browser.awaitText(".facts", "Relayed");
    browser.awaitText(row("History"), "Established");
    browser.awaitText(row("History"), "Relayed");
    browser.screenshot("tunnel");
  }

  @Test
  @Order(4)
  void explainsReachability() throws IOException {
    open("why-not");
    browser.click("input[name=from]");
    browser.press("edge3", Keys.TAB, "edge1", Keys.ENTER);
    browser.awaitText(".verdict", "edge3 cannot reach edge1");
    assertThat(browser.url()).endsWith("#/why-not?from=edge3&to=edge1");
    assertThat(browser.texts(".verdict").getFirst()).contains("Community", "Answered");
    assertThat(browser.texts("main .remedy, main .steps p.muted").stream().map(String::strip))
        .doesNotHaveDuplicates();

    open("why-not?from=edge4&to=edge1");
    browser.awaitText(".verdict", "edge4 cannot reach edge1");
    browser.screenshot("why-not");

    open("why-not?from=edge3&to=edge4");
    browser.awaitText(".verdict", "edge3 can reach edge4");

    open("why-not?from=edge4&to=edge1&at=" + beforePartition);
    browser.awaitText(".verdict", "edge4 could reach edge1");
  }

  @Test
  @Order(5)
  void showsServicesAndDnsAsOneNodeSeesThem() throws IOException {
    open("services?from=edge4");
    browser.click(row("Services") + " td:first-child a");
    browser.awaitText("h2", "default/till as edge4 sees it");
    assertThat(browser.texts(row("Endpoints")))
        .filteredOn(endpoint -> endpoint.contains("Chosen"))
        .singleElement()
        .asString()
        .contains("edge4-a");
    browser.awaitText(row("Endpoints"), "edge1-a");
    browser.screenshot("services");

    browser.click(row("Services") + " td:last-child a");
    browser.awaitText(row("Records"), serviceAddress);
    browser.screenshot("dns");
  }

  @Test
  @Order(6)
  void restoresSelectionAndTimeFromUrl() {
    open("map?at=" + beforePartition);
    browser.click(box("edge3"));
    browser.awaitText("aside h2", "edge3");
    browser.click("aside a.button");
    browser.awaitText("h1", "edge3");
    assertThat(browser.url()).contains("#/nodes/edge3?at=");

    browser.driver().navigate().back();
    browser.awaitText("aside h2", "edge3");
    browser.driver().navigate().refresh();
    browser.awaitText(".box.selected", "edge3");
    browser.awaitText(".freshness", "Replay of");
    browser.awaitCount(".box.good", 5);
    browser.driver().navigate().back();
    browser.awaitCount(".box.selected", 0);
    browser.driver().navigate().forward();
    browser.awaitText(".box.selected", "edge3");
  }

  @Test
  @Order(7)
  void replaysPartitionWithoutMovingNodes() throws IOException {
    open("map");
    browser.awaitCount(PARTITION, 1);
    var positions = positionsOfNodes();

    browser.tabTo("input[type=range]");
    browser.press(Keys.HOME);
    browser.awaitText(".freshness", "Replay of");
    browser.awaitCount(PARTITION, 0);

    // A move of the slider takes effect a moment later, but must not undo a navigation.
    browser.script(
        """
        const slider = document.querySelector('input[type=range]');
        slider.dispatchEvent(new Event('input'));
        location.hash = '#/nodes';
        return new Promise((resolve) => setTimeout(resolve, 300));
        """);
    assertThat(browser.url()).endsWith("#/nodes");

    open("map?at=" + beforePartition);
    browser.awaitCount(".box.good", 5);
    assertThat(positionsOfNodes()).isEqualTo(positions);
    browser.screenshot("replay");
    browser.click("[aria-label='Next change']");
    browser.await("a later time", () -> replayedTime().isAfter(beforePartition));
    browser.click("[aria-label='Previous change']");
    browser.await("an earlier time", () -> !replayedTime().isAfter(beforePartition));

    browser.click("[aria-label=Play]");
    browser.awaitText(".freshness", "Live");
    browser.awaitCount(PARTITION, 1);

    browser.click("[aria-label='Previous change']");
    browser.awaitText(".freshness", "Replay of");
    browser.click(".timeline > button");
    browser.awaitText(".freshness", "Live");
    assertThat(browser.url()).endsWith("#/map");
  }

  @Test
  @Order(8)
  void fitsNarrowWindow() throws IOException {
    browser.resize(500);
    try {
      for (var view :
          List.of("problems", "map", "nodes", "nodes/edge4", "communities", "services")) {
        open(view);
        browser.awaitText("main .card h2", "");
        browser.screenshot("narrow-" + view.replace('/', '-'));
        assertThat(
                browser.script(
                    "return [...document.querySelectorAll('html, main, nav, .scroll')]"
                        + ".some(e => e.scrollWidth > e.clientWidth)"))
            .as("%s scrolls sideways", view)
            .isEqualTo(false);
      }
    } finally {
      browser.resize(1280);
    }
  }

  @Test
  @Order(8)
  void blamesThePolicyAndNotTheNodesForDeniedConnection() {
    open("why-not");
    browser.script(
        """
        const original = fetch;
        window.fetch = async (url, options) => {
          if (!url.includes('/why-not')) return original(url, options);
          const answer = await (await original(url.replace(/[?].*/, '?from=edge4&to=cloud1'), options)).json();
          const check = { direction: 'ingress', state: 'denied', message: 'shop/deny-all isolates the pod', fix: 'add a rule', policies: [] };
          return Response.json({ ...answer, policy: { client: 'shop/batch', server: 'shop/db', verdict: 'denied', checks: [check] } });
        };
        location.hash = '#/why-not?from=shop/batch&to=shop/db:8080';
        """);

    browser.awaitText(".verdict h2", "shop/batch cannot reach shop/db:8080");
    assertThat(browser.texts(".verdict").getFirst())
        .contains("shop/deny-all", "add a rule")
        .doesNotContain("Copy");
    assertThat(browser.texts("details:not([open]) summary")).hasSize(2);
  }

  @Test
  @Order(9)
  void offersNoCommandOfAMessageForCopying() {
    open("problems");
    browser.script(
        """
        Promise.all([import('/parts/common.js'), import('/vendor/preact.js')]).then(([parts, preact]) => {
          const text = "Run 'selvedge revoke edge1', 'selvedge status; id' or 'selvedge doctor'";
          const command = 'selvedge history edge1';
          preact.render(preact.h(parts.Remedy, { text, command }), document.body.appendChild(document.createElement('output')));
        });
        """);
    browser.awaitText("body > output", "revoke");
    assertThat(browser.texts("body > output .command code"))
        .containsExactly("selvedge history edge1");
  }

  @Test
  @Order(9)
  void rendersNoMessageAsHtml() {
    open("nodes/%3Cmark%3Enode");
    browser.awaitText("main [role=alert]", "<mark>node");
    assertThat(browser.texts("mark")).isEmpty();
    open("problems");
    assertThat(browser.takeErrors()).allMatch(error -> error.contains("status of 40"));
  }

  @Test
  @Order(10)
  void rejectsBrowserWithoutSession() throws IOException {
    open("problems");
    var key = browser.script("return localStorage.getItem('selvedge-session')");
    assertThat(key).isNotNull();
    try (var other = new Browser(SCREENSHOTS)) {
      other.driver().get(origin + "/#/map");
      other.awaitText("h1", "Sign in to the console");
      other.screenshot("sign-in");
      other.driver().get(usedLink);
      other.awaitText("h1", "This link is no longer valid");
      // The key of a session is useless without its cookie.
      other.driver().get(origin + "/?session=" + key);
      other.awaitText("h1", "Your session has ended");
      assertThat(other.texts("body").getFirst()).doesNotContain("edge1");
    }
  }

  @Test
  @Order(11)
  void worksByKeyboardAndRetainsFocusWhilePartitionHeals() throws IOException {
    open("problems");
    browser.tabTo("nav a[href='#/map']");
    browser.press(Keys.ENTER);
    browser.awaitCount(PARTITION, 1);
    browser.tabTo(box("edge4"));
    browser.press(Keys.ENTER);
    browser.awaitText("aside h2", "edge4");
    assertThat(browser.hasFocus(box("edge4") + ":focus-visible")).isTrue();
    browser.awaitText("aside li:first-child", "Lost");
    browser.screenshot("keyboard");

    // The list is sorted worst first, so this link moves when its tunnel recovers.
    var link = "aside a[href='#/tunnels/edge1/edge4']";
    browser.tabTo(link);
    var duringPartition = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    fabric.lab().heal(SITE_CUT);
    browser.awaitCount(PARTITION, 0);
    browser.awaitText(".line.direct", "edge1 – edge4");
    browser.awaitText("aside li:first-child", "edge3");
    assertThat(browser.hasFocus(link + ":focus-visible")).isTrue();
    browser.press(Keys.ENTER);
    browser.awaitText("h1", "edge1 – edge4");

    // The late reports confirm that the site survived.
    open("map?at=" + duringPartition);
    browser.awaitText(".line.direct", "edge1 – edge2");
    assertThat(browser.texts(".box.partition .name")).containsExactly("edge1", "edge2");
    assertThat(browser.texts("aside li a"))
        .filteredOn(title -> title.matches(".*edge[12].*"))
        .containsExactly("site plant-a (edge1, edge2) is offline");
  }

  @Test
  @Order(12)
  void reconnectsAfterARestartAndThenReportsEndedSession()
      throws IOException, InterruptedException {
    open("map");
    browser.awaitCount(".box", 5);
    fabric.lab().process("cloud1").kill();
    browser.awaitText(".freshness", "Disconnected");
    assertThat(browser.texts(".box")).hasSize(5);
    browser.screenshot("disconnected");

    fabric.lab().process("cloud1").start();
    var _ = newLink();
    browser.awaitText(".freshness", "Live");

    fabric.lab().process("cloud1").kill();
    Files.delete(fabric.lab().files().resolve("nodes/cloud1/authority/console-sessions"));
    fabric.lab().process("cloud1").start();
    var link = newLink();
    browser.awaitText("h1", "Your session has ended");
    browser.driver().get(link);
    browser.awaitText(".freshness", "Live");
    assertThat(browser.takeErrors()).allMatch(error -> error.contains(origin + "/api/"));
  }

  /** Loads a view as a bookmark would, so that nothing remains of the previous view. */
  private static void open(String view) {
    browser.driver().get(origin + "/#/" + view);
    browser.driver().navigate().refresh();
    browser.awaitCount("h1", 1);
  }

  /** Runs {@code selvedge console}, repeatedly while the authority is still starting. */
  private static String newLink() throws IOException, InterruptedException {
    var output = directory.resolve("link.json");
    for (int attempt = 1; ; attempt++) {
      var command =
          ForkedSelvedge.start(output, "console", "--lab", fabric.lab().name(), "-o", "json");
      assertThat(command.process().waitFor(2, TimeUnit.MINUTES)).isTrue();
      if (command.process().exitValue() == 0) {
        return String.valueOf(JSON.std.mapFrom(command.readOutput()).get("url"));
      }
      assertThat(attempt).as(command.readOutput()).isLessThan(MAX_LINK_ATTEMPTS);
      Await.sleep(Duration.ofSeconds(3));
    }
  }

  private static Instant replayedTime() {
    return Instant.parse(browser.url().replaceFirst(".*[?&]at=([^&]*).*", "$1"));
  }

  private static String positionsOfNodes() {
    return String.valueOf(
        browser.script(
            "return [...document.querySelectorAll('.box > g')]"
                + ".map(box => box.getAttribute('transform'))"));
  }

  private static String box(String node) {
    return ".box[aria-label^='%s,']".formatted(node);
  }

  private static String row(String table) {
    return "table[aria-label=%s] tbody tr".formatted(table);
  }
}
