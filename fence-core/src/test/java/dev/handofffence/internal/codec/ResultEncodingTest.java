package dev.handofffence.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.PayloadCodec;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that nothing about a result can undo the success that it belongs to. */
class ResultEncodingTest {

  @Test
  void codecThatThrowsAnErrorOrIsInterrupted_onlyDropsTheResult() {
    PayloadCodec<String> codec =
        new PayloadCodec<>() {
          @Override
          public String format() {
            return "broken";
          }

          @Override
          public byte[] encode(String value) throws InterruptedException {
            if (value.equals("error")) {
              throw new NoClassDefFoundError();
            }
            throw new InterruptedException();
          }

          @Override
          public String decode(byte[] bytes) {
            throw new UnsupportedOperationException();
          }
        };

    for (String result : List.of("error", "interrupt")) {
      ResultEncoding encoding = ResultEncoding.of(codec, result, 100);

      assertThat(Thread.interrupted()).isEqualTo(result.equals("interrupt"));
      assertThat(encoding.bytes()).isNull();
      assertThat(encoding.defect()).extracting(ResultDefect::code).isEqualTo("result_unencodable");
    }
  }

  @Test
  void intactResultAtTheLimit_hasNoDefect() {
    for (PayloadCodec<String> codec :
        List.of(PayloadCodecs.text(), PayloadCodecs.json(String.class))) {
      int size = codec.format().equals(PayloadCodecs.JSON) ? 6 : 4;

      ResultEncoding encoding = ResultEncoding.of(codec, "paid", size);

      assertThat(encoding.bytes()).hasSize(size);
      assertThat(encoding.defect()).isNull();
    }
  }
}
