package dev.handofffence.internal.lifecycle;

import dev.handofffence.Amount;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Note;
import dev.handofffence.operator.SettlementLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Gives the notes about other amounts the amounts that a report has booked. An operator who has
 * acknowledged EUR 19.49 has not acknowledged EUR 1,999.00, so each new amount opens a conflict.
 *
 * @param seal returns the stored form of an amount
 * @param open returns the amount of a stored form, unless there is none or it cannot be read
 */
public record NotedAmounts(
    Job job, Function<Amount, byte[]> seal, Function<Note, Optional<Amount>> open) {

  /** Returns the facts of a job's lines, with one note for each amount that is not noted yet. */
  public List<Fact> addTo(List<Fact> facts, JobLines listed) {
    List<Fact> noted = new ArrayList<>();
    List<Note> seen = new ArrayList<>(0);
    for (Fact fact : facts) {
      if (!(fact instanceof Note note) || job.isPurged()) {
        noted.add(fact);
      } else if (!seen.contains(note)) {
        seen.add(note);
        List<Amount> news = newAmounts(note, listed);
        news.forEach(amount -> noted.add(note.withAmount(seal.apply(amount))));
        noted.addAll(news.isEmpty() ? List.of(note) : List.of());
      }
    }
    return noted;
  }

  private List<Amount> newAmounts(Note note, JobLines listed) {
    List<SettlementLine> lines =
        switch (note.kind()) {
          case OTHER_AMOUNT ->
              listed.differing().stream()
                  .filter(line -> !listed.undecided().contains(line))
                  .toList();
          case OTHER_AMOUNT_RETURNED -> listed.undecided();
          default -> List.of();
        };
    return lines.stream()
        .filter(line -> line.reference().equals(note.reference()))
        .flatMap(line -> line.amount().stream())
        .distinct()
        .filter(amount -> !isNoted(note, amount))
        .toList();
  }

  private boolean isNoted(Note note, Amount amount) {
    return job.facts.outcomes().stream()
        .anyMatch(fact ->
            fact instanceof Note known
                && known.kind() == note.kind()
                && Objects.equals(known.reference(), note.reference())
                && open.apply(known)
                    .filter(it -> !JobLines.differs(Optional.of(it), amount))
                    .isPresent());
  }
}
