package dev.handofffence.test;

/** Mistakes of executors, each with its sign and its remedy. */
enum Mistake {
  SENT_IN_STEP(
      "It called the provider inside the step, before the commit.",
      "The step can still be rolled back, and the effect cannot. Leave only database work in the"
          + " step, and call the provider in thenSend."),
  SENT_BEFORE_HANDOFF(
      "It called the provider before the handoff.",
      "The answer of the handoff comes too late then. Call the provider in thenSend."),
  SENT_WITHOUT_HANDOFF(
      "It called the provider without a handoff.",
      "The database was not asked whether this attempt may still have its effect. Return"
          + " work.handOff(step).thenSend(key -> ...)."),
  SENT_AFTER_REFUSAL(
      "It called the provider although the handoff was denied, refused or failed.",
      "Call the provider only after a handoff that was prepared and committed; thenSend does that"
          + " by itself."),
  SENT_BEFORE_PROOF(
      "It called the provider before the commit of the handoff was proven.",
      "A commit can return and have stored nothing. Call fence().requireCommitted(result) first, or"
          + " use handOff, which does."),
  IGNORED_TOKEN(
      "It called the provider although its cancellation token had fired.",
      "Look at work.cancellation() after the commit, right before the send; thenSend does that by"
          + " itself."),
  KEPT_STATE(
      "It called the provider with the key of another Work, which ran in between.",
      "One executor serves all attempts, many at a time: keep nothing of an attempt in a field. Use"
          + " the arguments, and handOffWith for what the step has read."),
  OTHER_KEY(
      "It called the provider with a key of its own.",
      "The provider recognises a repetition by its key alone. Use the key that thenSend gives, which"
          + " is work.providerKey()."),
  SENT_TWICE(
      "It called the provider again although the first call may have had its effect.",
      "An attempt has one effect. Return after the call; two effects are two Works."),
  DENIED_EFFECT(
      "It said that nothing was sent, but the provider had the effect.",
      "After a call, only an answer of the provider proves that nothing happened. Use ifThrown for"
          + " such an answer alone; leave timeouts and lost connections to thenSend, or return"
          + " ambiguous."),
  CLAIMED_EFFECT(
      "It said that it has succeeded, but the provider had no effect.",
      "Let the exception of the provider's client out of thenSend; the library records that the"
          + " outcome is unknown."),
  LEDGER_AS_NO(
      "Its step said no because an earlier attempt had recorded the handoff.",
      "A ledger row with the same provider key means 'prepared earlier', not 'denied'. Insert it"
          + " with 'on conflict do nothing', and say yes either way."),
  REPEATED_EFFECT(
      "The provider had more effects than the contract allows.",
      "With PROVIDER_KEYED the provider must drop a repeated key. With RECONCILE_BEFORE_RETRY the"
          + " reconciler may say notApplied only when no earlier call can have its effect any more."
          + " Where neither is possible, the contract is MANUAL_RESOLUTION."),
  FALSE_END(
      "The Work has ended without an effect, but the provider had it.",
      "Return an exit without an effect only where no attempt can have sent anything."),
  STUCK(
      "The Work did not succeed, although another attempt was allowed.",
      "After an unknown outcome the next attempt does the same again, with the same key: nothing"
          + " that an earlier one has left behind may stop it.");

  private final String seen;
  private final String fix;

  Mistake(String seen, String fix) {
    this.seen = seen;
    this.fix = fix;
  }

  String seen() {
    return seen;
  }

  String fix() {
    return fix;
  }
}
