package dev.handofffence.console;

import dev.handofffence.Encryption;
import dev.handofffence.FenceException;
import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server-rendered web console for operators. It can be mounted at any path of any HTTP server.
 * The caller authenticates users before calling {@link #handle}. Thread-safe.
 *
 * <p>An instance works on up to three requests of operators and two of viewers at a time, each with
 * one connection. Another request waits up to 30 seconds, and then gets status 429. Refused
 * requests are logged at WARN, at most ten a minute.
 *
 * <pre>{@code
 * ConsoleServer server =
 *     ConsoleServer.start(
 *         FenceConsole.of(dataSource),
 *         new InetSocketAddress("127.0.0.1", 7077),
 *         "/fence",
 *         // X-User must be set by an authenticating proxy.
 *         headers -> Optional.ofNullable(headers.get("x-user")).map(ConsoleUser::viewer));
 * }</pre>
 */
public final class FenceConsole {

  private static final Logger LOG = LoggerFactory.getLogger(FenceConsole.class);
  private static final int SECRET_BYTES = 32;
  private static final String SQLSTATE_INSUFFICIENT_PRIVILEGE = "42501";

  private final DataSource operator;
  private final DataSource viewer;
  private final FormTokens tokens;
  private final @Nullable Encryption keys;
  private final RequestLimits limits = new RequestLimits();
  private final RefusalLog refusals = new RefusalLog();

  private FenceConsole(
      DataSource operator, DataSource viewer, FormTokens tokens, @Nullable Encryption keys) {
    this.operator = operator;
    this.viewer = viewer;
    this.tokens = tokens;
    this.keys = keys;
  }

  /**
   * Creates a console without connecting to the database.
   *
   * @param operator a data source for the operator role. If the application uses one database role
   *     for everything, pass its regular data source
   * @return the console
   */
  public static FenceConsole of(DataSource operator) {
    Objects.requireNonNull(operator, "operator");
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return new FenceConsole(
        operator, operator, new FormTokens(secret, InstantSource.system()), null);
  }

  /**
   * Sets the data source for users without {@link Permission#OPERATE}, so that the database also
   * enforces read-only access. Default: the operator's data source.
   *
   * @param dataSource a data source for the viewer role
   * @return a copy with this data source
   */
  public FenceConsole viewer(DataSource dataSource) {
    return new FenceConsole(
        operator, Objects.requireNonNull(dataSource, "dataSource"), tokens, keys);
  }

  /**
   * Sets the secret that signs the CSRF tokens in the console's forms. All processes that serve the
   * same console must use the same secret. Default: a random secret.
   *
   * @param secret at least 32 random bytes
   * @return a copy with this secret
   * @throws IllegalArgumentException if the secret is too short
   */
  public FenceConsole secret(byte[] secret) {
    if (secret.length < SECRET_BYTES) {
      throw new IllegalArgumentException(
          "secret must have at least " + SECRET_BYTES + " bytes, but had " + secret.length);
    }
    return new FenceConsole(operator, viewer, new FormTokens(secret, InstantSource.system()), keys);
  }

  /**
   * Sets the keys of an encrypted store. Without them, the console works but shows no encrypted
   * data, and cannot record a result. Default: none.
   *
   * @param keys the keys that the application uses
   * @return a copy with these keys
   */
  public FenceConsole encryption(Encryption keys) {
    return new FenceConsole(operator, viewer, tokens, Objects.requireNonNull(keys, "keys"));
  }

  /**
   * Handles a request.
   *
   * @param request the request of an authenticated user
   * @return the response; database failures are rendered as error pages
   */
  public ConsoleResponse handle(ConsoleRequest request) {
    ConsoleResponse response = respond(request);
    response
        .refusal()
        .ifPresent(
            reason ->
                refusals.refused(
                    "%s (user %s, %s %s)"
                        .formatted(
                            reason, request.user().name(), request.method(), request.path())));
    return response;
  }

  /**
   * Logs and answers a request that the server does not pass to {@link #handle}, for example
   * because it has no authenticated user.
   *
   * @param reason the text for the client and the log
   * @return a response in plain text with status 403
   */
  public ConsoleResponse refuse(String reason) {
    refusals.refused(reason);
    return ConsoleResponse.forbidden(reason);
  }

  private ConsoleResponse respond(ConsoleRequest request) {
    try {
      return switch (request.method()) {
        case "GET", "HEAD" -> get(request);
        case "POST" -> post(request);
        default -> ErrorPage.of(request, 405, "Method not allowed.");
      };
    } catch (FenceException e) {
      LOG.warn("Console request failed with {}", e.problem().code());
      return ErrorPage.of(request, ErrorPage.status(e.problem()), String.valueOf(e.getMessage()));
    } catch (DataAccessException e) {
      LOG.warn("Console request failed with SQLSTATE {}", e.sqlState());
      return e.sqlState().equals(SQLSTATE_INSUFFICIENT_PRIVILEGE)
          ? ErrorPage.of(
              request,
              403,
              "The database role lacks the required privileges. Configure the console with the operator role.")
          : ErrorPage.of(request, 500, "The query failed with SQLSTATE " + e.sqlState() + ".");
    }
  }

  private ConsoleResponse get(ConsoleRequest request) {
    return switch (request.path()) {
      case "/console.css" -> asset("text/css; charset=utf-8", "console.css");
      case "/icon.svg" -> asset("image/svg+xml", "icon.svg");
      default -> limits.page(request, () -> page(request));
    };
  }

  private ConsoleResponse page(ConsoleRequest request) {
    PageContext context = context(request);
    String path = request.path();
    if (path.startsWith(WorkPage.PATH)) {
      return new WorkPage(context).show();
    }
    return switch (path) {
      case "", "/" -> new OverviewPage(context).show();
      case "/attention" -> new NeedsAttentionPage(context).show();
      case "/work" -> new SearchPage(context).show();
      case "/calls" -> new FailingCallsPage(context).show();
      case "/providers" -> new ProvidersPage(context).show();
      case "/contracts" -> new ContractsPage(context).show();
      case "/schedules" -> new SchedulesPage(context).show();
      case "/workers" -> new WorkersPage(context).show();
      case "/store" -> new StorePage(context).show();
      default -> ErrorPage.of(request, 404, "Page not found.");
    };
  }

  private ConsoleResponse post(ConsoleRequest request) {
    if (isFromAnotherSite(request)) {
      return ErrorPage.of(request, 403, "Cross-site form submissions are not allowed.");
    } else if (!request.user().has(Permission.OPERATE)) {
      return ErrorPage.of(request, 403, "You have read-only access.");
    }
    PageContext context = context(request);
    if (request.path().equals(StorePage.DIAGNOSTICS)) {
      return limits.diagnostics(
          request, () -> limits.page(request, new StorePage(context)::diagnose));
    }
    return submission(context)
        .map(form -> limits.page(request, new ConfirmationPage(context, form)::submit))
        .orElseGet(() -> ErrorPage.of(request, 404, "Page not found."));
  }

  private static Optional<Submission> submission(PageContext context) {
    String path = context.request().path();
    return Optional.ofNullable(
        switch (path) {
          case "/work" -> new BulkActionPage(context);
          case "/schedules" -> new SchedulesPage(context);
          case "/workers" -> new WorkersPage(context);
          case "/failovers" -> new FailoverSection(context);
          case "/foreign" -> new ForeignOperationRow(context);
          case "/conflicts" -> new ConflictSection(context);
          case "/calls" -> new FailingCallsPage(context);
          case "/providers" -> new ProvidersPage(context);
          default -> path.startsWith(WorkPage.PATH) ? new WorkPage(context) : null;
        });
  }

  private PageContext context(ConsoleRequest request) {
    DataSource dataSource = request.user().has(Permission.OPERATE) ? operator : viewer;
    WorkOperator jobs = WorkOperator.of(dataSource);
    return new PageContext(
        request, keys == null ? jobs : jobs.encryption(keys), WorkStore.of(dataSource), tokens);
  }

  /**
   * Checks the browser's origin headers, as a CSRF defense in addition to the token in each form.
   */
  private static boolean isFromAnotherSite(ConsoleRequest request) {
    Optional<String> site = request.header("sec-fetch-site");
    if (site.isPresent()) {
      return !site.get().equals("same-origin") && !site.get().equals("none");
    }
    Optional<String> origin = request.header("origin");
    return origin.isPresent()
        && !origin.get().replaceFirst("^https?://", "").equals(request.header("host").orElse(""));
  }

  private static ConsoleResponse asset(String type, String name) {
    try (InputStream file = FenceConsole.class.getResourceAsStream(name)) {
      return ConsoleResponse.asset(type, Objects.requireNonNull(file, name).readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
