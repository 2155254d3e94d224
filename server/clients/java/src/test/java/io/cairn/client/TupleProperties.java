package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Comparators;
import com.google.common.primitives.Bytes;
import com.google.gson.Gson;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class TupleProperties {

  private static final HexFormat HEX = HexFormat.of();

  record Vector(List<Map<String, String>> parts, String packed, String form, String why) {}

  record Vectors(List<Vector> tuples, List<Vector> notTuples, List<Map<String, String>> notParts) {}

  @Example
  void theVectorsOfAllClientsHold() throws IOException {
    Vectors vectors =
        new Gson().fromJson(Files.readString(Path.of("../tests/tuples.json")), Vectors.class);
    for (Vector vector : vectors.tuples()) {
      Object[] parts = vector.parts().stream().map(TupleProperties::part).toArray();
      Tuple unpacked = Tuple.unpack(HEX.parseHex(vector.packed()));
      assertThat(HEX.formatHex(Tuple.of(parts).pack())).isEqualTo(vector.packed());
      assertThat(partsOf(unpacked)).isEqualTo(parts);
      assertThat(unpacked).hasToString(vector.form()).isEqualTo(Tuple.parse(vector.form()));
    }
    assertThat(vectors.tuples().stream().map(vector -> Tuple.parse(vector.form()))).isSorted();
    for (Vector vector : vectors.notTuples()) {
      byte[] key = HEX.parseHex(vector.packed());
      assertThat(Tuple.unpackOrNull(key)).as(vector.why()).isNull();
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Tuple.unpack(key))
          .withMessageStartingWith("The key is not a tuple: the part at byte ");
    }
    for (Map<String, String> part : vectors.notParts()) {
      assertThatIllegalArgumentException().isThrownBy(() -> Tuple.of(part(part)));
    }
  }

  private static Object part(Map<String, String> part) {
    Map.Entry<String, String> only = part.entrySet().iterator().next();
    return switch (only.getKey()) {
      case "text" -> only.getValue();
      case "bytes" -> HEX.parseHex(only.getValue());
      default -> {
        BigInteger number = new BigInteger(only.getValue());
        yield number.bitLength() < Long.SIZE ? number.longValue() : number;
      }
    };
  }

  private static Object[] partsOf(Tuple tuple) {
    Object[] parts = new Object[tuple.size()];
    Arrays.setAll(parts, tuple::get);
    return parts;
  }

  @Property
  void keysSortAsTheirPartsDo(
      @ForAll("parts") List<Object> common,
      @ForAll("parts") List<Object> first,
      @ForAll("parts") List<Object> second) {
    Tuple start = Tuple.of(common.toArray());
    int ofKeys =
        Arrays.compareUnsigned(
            start.append(first.toArray()).pack(), start.append(second.toArray()).pack());
    int ofParts = Comparators.lexicographical(TupleProperties::compare).compare(first, second);
    assertThat(Integer.signum(ofKeys)).isEqualTo(Integer.signum(ofParts));
  }

  private static int compare(Object first, Object second) {
    List<Class<?>> types = List.of(byte[].class, String.class, Long.class);
    return switch (first) {
      case Long a when second instanceof Long b -> Long.compare(a, b);
      case String a when second instanceof String b ->
          Arrays.compare(a.codePoints().toArray(), b.codePoints().toArray());
      case byte[] a when second instanceof byte[] b -> Arrays.compareUnsigned(a, b);
      default -> types.indexOf(first.getClass()) - types.indexOf(second.getClass());
    };
  }

  @Property
  void aTupleSurvivesBothForms(@ForAll("parts") List<Object> parts) {
    Tuple tuple = Tuple.of(parts.toArray());
    assertThat(partsOf(Codec.TUPLE.decode(Codec.TUPLE.encode(tuple)))).isEqualTo(parts.toArray());
    assertThat(Tuple.parse(tuple.toString())).isEqualTo(tuple).hasSameHashCodeAs(tuple);
  }

  @Property
  void aRangeHasExactlyTheTuplesThatBeginWithItsParts(
      @ForAll("parts") List<Object> start, @ForAll("parts") List<Object> other) {
    Tuple tuple = Tuple.of(start.toArray());
    boolean begins =
        other.size() >= start.size()
            && Arrays.deepEquals(other.subList(0, start.size()).toArray(), start.toArray());
    assertThat(tuple.range().contains(Tuple.of(other.toArray()).pack())).isEqualTo(begins);
    assertThat(tuple.range().contains(tuple.append(other.toArray()).pack())).isTrue();
  }

  @Provide
  Arbitrary<List<Object>> parts() {
    Arbitrary<String> text =
        Arbitraries.of("\0", "a", "\"", "\\", "\u00ff", "\uffff", "\ud83d\ude00", "\udb40\udc01")
            .list()
            .ofMaxSize(2)
            .map(pieces -> String.join("", pieces));
    Arbitrary<byte[]> bytes = Arbitraries.of(0, 1, 0xff).list().ofMaxSize(3).map(Bytes::toArray);
    Arbitrary<Long> integers =
        Arbitraries.longs().flatMap(n -> Arbitraries.integers().between(0, 63).map(by -> n >> by));
    return Arbitraries.<Object>oneOf(text, bytes, integers).list().ofMaxSize(3);
  }

  @Example
  void theTextFormMayBeTypedLoosely() {
    assertThat(Tuple.parse(" ( \"a\\/\\u00E9\",-7 ,0x0A, ) "))
        .isEqualTo(Tuple.of("a/\u00e9", -7, new byte[] {10}));
  }

  @Example
  void aFaultInTheTextFormIsNamed() {
    Map.of(
            "user", "at character 1, expected (",
            "(user)", "at character 2, expected text in double quotes",
            "(1.5)", "at character 2, expected text in double quotes, an integer",
            "(1 2)", "at character 4, expected a comma or )",
            "(1", "at the end, expected a comma or )",
            "(\"a)", "at the end, expected a closing double quote",
            "(\"\\q\")", "at character 4, expected an escape of JSON",
            "(0xf)", "at character 2, expected two hex digits",
            "(9223372036854775808)", "at character 2, expected an integer from",
            "(1) x", "at character 5, expected nothing after")
        .forEach((text, fault) ->
            assertThatIllegalArgumentException()
                .isThrownBy(() -> Tuple.parse(text))
                .withMessageContaining(fault));
  }

  @Example
  void aWrongPartIsNamed() {
    assertThatThrownBy(() -> Tuple.of("a", 1.5))
        .hasMessageStartingWith("Part 1 of the tuple is a java.lang.Double, but");
    assertThatThrownBy(() -> Tuple.of("a", 1).getLong(0))
        .hasMessage("Part 0 of the tuple (\"a\", 1) is not an integer.");
    assertThatThrownBy(() -> Tuple.of("a").get(1)).hasMessageContaining("has no part 1");
    assertThatIllegalArgumentException().isThrownBy(() -> Tuple.of().range().forClear());
  }

  @Example
  void aTupleSharesNoArrayWithItsUser() {
    byte[] bytes = {1};
    Tuple tuple = Tuple.of(bytes, "a", 7);
    bytes[0] = 2;
    tuple.getBytes(0)[0] = 3;
    tuple.pack()[1] = 4;
    assertThat(tuple).hasToString("(0x01, \"a\", 7)").isEqualTo(Tuple.parse("(0x01, \"a\", 7)"));
  }
}
