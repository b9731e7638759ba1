package dev.handofffence.internal.schedule;

import dev.handofffence.Schedule;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.store.CanonicalDigest;
import java.util.HexFormat;

/**
 * A schedule in a worker's configuration.
 *
 * @param manifestEntry the entry in {@code worker.manifest}: the word "schedule", the original name
 *     and a digest of the definition
 */
public record DeclaredSchedule(Schedule schedule, NewWork template, String manifestEntry) {
  static DeclaredSchedule of(Schedule schedule, NewWork template) {
    byte[] digest =
        new CanonicalDigest("handoff-fence-schedule-1")
            .text(schedule.name())
            .text(schedule.expression())
            .text(schedule.zone().orElse(""))
            .number(schedule.start().getEpochSecond())
            .text(schedule.catchUp().name())
            .text(schedule.overlap().name())
            .number(template.contract().version())
            .bytes(template.fingerprint())
            .bytes(RequestOptions.encode(template.request()))
            .sum();
    String name = schedule.formerName().orElse(schedule.name());
    return new DeclaredSchedule(
        schedule, template, prefix(name) + HexFormat.of().formatHex(digest, 0, 16));
  }

  /**
   * Whether a manifest entry names a stored schedule. A renamed schedule matches both of its names,
   * because a worker that declares it without {@code renamedFrom} knows only one of them.
   */
  public static boolean isAbout(String manifestEntry, StoredSchedule schedule) {
    String newName = schedule.newName();
    return manifestEntry.startsWith(prefix(schedule.name()))
        || (newName != null && manifestEntry.startsWith(prefix(newName)));
  }

  /**
   * Returns the name that the schedule had before any rename. A renamed schedule stays stored under
   * that name, so that the keys of its jobs do not change.
   */
  String originalName() {
    return schedule.formerName().orElse(schedule.name());
  }

  private static String prefix(String name) {
    return "schedule " + name + " ";
  }
}
