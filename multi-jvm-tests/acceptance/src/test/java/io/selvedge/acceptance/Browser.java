// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.remote.RemoteWebDriver;

/** Drives Debian's Chromium without a display, with an empty profile. Not thread-safe. */
final class Browser implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_TAB_STOPS = 60;
  private static final Pattern LOGGED_URL = Pattern.compile("\"url\":\"([^\"]*)\"");

  private final ChromeDriverService service;
  private final RemoteWebDriver driver;
  private final Path screenshots;

  /** Starts the browser, which writes its screenshots to the given directory. */
  Browser(Path screenshots) throws IOException {
    this.screenshots = Files.createDirectories(screenshots);
    service =
        new ChromeDriverService.Builder()
            .usingDriverExecutable(new File("/usr/bin/chromedriver"))
            .usingAnyFreePort()
            .withTimeout(TIMEOUT)
            .build();
    service.start();
    var options = new ChromeOptions();
    options.setBinary("/usr/bin/chromium");
    // Chromium's sandbox does not support the root user, which labs need.
    options.addArguments(
        "--headless",
        "--no-sandbox",
        "--disable-gpu",
        "--disable-dev-shm-usage",
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
    options.setCapability(
        "goog:loggingPrefs", Map.of(LogType.BROWSER, "ALL", LogType.PERFORMANCE, "ALL"));
    try {
      driver = new RemoteWebDriver(service.getUrl(), options, /* enableTracing= */ false);
    } catch (RuntimeException failed) {
      service.stop();
      throw failed;
    }
    resize(1280);
    // Discard the requests of the start page.
    driver.get("about:blank");
    takeRequestedUrls();
  }

  RemoteWebDriver driver() {
    return driver;
  }

  String url() {
    return requireNonNull(driver.getCurrentUrl());
  }

  /** Sets the width of the page in pixels, which must be at least 500. The height is 800. */
  void resize(int width) {
    var frame = (Number) requireNonNull(script("return outerHeight - innerHeight"));
    driver.manage().window().setSize(new Dimension(width, 800 + frame.intValue()));
  }

  @Nullable Object script(String script, Object... arguments) {
    return driver.executeScript(script, arguments);
  }

  /** Returns the text of each element that matches a CSS selector. */
  List<String> texts(String selector) {
    var script =
        "return [...document.querySelectorAll(arguments[0])]"
            + ".map(element => element.innerText ?? element.textContent)";
    return ((List<?>) requireNonNull(script(script, selector)))
        .stream().map(String::valueOf).toList();
  }

  /** Waits until an element that matches a CSS selector contains the text. */
  void awaitText(String selector, String text) {
    await(
        "'%s' in %s".formatted(text, selector),
        () -> texts(selector).stream().anyMatch(each -> each.contains(text)));
  }

  /** Waits until exactly {@code count} elements match a CSS selector. */
  void awaitCount(String selector, int count) {
    await(count + " of " + selector, () -> texts(selector).size() == count);
  }

  /** Waits for a condition, and otherwise fails with the text and the errors of the page. */
  void await(String description, BooleanSupplier condition) {
    if (!Await.until(TIMEOUT, condition)) {
      throw new AssertionError(
          "timed out waiting for %s at %s; errors: %s; page: %s"
              .formatted(description, url(), takeErrors(), texts("body")));
    }
  }

  void click(String selector) {
    await(selector, () -> !texts(selector).isEmpty());
    driver.findElement(By.cssSelector(selector)).click();
  }

  /** Sends keys to the element that has the focus. */
  void press(CharSequence... keys) {
    new Actions(driver).sendKeys(keys).perform();
  }

  boolean hasFocus(String selector) {
    return Boolean.TRUE.equals(
        script("return document.activeElement.matches(arguments[0])", selector));
  }

  /** Presses the Tab key until an element that matches a CSS selector has the focus. */
  void tabTo(String selector) {
    for (int stops = 0; !hasFocus(selector); stops++) {
      if (stops == MAX_TAB_STOPS) {
        throw new AssertionError("the Tab key does not reach " + selector);
      }
      press(Keys.TAB);
    }
  }

  /** Saves a screenshot, and fails if the page shows a missing value. */
  void screenshot(String name) throws IOException {
    Files.write(screenshots.resolve(name + ".png"), driver.getScreenshotAs(OutputType.BYTES));
    assertThat(texts("body").getFirst())
        .doesNotContainPattern("\\b(undefined|null|NaN)\\b|\\[object ");
  }

  /** Returns the warnings and errors that pages have logged since the last call. */
  List<String> takeErrors() {
    return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
        .filter(entry -> entry.getLevel().intValue() >= Level.WARNING.intValue())
        .map(LogEntry::getMessage)
        .toList();
  }

  /** Returns the URLs that pages have requested since the last call. */
  List<String> takeRequestedUrls() {
    return driver.manage().logs().get(LogType.PERFORMANCE).getAll().stream()
        .map(LogEntry::getMessage)
        .filter(message -> message.contains("\"Network.requestWillBeSent\""))
        .flatMap(message -> LOGGED_URL.matcher(message).results())
        .map(match -> match.group(1))
        .filter(url -> !url.isEmpty())
        .toList();
  }

  @Override
  public void close() {
    try {
      driver.quit();
    } finally {
      service.stop();
    }
  }
}
