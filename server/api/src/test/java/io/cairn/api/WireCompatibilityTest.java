package io.cairn.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.cairn.v1.GetRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * Checks the protos against those of the last release, which {@code server/fault-tests/interfaces}
 * lists with one line for every field, enum value and method. None of them may disappear, or change
 * its number, type or name.
 */
class WireCompatibilityTest {

  @Test
  void nothingReleasedIsGone() throws IOException {
    List<String> released = Files.readAllLines(Path.of("../fault-tests/interfaces/wire.txt"));

    assertThat(released).isNotEmpty();
    assertThat(WireFormat.broken(released, WireFormat.describe(WireFormat.FILES)))
        .as("removed, renumbered, retyped or renamed: other programs would break")
        .isEmpty();
  }

  @Test
  void aRemovedFieldIsFound() throws Exception {
    assertThat(broken(kv -> kv.replaceFirst("field \\{\\s+name: \"consistency\"[^}]*}", "")))
        .containsExactly("field cairn.v1.GetRequest 2 cairn.v1.Consistency consistency");
  }

  @Test
  void aRenumberedFieldIsFound() throws Exception {
    assertThat(broken(kv -> kv.replaceFirst("number: 1\\b", "number: 9")))
        .containsExactly("field cairn.v1.GetRequest 1 bytes key");
  }

  @Test
  void aRetypedFieldIsFound() throws Exception {
    assertThat(broken(kv -> kv.replaceFirst("TYPE_BYTES", "TYPE_STRING")))
        .containsExactly("field cairn.v1.GetRequest 1 bytes key");
  }

  @Test
  void aRenamedServiceIsFound() throws Exception {
    assertThat(broken(kv -> kv.replaceFirst("name: \"Kv\"", "name: \"KeyValue\"")))
        .hasSize(13)
        .allSatisfy(line -> assertThat(line).startsWith("method cairn.v1.Kv/"));
  }

  @Test
  void aStreamThatBecomesUnaryIsFound() throws Exception {
    assertThat(broken(kv -> kv.replaceFirst("server_streaming: true", "")))
        .containsExactly(
            "method cairn.v1.Kv/Scan (cairn.v1.ScanRequest) returns (stream cairn.v1.ScanResponse)");
  }

  /**
   * Returns the promised lines that a change of kv.proto breaks. Asserts that the unchanged file
   * breaks none.
   */
  private static List<String> broken(UnaryOperator<String> change) throws Exception {
    FileDescriptor kv = GetRequest.getDescriptor().getFile();
    List<String> promised = WireFormat.describe(List.of(kv));
    String text = kv.toProto().toString();
    assertThat(WireFormat.broken(promised, WireFormat.describe(List.of(parse(text, kv)))))
        .isEmpty();
    return WireFormat.broken(promised, WireFormat.describe(List.of(parse(change.apply(text), kv))));
  }

  private static FileDescriptor parse(String text, FileDescriptor original) throws Exception {
    FileDescriptorProto.Builder proto = FileDescriptorProto.newBuilder();
    com.google.protobuf.TextFormat.merge(text, proto);
    return FileDescriptor.buildFrom(
        proto.build(), original.getDependencies().toArray(new FileDescriptor[0]));
  }
}
