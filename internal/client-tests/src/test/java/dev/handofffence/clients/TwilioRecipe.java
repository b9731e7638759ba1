package dev.handofffence.clients;

import static dev.handofffence.WorkExit.ambiguous;
import static dev.handofffence.WorkExit.ofHttpError;
import static dev.handofffence.WorkExit.succeeded;
import static dev.handofffence.clients.StubbedProviders.CONTRACT;

import com.twilio.exception.ApiException;
import com.twilio.http.NetworkHttpClient;
import com.twilio.http.TwilioRestClient;
import com.twilio.rest.api.v2010.account.Message;
import com.twilio.type.PhoneNumber;
import dev.handofffence.WorkDefinition;
import dev.handofffence.httpclient5.SendChecks;

/** A recipe of docs/clients.md. */
final class TwilioRecipe {

  static TwilioRestClient client(String accountSid, String token) {
    return new TwilioRestClient.Builder(accountSid, token)
        .httpClient(new NetworkHttpClient(SendChecks.builder()))
        .build();
  }

  static WorkDefinition<String, String> text(TwilioRestClient twilio, PhoneNumber from) {
    return WorkDefinition.of(CONTRACT)
        .alwaysAuthorized()
        .send(
            work ->
                succeeded(
                    Message.creator(new PhoneNumber(work.payload()), from, "Shipped")
                        .create(twilio)
                        .getSid()))
        .ifThrown(
            ApiException.class,
            e ->
                e.getStatusCode() == null
                    ? ambiguous("no_response")
                    : ofHttpError(e.getStatusCode(), null));
  }

  private TwilioRecipe() {}
}
