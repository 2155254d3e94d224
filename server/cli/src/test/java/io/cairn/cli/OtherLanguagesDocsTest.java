package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class OtherLanguagesDocsTest {

  /** gRPC would send a write again as its first attempt, after a failure of unknown outcome. */
  @Test
  void theServiceConfigRetriesReadsAlone() throws IOException {
    String page = Files.readString(Path.of("../../docs/use/other-languages.md"));
    int start = page.indexOf("```json") + "```json".length();
    Struct.Builder config = Struct.newBuilder();
    JsonFormat.parser().merge(page.substring(start, page.indexOf("```", start)), config);

    assertThat(
            config.getFieldsOrThrow("methodConfig").getListValue().getValuesList().stream()
                .map(Value::getStructValue)
                .filter(each -> each.containsFields("retryPolicy"))
                .flatMap(
                    each -> each.getFieldsOrThrow("name").getListValue().getValuesList().stream())
                .map(
                    name ->
                        name.getStructValue()
                            .getFieldsOrDefault("method", Value.getDefaultInstance())
                            .getStringValue()))
        .containsExactlyInAnyOrder("Get", "MultiGet", "Exists", "Scan", "Keys");
  }
}
