package dev.handofffence.clients;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.any;
import static com.github.tomakehurst.wiremock.client.WireMock.anyUrl;
import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static com.github.tomakehurst.wiremock.client.WireMock.ok;
import static com.github.tomakehurst.wiremock.client.WireMock.okXml;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.postRequestedFor;
import static com.github.tomakehurst.wiremock.client.WireMock.put;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathMatching;
import static org.assertj.core.api.Assertions.assertThat;

import com.adyen.model.checkout.PaymentRequest;
import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.http.Fault;
import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkState;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.ProviderProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.services.sesv2.SesV2Client;
import software.amazon.awssdk.services.sns.SnsClient;

/**
 * Runs each recipe of docs/guides/clients.md through the test kit, and checks how it maps answers.
 */
@FenceTest(migrations = {})
final class RecipesTest extends StubbedProviders {

  static {
    // Early enough, because each test class has its own JVM.
    System.setProperty("sun.net.http.retryPost", "false");
  }

  @BeforeEach
  void useErrorsThatTheSdksParse() {
    proxy.errorBody("application/json", status -> error(status).build().getBody());
  }

  private void mayDecline(ResponseDefinitionBuilder decline) {
    var response = decline.build();
    proxy.mayDecline(
        response.getStatus(),
        response.getHeaders().getContentTypeHeader().firstValue(),
        response.getBody());
  }

  @Test
  void jdkClient_isSafe() {
    try (ProviderProxy bank = ProviderProxy.to(wireMock.baseUrl())) {
      worker.register(JdkRecipe.transfer(bank.url(), Duration.ofSeconds(10)));
      worker.verifyFailureModes(CONTRACT.request("order-1", "{}"), bank);
    }
    assertMapsErrors(JdkRecipe.transfer(proxy.url(), TIMEOUT));
  }

  @Test
  void restClient_isSafe() {
    var job = transfer(RestClientRecipe.client(proxy.url(), TIMEOUT));
    verify(job);
    assertMapsErrors(job);
  }

  @Test
  void webClient_isSafe() {
    var job = WebClientRecipe.transfer(WebClientRecipe.client(proxy.url(), TIMEOUT));
    verify(job);
    assertMapsErrors(job);
  }

  @Test
  void feign_isSafe() {
    var job = FeignRecipe.transfer(FeignRecipe.client(proxy.url(), TIMEOUT));
    verify(job);
    assertMapsErrors(job);
  }

  @Test
  void twilio_isSafe() {
    mayDecline(error(400));
    var job = text(TwilioRecipe.client("AC1", "token"));
    verify(job);
    assertMapsErrors(job);
  }

  @Test
  void sns_isSafe() {
    try (SnsClient sns =
        aws(SnsClient.builder()).overrideConfiguration(AwsRecipe.sendOnce(TIMEOUT)).build()) {
      var job = AwsRecipe.text(sns);
      verify(job);
      assertMapsErrors(job);
      var throttling =
          okXml("<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>");
      assertThat(run(job, throttling.withStatus(400)).code()).contains("http_429");
    }
  }

  @Test
  void ses_isSafe() {
    try (SesV2Client ses =
        aws(SesV2Client.builder()).overrideConfiguration(AwsRecipe.sendOnce(TIMEOUT)).build()) {
      verify(email(ses));
    }
  }

  @Test
  void adyen_isSafe() {
    mayDecline(adyenPayment("Refused"));
    var job = AdyenRecipe.pay(adyenApi(), order -> new PaymentRequest().reference(order));
    verify(job);
    assertThat(run(job, adyenPayment("Refused")).state()).isEqualTo(WorkState.FAILED);
    assertThat(run(job, adyenPayment("Received")).state()).isEqualTo(WorkState.PENDING);
    assertThat(run(job, adyenPayment("PartiallyAuthorised")).effect()).isEqualTo(Effect.UNKNOWN);
    proxy.failAfter(503);
    assertThat(run(job, error(422)).effect()).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void braintree_isSafe() {
    mayDecline(braintreeError(braintreeSale("processor_declined")));
    var job = BraintreeRecipe.sell(braintreeGateway(), StubbedProviders::sale);
    verify(job);
    assertThat(run(job, braintreeError("")).code()).contains("invalid");
    assertThat(run(job, braintreeError(braintreeSale("processor_declined"))).code())
        .contains("declined");
    assertThat(run(job, braintreeError(braintreeSale("failed"))).effect())
        .isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void paypal_isSafe() {
    mayDecline(paypalCapture("DECLINED"));
    proxy.idempotencyKey(request -> request.header("PayPal-Request-Id"));
    proxy.exempt(request -> request.path().equals("/v1/oauth2/token"));
    var job =
        PayPalRecipe.capture(PayPalRecipe.client(paypalBuilder(), redirectedOkHttp(), TIMEOUT));
    verify(job);
    assertThat(run(job, paypalCapture("DECLINED")).state()).isEqualTo(WorkState.FAILED);
    assertThat(run(job, paypalCapture("PENDING")).state()).isEqualTo(WorkState.PENDING);
    proxy.dropResponse();
    assertThat(run(job, error(422)).effect()).isEqualTo(Effect.UNKNOWN);
    assertMapsErrors(job);
  }

  static List<ResponseDefinitionBuilder> outages() {
    return List.of(
        error(400),
        error(503),
        aResponse().withFault(Fault.CONNECTION_RESET_BY_PEER),
        error(503).withFixedDelay((int) TIMEOUT.multipliedBy(2).toMillis()));
  }

  @ParameterizedTest
  @MethodSource("outages")
  void paypal_retriesWithoutAToken_butDoubtsALostResponse(ResponseDefinitionBuilder outage) {
    proxy.exempt(request -> request.path().equals("/v1/oauth2/token"));
    var job =
        PayPalRecipe.capture(PayPalRecipe.client(paypalBuilder(), redirectedOkHttp(), TIMEOUT));

    assertOnlyALostResponseIsAmbiguous(job, "/v1/oauth2/token", outage, ".*/capture");
  }

  @ParameterizedTest
  @MethodSource("outages")
  void sns_retriesWithoutCredentials_butDoubtsALostResponse(ResponseDefinitionBuilder outage) {
    String roles = "/latest/meta-data/iam/security-credentials/";
    wireMock.stubFor(put("/latest/api/token").willReturn(ok("t")));
    wireMock.stubFor(get(roles).willReturn(ok("shop")));
    wireMock.stubFor(
        get(roles + "shop")
            .willReturn(
                json(
                    "{'AccessKeyId':'id','SecretAccessKey':'s','Token':'t','Expiration':'2999-01-01T00:00:00Z'}")));
    var role = InstanceProfileCredentialsProvider.builder().endpoint(wireMock.baseUrl()).build();
    try (SnsClient sns =
        aws(SnsClient.builder())
            .credentialsProvider(role)
            .overrideConfiguration(AwsRecipe.sendOnce(TIMEOUT))
            .build()) {
      assertOnlyALostResponseIsAmbiguous(AwsRecipe.text(sns), "/latest/.*", outage, "/");
    }
  }

  /** Each recipe, with the effect that it reports after a failure to connect. */
  enum Recipe {
    JDK(Effect.NO),
    REST_CLIENT(Effect.NO),
    WEB_CLIENT(Effect.NO),
    FEIGN(Effect.NO),
    TWILIO(Effect.NO),
    AWS(Effect.NO),
    PAYPAL(Effect.NO),
    /** The SDK repeats a request after a 503. */
    ADYEN(Effect.UNKNOWN),
    /** The SDK follows redirects. */
    BRAINTREE(Effect.UNKNOWN);

    final Effect withoutConnection;

    Recipe(Effect withoutConnection) {
      this.withoutConnection = withoutConnection;
    }
  }

  private WorkDefinition<String, String> jobOf(Recipe recipe) {
    proxy.exempt(request -> request.path().equals("/v1/oauth2/token"));
    return switch (recipe) {
      case JDK -> JdkRecipe.transfer(url, TIMEOUT);
      case REST_CLIENT -> transfer(RestClientRecipe.client(url, TIMEOUT));
      case WEB_CLIENT -> WebClientRecipe.transfer(WebClientRecipe.client(url, TIMEOUT));
      case FEIGN -> FeignRecipe.transfer(FeignRecipe.client(url, TIMEOUT));
      case TWILIO -> text(TwilioRecipe.client("AC1", "token"));
      case AWS ->
          AwsRecipe.text(
              aws(SnsClient.builder()).overrideConfiguration(AwsRecipe.sendOnce(TIMEOUT)).build());
      case PAYPAL ->
          PayPalRecipe.capture(PayPalRecipe.client(paypalBuilder(), redirectedOkHttp(), TIMEOUT));
      case ADYEN -> AdyenRecipe.pay(adyenApi(), order -> new PaymentRequest().reference(order));
      case BRAINTREE -> BraintreeRecipe.sell(braintreeGateway(), StubbedProviders::sale);
    };
  }

  @ParameterizedTest
  @EnumSource
  void refusedConnection_isRetriedIfNothingCanHaveBeenSent(Recipe recipe) {
    var job = jobOf(recipe);
    if (recipe == Recipe.PAYPAL) {
      run(job); // fetches the token, so that it is the capture that fails to connect
    }
    proxy.close();

    assertFailedToConnect(recipe, run(job));
  }

  @ParameterizedTest
  @EnumSource
  void nameThatDoesNotResolve_isRetriedIfNothingCanHaveBeenSent(Recipe recipe) {
    url = "http://bank.invalid";

    assertFailedToConnect(recipe, run(jobOf(recipe)));
  }

  private static void assertFailedToConnect(Recipe recipe, Work<String, String> job) {
    assertThat(job.effect()).isEqualTo(recipe.withoutConnection);
    // Adyen's idempotency key makes a retry safe anyway.
    assertThat(job.state())
        .isEqualTo(recipe == Recipe.BRAINTREE ? WorkState.SUSPENDED : WorkState.READY);
  }

  /**
   * The provider takes a request and stops listening. A client that tries again by itself, or
   * follows the redirect, now fails to connect. One that can parse the body must not take it for a
   * success, as Twilio's SDK does with a redirect.
   */
  @ParameterizedTest
  @EnumSource
  void providerThatStopsAfterTheRequest_leavesTheEffectUnknown(Recipe recipe) throws IOException {
    for (String answer : LastRequestServer.ANSWERS) {
      for (String body : List.of("", "{}")) {
        try (LastRequestServer provider = new LastRequestServer(answer, body)) {
          url = provider.url();

          assertThat(run(jobOf(recipe)).effect()).as(answer + body).isEqualTo(Effect.UNKNOWN);
          assertThat(provider.hasTakenARequest()).as(answer + body).isTrue();
        }
      }
    }
  }

  @Test
  void requestThatCannotBeBuilt_isRetried() {
    assertRetried(
        AdyenRecipe.pay(
            adyenApi(),
            order -> {
              throw new IllegalArgumentException(order);
            }),
        ".*");
    assertRetried(
        BraintreeRecipe.sell(
            braintreeGateway(),
            order -> {
              throw new IllegalArgumentException(order);
            }),
        ".*");
  }

  /** Runs one job while the token endpoint is down, and then one that gets no response. */
  private void assertOnlyALostResponseIsAmbiguous(
      WorkDefinition<String, String> job,
      String tokenPath,
      ResponseDefinitionBuilder outage,
      String effectPath) {
    var down = wireMock.stubFor(any(urlPathMatching(tokenPath)).willReturn(outage));
    assertRetried(job, effectPath);

    wireMock.removeStub(down);
    proxy.dropResponse();
    proxy.dropResponse(); // with an idempotency key, a client may repeat the request
    assertThat(run(job).effect()).isEqualTo(Effect.UNKNOWN);
    assertThat(wireMock.findAll(postRequestedFor(urlPathMatching(effectPath)))).isNotEmpty();
  }

  private void assertRetried(WorkDefinition<String, String> job, String effectPath) {
    assertThat(run(job))
        .extracting(Work::state, Work::effect)
        .containsExactly(WorkState.READY, Effect.NO);
    wireMock.verify(0, postRequestedFor(urlPathMatching(effectPath)));
  }

  private void assertMapsErrors(WorkDefinition<String, String> job) {
    assertThat(run(job, error(422)).state()).isEqualTo(WorkState.FAILED);
    assertThat(run(job, error(429).withHeader("Retry-After", "30")).code()).contains("http_429");
    assertThat(run(job, error(500)).effect()).isEqualTo(Effect.UNKNOWN);
  }

  private Work<String, String> run(
      WorkDefinition<String, String> job, ResponseDefinitionBuilder answer) {
    wireMock.stubFor(post(anyUrl()).willReturn(answer));
    return run(job);
  }

  private Work<String, String> run(WorkDefinition<String, String> job) {
    worker.reset();
    return worker.register(job).run(job.contract().request("order-2", "42"));
  }

  private static ResponseDefinitionBuilder error(int status) {
    return json("{'status':" + status + ",'code':1,'name':'E','debug_id':'d','message':'no'}")
        .withStatus(status);
  }

  private static ResponseDefinitionBuilder braintreeError(String sale) {
    return okXml(
            "<api-error-response><errors><errors type='array'/></errors><params/>"
                + sale
                + "</api-error-response>")
        .withStatus(422);
  }
}
