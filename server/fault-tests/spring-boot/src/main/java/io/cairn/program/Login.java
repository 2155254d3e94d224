package io.cairn.program;

import io.cairn.spring.CairnSessionRepository;
import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.Principal;
import java.time.Duration;
import java.util.TimeZone;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Controller;
import org.springframework.ui.Model;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.ResponseBody;
import org.springframework.web.servlet.mvc.support.RedirectAttributes;

/** Logs in and out with Spring Security's form, with all that Spring puts into a session for it. */
@Controller
@Profile("web")
class Login {

  record Order(String item) implements Serializable {}

  private final ConfigurableApplicationContext context;
  private final CairnSessionRepository sessions;
  private final CookieManager cookies = new CookieManager();
  private final HttpClient browser =
      HttpClient.newBuilder()
          .cookieHandler(cookies)
          .followRedirects(HttpClient.Redirect.NORMAL)
          .build();

  Login(ConfigurableApplicationContext context, CairnSessionRepository sessions) {
    this.context = context;
    this.sessions = sessions;
  }

  @GetMapping("/order")
  String order(RedirectAttributes flash, HttpSession session) {
    var errors = new BeanPropertyBindingResult(new Order("tea"), "order");
    errors.reject("sold out");
    flash.addFlashAttribute("errors", errors);
    session.setAttribute("zone", TimeZone.getTimeZone("Europe/Oslo"));
    return "redirect:/home";
  }

  @GetMapping("/home")
  @ResponseBody
  String home(Principal user, Model model) {
    return user.getName() + " " + model.containsAttribute("errors");
  }

  void check() {
    try (context) {
      String form = send(to("/order")).body();
      form = submit("/login", form, "username=ann&password=wrong").body();
      Program.check(form.contains("credentials"), "the failed login is not shown: " + form);
      String home = submit("/login", form, "username=ann&password=right").body();
      Program.check(home.equals("ann true"), "the first request was not resumed: " + home);
      var ofAnn = sessions.findByPrincipalName("ann").values();
      Program.check(ofAnn.size() == 1, "the session is not found by its user");
      Duration timeout = ofAnn.iterator().next().getMaxInactiveInterval();
      Program.check(timeout.toMinutes() == 7, "the timeout is " + timeout);
      String cookie = cookies.getCookieStore().getCookies().getFirst().getName();
      Program.check(cookie.equals("SHOP"), "the cookie's settings are ignored");

      submit("/logout", send(to("/logout")).body(), "");
      Program.check(sessions.findByPrincipalName("ann").isEmpty(), "the session is still there");
      Program.check(send(to("/home")).uri().getPath().equals("/login"), "Ann is still logged in");
    }
  }

  private HttpResponse<String> submit(String path, String form, String fields) {
    String token = form.replaceAll("(?s).*name=\"_csrf\"[^>]*value=\"([^\"]*)\".*", "$1");
    return send(
        to(path)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString(fields + "&_csrf=" + token)));
  }

  private HttpRequest.Builder to(String path) {
    String port = context.getEnvironment().getProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
        .header("Accept", "text/html");
  }

  private HttpResponse<String> send(HttpRequest.Builder request) {
    return browser.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
  }
}
