package dev.handofffence.operator;

import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Lists, runs, pauses and deletes schedules. A <em>run</em> is one occurrence of a schedule, for
 * which a job is enqueued. Created by {@link WorkOperator#schedules}, whose settings and errors
 * apply. Thread-safe.
 */
@Provisional
public interface ScheduleAdmin {

  /**
   * Lists schedules in the order of their next run, so that overdue schedules come first. Only a
   * schedule with exactly the searched name precedes them. Schedules of disabled scopes are
   * omitted.
   *
   * @param search a scope, a contract name or a part of the schedule name; empty for all
   * @param limit the maximum number of results, from 1 to 1,000
   * @return the schedules
   */
  List<ScheduleView> list(String search, int limit);

  /**
   * Like {@link #list(String, int)}, with more conditions and in pages. After a schedule with
   * exactly the searched name, the order is by name and scope, so a run moves no schedule to
   * another page.
   *
   * @param search a scope, a contract name or a part of the schedule name; empty for all
   * @param labelValue also finds the schedules whose last job has a label with this value; null for
   *     none. Labels are application data.
   * @param status the status that the schedules must have; null for any
   * @param afterName the name of the last schedule of the previous page; empty for the first page
   * @param afterScope the scope of that schedule
   * @param limit the maximum number of results, from 1 to 1,000
   * @return the schedules
   */
  List<ScheduleView> list(
      String search,
      @Nullable String labelValue,
      ScheduleView.@Nullable Status status,
      String afterName,
      String afterScope,
      int limit);

  /**
   * Finds a schedule.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @return the schedule; empty if it does not exist, or its scope is disabled
   */
  Optional<ScheduleView> find(String scope, String name);

  /** {@return the number of schedules by contract and status} */
  List<ScheduleView.Count> counts();

  /**
   * Asks the workers to enqueue a run now, even if the schedule is paused. For a calendar schedule,
   * this is the run of the current period, which then does not run again. Any other schedule gets
   * an additional run.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return false if the current period has already run, or an earlier request is still waiting
   * @throws dev.handofffence.FenceException {@link Problem#SCHEDULE_NOT_FOUND} if the schedule does
   *     not exist, or {@link Problem#INVALID_REQUEST} if a calendar schedule's future start
   *     excludes the current period, which may be a trial or already paid
   */
  boolean runNow(String scope, String name, AuditInfo audit);

  /**
   * Pauses a schedule. Workers skip its runs until it is resumed; existing jobs are not affected.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException {@link Problem#SCHEDULE_NOT_FOUND} if the schedule does
   *     not exist
   */
  boolean pause(String scope, String name, AuditInfo audit);

  /**
   * Resumes a schedule. Runs that were planned during the pause are not enqueued.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException {@link Problem#SCHEDULE_NOT_FOUND} if the schedule does
   *     not exist
   */
  boolean resume(String scope, String name, AuditInfo audit);

  /**
   * Deletes a schedule, but not its jobs.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException {@link Problem#SCHEDULE_NOT_FOUND} if the schedule does
   *     not exist, or {@link Problem#SCHEDULE_DECLARED} if a live worker declares it
   */
  boolean delete(String scope, String name, AuditInfo audit);
}
