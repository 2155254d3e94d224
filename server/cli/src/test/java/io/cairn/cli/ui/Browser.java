package io.cairn.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.security.auth.module.UnixSystem;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A headless Chromium that reaches only 127.0.0.1, driven by its DevTools protocol. */
final class Browser implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Pattern LISTENING = Pattern.compile("DevTools listening on (ws:\\S+)\\s");
  private static final Gson GSON = new Gson();

  private static final Map<String, Integer> KEY_CODES =
      Map.of("Tab", 9, "Enter", 13, "Escape", 27, "ArrowRight", 39);

  /** A canvas mixes the colours, because backgrounds may be translucent. */
  private static final String FAINT_TEXTS =
      """
      {
        const pen = new OffscreenCanvas(1, 1).getContext('2d', {willReadFrequently: true});
        const paint = (colour, opacity) => {
          Object.assign(pen, {fillStyle: colour, globalAlpha: opacity}).fillRect(0, 0, 1, 1);
          const [r, g, b] = [...pen.getImageData(0, 0, 1, 1).data].map(c => c / 255)
            .map(c => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4));
          return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
        };
        const styles = e => (e ? [...styles(e.parentElement), getComputedStyle(e)] : []);
        [...document.querySelectorAll('body *:not([aria-disabled=true])')]
          .filter(e => e.checkVisibility() && [...e.childNodes].some(child => child.data?.trim()))
          .flatMap(e => {
            const all = styles(e);
            const behind = all.map(style => paint(style.backgroundColor, 1)).at(-1);
            const colour = all.at(-1)[e instanceof SVGElement ? 'fill' : 'color'];
            const text = paint(colour, all.reduce((product, style) => product * style.opacity, 1));
            const contrast = Math.max(text / behind, behind / text);
            return contrast < 4.5 ? [`${e.textContent}: ${contrast.toFixed(2)}`] : [];
          });
      }
      """;

  private final Process process;
  private final Path log;
  private final BlockingQueue<JsonObject> answers = new LinkedBlockingQueue<>();
  private final List<String> exceptions = new CopyOnWriteArrayList<>();
  private @Nullable WebSocket socket;
  private @Nullable String session;
  private int lastId;

  /**
   * @param home for all that the browser writes
   */
  Browser(String chromium, Path home) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                chromium,
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--no-proxy-server",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--remote-debugging-port=0",
                "--window-size=1280,900",
                "--user-data-dir=" + home.resolve("profile")));
    if (new UnixSystem().getUid() == 0) {
      command.add("--no-sandbox"); // Chromium refuses to start as root without it
    }
    command.add("about:blank");
    log = home.resolve("chromium.log");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    builder.environment().put("HOME", home.toString());
    process = builder.start();
  }

  /** Opens a tab, and returns when its address has answered. */
  void open(String address) throws IOException, InterruptedException {
    await()
        .atMost(PATIENCE)
        .until(() -> !process.isAlive() || LISTENING.matcher(Files.readString(log)).find());
    Matcher listening = LISTENING.matcher(Files.readString(log));
    if (!listening.find()) {
      throw new IOException("Chromium did not start: " + Files.readString(log));
    }
    socket =
        HttpClient.newHttpClient()
            .newWebSocketBuilder()
            .buildAsync(URI.create(listening.group(1)), new Listener())
            .join();
    String tab =
        call("Target.createTarget", Map.of("url", "about:blank")).get("targetId").getAsString();
    session =
        call("Target.attachToTarget", Map.of("targetId", tab, "flatten", true))
            .get("sessionId")
            .getAsString();
    call("Runtime.enable", Map.of());
    call("Page.navigate", Map.of("url", address));
  }

  /** Returns the text of each element that a CSS selector finds. */
  List<String> texts(String selector) throws InterruptedException {
    String texts =
        "[...document.querySelectorAll(%s)].map(e => e.textContent)"
            .formatted(GSON.toJson(selector));
    return List.of(GSON.fromJson(run(texts).get("value"), String[].class));
  }

  void resize(int pixels) throws InterruptedException {
    call(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", pixels, "height", 900, "deviceScaleFactor", 1, "mobile", false));
  }

  int width(String selector) throws InterruptedException {
    return run("document.querySelector(%s).offsetWidth".formatted(GSON.toJson(selector)))
        .get("value")
        .getAsInt();
  }

  void click(String selector) throws InterruptedException {
    run("document.querySelector(%s).click()".formatted(GSON.toJson(selector)));
  }

  void type(String selector, String text) throws InterruptedException {
    run("document.querySelector(%s).focus()".formatted(GSON.toJson(selector)));
    call("Input.insertText", Map.of("text", text));
  }

  /** Presses and releases keys by their names, such as Tab, Enter or ArrowRight. */
  void press(String... keys) throws InterruptedException {
    for (String key : keys) {
      int code = Objects.requireNonNull(KEY_CODES.get(key));
      String text = key.equals("Enter") ? "\r" : "";
      for (String type : List.of("keyDown", "keyUp")) {
        call(
            "Input.dispatchKeyEvent",
            Map.of("type", type, "key", key, "windowsVirtualKeyCode", code, "text", text));
      }
    }
  }

  /** Presses Tab until the focus is on an element that a CSS selector finds. */
  void tabTo(String selector) throws InterruptedException {
    for (int presses = 0; texts(selector + ":focus").isEmpty(); presses++) {
      assertThat(presses).as("presses of Tab to reach %s", selector).isLessThan(100);
      press("Tab");
    }
  }

  void back() throws InterruptedException {
    run("history.back()");
  }

  /** Returns when the old document is gone. */
  void reload() throws InterruptedException {
    run("window.isOld = true");
    call("Page.reload", Map.of());
    await()
        .atMost(PATIENCE)
        .ignoreExceptions() // for a moment there is no document
        .until(() -> run("window.isOld === undefined").get("value").getAsBoolean());
  }

  /** Returns the visible texts whose contrast is below the 4.5 of WCAG's level AA. */
  List<String> faintTexts() throws InterruptedException {
    return List.of(GSON.fromJson(run(FAINT_TEXTS).get("value"), String[].class));
  }

  /** Returns the exceptions that the page has not caught. */
  List<String> exceptions() {
    return exceptions;
  }

  private JsonObject run(String script) throws InterruptedException {
    JsonObject result =
        call("Runtime.evaluate", Map.of("expression", script, "returnByValue", true));
    if (result.has("exceptionDetails")) {
      throw new AssertionError(script + ": " + result);
    }
    return result.getAsJsonObject("result");
  }

  private JsonObject call(String method, Map<String, ?> parameters) throws InterruptedException {
    JsonObject request = new JsonObject();
    request.addProperty("id", ++lastId);
    request.addProperty("method", method);
    request.addProperty("sessionId", session);
    request.add("params", GSON.toJsonTree(parameters));
    Objects.requireNonNull(socket).sendText(GSON.toJson(request), true).join();
    JsonObject answer = answers.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    if (answer == null || !answer.has("result")) {
      throw new AssertionError(method + " was answered with " + answer);
    }
    return answer.getAsJsonObject("result");
  }

  private final class Listener implements WebSocket.Listener {
    private final StringBuilder text = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
      text.append(part);
      if (last) {
        JsonObject message = JsonParser.parseString(text.toString()).getAsJsonObject();
        text.setLength(0);
        if (message.has("id")) {
          answers.add(message);
        } else if (message.get("method").getAsString().equals("Runtime.exceptionThrown")) {
          exceptions.add(message.toString());
        }
      }
      from.request(1);
      return null;
    }
  }

  /** Asks the browser to end, because only then does it remove its files in the system's /tmp. */
  @Override
  public void close() {
    List<ProcessHandle> helpers = process.descendants().toList();
    if (socket == null) {
      process.destroy();
    } else {
      var _ = socket.sendText("{\"id\": 0, \"method\": \"Browser.close\"}", true);
    }
    process.onExit().completeOnTimeout(process, 10, TimeUnit.SECONDS).join();
    helpers.forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
