package dev.handofffence.console;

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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The console: pages for people on call, made on the server, without scripts. Any server can serve
 * them, below any path; who may open them is decided before {@link #handle}.
 *
 * <p>Keeps no sessions. Thread-safe.
 */
public final class FenceConsole {

  private static final Logger LOG = LoggerFactory.getLogger(FenceConsole.class);
  private static final int BYTES_OF_A_SECRET = 32;

  private final DataSource operator;
  private final DataSource viewer;
  private final FormTokens tokens;

  private FenceConsole(DataSource operator, DataSource viewer, FormTokens tokens) {
    this.operator = operator;
    this.viewer = viewer;
    this.tokens = tokens;
  }

  /**
   * Returns the console of a store. Opens nothing.
   *
   * @param operator the operator's login, or the only one
   */
  public static FenceConsole of(DataSource operator) {
    Objects.requireNonNull(operator, "operator");
    byte[] secret = new byte[BYTES_OF_A_SECRET];
    new SecureRandom().nextBytes(secret);
    return new FenceConsole(operator, operator, new FormTokens(secret, InstantSource.system()));
  }

  /**
   * Sets the login for people who may only look: then the database refuses their decisions as well.
   */
  public FenceConsole viewer(DataSource login) {
    return new FenceConsole(operator, Objects.requireNonNull(login, "login"), tokens);
  }

  /**
   * Sets the secret that signs forms, where several processes serve one console. By default it is
   * random, and forms are good in the process that has made them.
   *
   * @param secret 32 random bytes or more
   */
  public FenceConsole secret(byte[] secret) {
    if (secret.length < BYTES_OF_A_SECRET) {
      throw new IllegalArgumentException("The secret needs " + BYTES_OF_A_SECRET + " bytes");
    }
    return new FenceConsole(operator, viewer, new FormTokens(secret, InstantSource.system()));
  }

  /** Answers a request. Failures of the database are pages as well. */
  public ConsoleResponse handle(ConsoleRequest request) {
    try {
      return switch (request.method()) {
        case "GET", "HEAD" -> get(request);
        case "POST" -> post(request);
        default -> Messages.of(request, 405, "This cannot be done here.");
      };
    } catch (FenceException e) {
      LOG.warn("A page failed with {}", e.problem().code());
      return Messages.of(request, Messages.status(e.problem()), String.valueOf(e.getMessage()));
    } catch (DataAccessException e) {
      LOG.warn("A page failed with SQLSTATE {}", e.sqlState());
      return e.sqlState().equals("42501")
          ? Messages.of(
              request,
              403,
              "The login of the database may not do that. The console needs that of the operator.")
          : Messages.of(request, 500, "The database refused with SQLSTATE " + e.sqlState() + ".");
    }
  }

  private ConsoleResponse get(ConsoleRequest request) {
    PageContext desk = desk(request);
    String path = request.path();
    if (path.startsWith(WorkPage.PATH)) {
      return new WorkPage(desk).show();
    }
    return switch (path) {
      case "", "/" -> new NeedsAttentionPage(desk).show();
      case "/work" -> new SearchPage(desk).show();
      case "/contracts" -> new ContractsPage(desk).show();
      case "/workers" -> new WorkersPage(desk).show();
      case "/store" -> new StorePage(desk).show();
      case "/console.css" -> asset("text/css; charset=utf-8", "console.css");
      case "/icon.svg" -> asset("image/svg+xml", "icon.svg");
      default -> Messages.of(request, 404, "There is no such page.");
    };
  }

  private ConsoleResponse post(ConsoleRequest request) {
    if (isFromAnotherSite(request)) {
      return Messages.of(request, 403, "This form was sent by another site.");
    } else if (!request.user().may(Permission.OPERATE)) {
      return Messages.of(request, 403, "You may look, and not decide.");
    }
    PageContext desk = desk(request);
    String path = request.path();
    if (path.startsWith(WorkPage.PATH)) {
      return new WorkPage(desk).decide();
    }
    return switch (path) {
      case "/work" -> new BulkActionPage(desk).decide();
      case "/workers" -> new WorkersPage(desk).decide();
      case "/store" -> new StorePage(desk).release();
      default -> Messages.of(request, 404, "There is no such page.");
    };
  }

  private PageContext desk(ConsoleRequest request) {
    DataSource login = request.user().may(Permission.OPERATE) ? operator : viewer;
    return new PageContext(request, WorkOperator.of(login), WorkStore.of(login), tokens);
  }

  /** Browsers say where a form was; the token is the second lock. */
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
