package dev.handofffence.tools;

import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.util.Map;
import java.util.Optional;

/**
 * The application data of a job. It is separate from {@link WorkView} so that tools can restrict
 * access to it.
 */
@Provisional
public interface WorkContent {

  /** {@return the payload format: {@code json}, {@code text}, {@code bytes} or a custom format} */
  String payloadFormat();

  /**
   * {@return the encoded payload}
   *
   * @throws dev.handofffence.FenceException {@link Problem#ENCRYPTION_KEY_MISSING} if it cannot be
   *     {@linkplain WorkOperator#encryption decrypted}
   */
  byte[] payload();

  /** {@return the result format, as in {@link WorkView#resultFormat}} */
  String resultFormat();

  /**
   * {@return the encoded result; empty unless the job succeeded with a result}
   *
   * @throws dev.handofffence.FenceException {@link Problem#ENCRYPTION_KEY_MISSING} if it cannot be
   *     decrypted
   */
  Optional<byte[]> result();

  /** {@return the headers that the job was enqueued with} */
  Map<String, String> headers();

  /** {@return what the job does, if it was enqueued with a description} */
  Optional<String> description();

  /** {@return the labels that the job was enqueued with, sorted by name} */
  Map<String, String> labels();
}
