package io.cairn.spring;

import static java.util.Objects.requireNonNull;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;

/** A web application whose paths are lists of steps, such as {@code /login:ann/pause/set:cart}. */
@EnableAutoConfiguration
class SessionApplication {

  static final String LOGGED_IN = "SPRING_SECURITY_CONTEXT";

  private record Pause(CompletableFuture<Boolean> reached, CompletableFuture<Boolean> resumed) {}

  private static final Map<String, Pause> PAUSES = new ConcurrentHashMap<>();
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  static ConfigurableApplicationContext start(String... properties) {
    SpringApplication application = new SpringApplication(SessionApplication.class);
    application.setRegisterShutdownHook(false);
    application.setDefaultProperties(
        Map.of("server.address", "127.0.0.1", "server.port", 0, "server.shutdown", "immediate"));
    return application.run(Stream.of(properties).map(each -> "--" + each).toArray(String[]::new));
  }

  static SecurityContextImpl securityContext(String name) {
    UserDetails user = User.withUsername(name).password("").roles("USER").build();
    return new SecurityContextImpl(
        UsernamePasswordAuthenticationToken.authenticated(user, null, user.getAuthorities()));
  }

  @Bean
  ServletRegistrationBean<Steps> steps() {
    return new ServletRegistrationBean<>(new Steps(), "/*");
  }

  /** Responds with the names of the session's attributes. */
  static final class Steps extends HttpServlet {
    private static final long serialVersionUID = 1;

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response)
        throws IOException {
      HttpSession session = request.getSession();
      for (String step : request.getRequestURI().substring(1).split("/", -1)) {
        String word = step.substring(step.indexOf(':') + 1);
        switch (step.split(":", -1)[0]) {
          case "login" -> session.setAttribute(LOGGED_IN, securityContext(word));
          case "set" -> session.setAttribute(word, "");
          case "changeId" -> request.changeSessionId();
          case "flush" -> response.flushBuffer();
          case "logout" -> {
            session.invalidate();
            return;
          }
          case "pause" -> {
            Pause pause = requireNonNull(PAUSES.get(word));
            pause.reached.complete(true);
            pause.resumed.join();
          }
          default -> {}
        }
      }
      response.getWriter().print(new TreeSet<>(Collections.list(session.getAttributeNames())));
    }
  }

  /** Keeps the last cookie that it got, even after a logout. */
  static final class Browser {
    private final String url;
    private volatile String cookie = "none=";

    Browser(ConfigurableApplicationContext application) {
      url = "http://127.0.0.1:" + application.getEnvironment().getProperty("local.server.port");
    }

    String cookie() {
      return cookie;
    }

    String visit(String path) {
      return send(path, new CompletableFuture<>()).join();
    }

    /** Returns when the request is at the step {@code pause}. The result lets it end. */
    Supplier<String> begin(String path) {
      String id = UUID.randomUUID().toString();
      Pause pause = new Pause(new CompletableFuture<>(), new CompletableFuture<>());
      PAUSES.put(id, pause);
      CompletableFuture<Boolean> headers = new CompletableFuture<>();
      CompletableFuture<String> body = send(path.replace("pause", "pause:" + id), headers);
      CompletableFuture.anyOf(pause.reached, body).join();
      if (path.contains("flush/pause")) {
        headers.join();
      }
      return () -> {
        pause.resumed.complete(true);
        return body.join();
      };
    }

    private CompletableFuture<String> send(String path, CompletableFuture<Boolean> headers) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(url + path)).header("Cookie", cookie).build();
      return HTTP.sendAsync(
              request,
              response -> {
                response.headers().allValues("Set-Cookie").stream()
                    .filter(each -> !each.contains("Max-Age=0"))
                    .forEach(each -> cookie = each.split(";", -1)[0]);
                headers.complete(true);
                return HttpResponse.BodyHandlers.ofString().apply(response);
              })
          .thenApply(response -> {
            if (response.statusCode() != 200) {
              throw new IllegalStateException(path + " has failed: " + response.body());
            }
            return response.body();
          });
    }
  }
}
