package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import java.util.Optional;

/**
 * Shows the files that {@code sendBatch} has recorded, and settles one that never arrived (protocol
 * section 7). A job's history names its files in the events {@code in_file}. Thread-safe.
 */
@Provisional
public interface FileAdmin {

  /**
   * Finds a file. It is forgotten once its first member has been erased, or removed by retention.
   *
   * @param fileId the file's ID, in any case and with or without hyphens
   * @return the file, or empty if there is none with this ID
   */
  Optional<FileView> find(String fileId);

  /**
   * States that a file has not reached the provider, and no longer can. Its unanswered members are
   * ruled out, and go into the next file. Those of a {@code MANUAL_RESOLUTION} contract then wait
   * for a retry. <b>If the statement is false, they can be paid twice.</b>
   *
   * <p>A member is refused while its worker may still send ({@link Problem#SENDER_AWAITED}), or if
   * a failover may have lost another attempt ({@link Problem#RECOVERING}).
   *
   * @param fileId the file's ID
   * @param audit who states it, and why
   * @return the result, which has a preview in a {@linkplain WorkOperator#dryRun dry run}
   * @throws FenceException {@link Problem#INVALID_REQUEST} if there is no such file, or if the
   *     provider has mentioned it or any of its members
   */
  CommandResult ruleOut(String fileId, AuditInfo audit);
}
