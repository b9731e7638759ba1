package dev.handofffence.operator;

import java.util.List;

/**
 * Lists, pauses and deletes schedules. Created by {@link ScheduleAdmin#list}, whose settings and
 * errors apply. Thread-safe. Methods may be added in any release.
 */
public interface ScheduleAdmin {

  /**
   * Lists schedules in the order of their next run, so that overdue schedules come first. Schedules
   * of disabled scopes are omitted.
   *
   * @param search a scope, a contract name or a prefix of the schedule name; empty for all
   * @param limit the maximum number of results, from 1 to 1,000
   * @return the schedules
   */
  List<ScheduleView> list(String search, int limit);

  /** {@return the number of schedules by contract and status} */
  List<ScheduleView.Count> counts();

  /**
   * Pauses a schedule. Workers skip its runs until it is resumed; existing jobs are not affected.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException DUR150 if the schedule does not exist
   */
  boolean pause(String scope, String name, AuditInfo audit);

  /**
   * Resumes a schedule. Runs that were skipped during the pause are not enqueued.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException DUR150 if the schedule does not exist
   */
  boolean resume(String scope, String name, AuditInfo audit);

  /**
   * Deletes a schedule, but not its jobs. If a worker still declares the schedule, that worker
   * recreates it within a minute.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException DUR150 if the schedule does not exist
   */
  boolean delete(String scope, String name, AuditInfo audit);
}
