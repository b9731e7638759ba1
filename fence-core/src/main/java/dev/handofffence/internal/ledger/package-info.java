/**
 * Answers two questions from the facts of one job: "did the effect happen?" and "may the job send?"
 * The <em>effect</em> is the thing that cannot be undone, such as a payment. A wrong "no" makes
 * somebody pay twice, and a wrong "yes" leaves a customer unpaid. So if the facts allow both, the
 * answer is "unknown". The few rules that make an exception say so. The rules implement section 5
 * of {@code docs/internals/protocol.md}, and a <em>limitation</em> is a case that {@code
 * docs/guarantees.md} lists.
 *
 * <h2>One payment</h2>
 *
 * <p>A job has to pay a supplier through a bank, which is the job's <em>provider</em>. A worker
 * <em>claims</em> the job for a limited time, its <em>lease</em>, and runs an <em>attempt</em>. Our
 * database, the <em>store</em>, keeps one <em>permit</em> for each attempt, and numbers the permits
 * by <em>generation</em>. Just before the attempt calls the bank, it commits a <em>handoff</em>,
 * which records that it is about to send. The call times out, and the worker <em>reports</em> that.
 * This report is <em>on time</em>, because it ends the claim. It is the job's first <em>fact</em>,
 * and every fact from outside the library is called a report. The attempt is now an <em>open
 * request</em>: it may have reached the bank, so the effect is unknown.
 *
 * <p>The worker had <em>declared</em> that this bank recognizes a repeated idempotency key for 24
 * hours, so the job may send again. The second attempt has the same key, and the bank answers that
 * it has <em>accepted</em> payment A. What a provider creates is an <em>operation</em>, and "A" is
 * its <em>reference</em>. Both requests are <em>origins</em> of A, because either can have created
 * it. The answer <em>closes</em> both of them, but the operation is open until its <em>outcome</em>
 * arrives. The next day, a webhook reports that A was <em>applied</em>. That is a <em>success</em>,
 * and the effect is yes. Had the bank declined A instead, that would have been a
 * <em>rejection</em>. A week later, the supplier's bank returns the money. This <em>reversal</em>
 * <em>voids</em> the success, and the effect is no. A reversal is a kind of rejection, and the
 * rules for rejections include it.
 *
 * <p>Every change of the job increases its <em>revision</em>, and each fact has the revision at
 * which it was added. So generations tell the order in which attempts began, and revisions tell the
 * order in which facts reached us. Neither tells in which order things happened at the bank.
 *
 * <h2>When things go wrong</h2>
 *
 * <ul>
 *   <li>A worker can stall until its lease has expired. The store then ends the claim, and assumes
 *       what the attempt has done. The worker may still send, and make a <em>late report</em>. The
 *       same happens if the job's <em>scope</em>, such as its tenant, is disabled.
 *   <li>A <em>lookup</em> asks the bank what it has for the job. It is made by the application's
 *       <em>reconciler</em>, which is code, or by an <em>operator</em>, who is a person. It is
 *       <em>negative</em> if it finds no effect of the job as a whole. An operator's finding of no
 *       effect, of the job or of one operation, is a <em>denial</em>. Operators are trusted more
 *       than code.
 *   <li>A rejection or a reversal stops the job. It sends again only if an operator
 *       <em>retries</em> it. In a story, "the retry" is the attempt that follows.
 *   <li>A <em>failover</em> to a standby database can lose the last commits, including all records
 *       of an attempt that has paid, and so can restoring a backup. Each job that could have run
 *       then gets a <em>loss</em>, a fact that stands for any number of such attempts, with what
 *       the workers had declared at that time. If the worker of such an attempt still reports, its
 *       report comes from a <em>lost attempt</em>, which has no permit.
 *   <li>A success that does not fit the other facts is <em>disputed</em>. The effect is then
 *       unknown, and an operator must decide.
 * </ul>
 *
 * <h2>Reading the rules</h2>
 *
 * <p>This package only gives answers. The package {@code lifecycle} acts on them: it makes a job
 * <em>ready</em> for its next attempt, <em>suspends</em> it until more is known, or
 * <em>finishes</em> it as succeeded, failed or canceled. A finished job still receives facts. A
 * fact that is a surprise becomes a <em>conflict</em>, which alerts an operator but changes no
 * answer here.
 *
 * <p>Read {@link dev.handofffence.internal.ledger.PlainRule} first. It decides the effect, and is
 * all that a provider without quirks needs. {@link dev.handofffence.internal.ledger.Ledger} lists
 * the quirks, each of which rewrites the facts before that rule, and decides whether the job may
 * send. The comment on a rule tells the story of a payment that needs it. {@code LedgerStoriesTest}
 * plays each story, in a row that begins with the name of the method, such as {@code
 * [Request.repeats]}.
 */
@NullMarked
package dev.handofffence.internal.ledger;

import org.jspecify.annotations.NullMarked;
