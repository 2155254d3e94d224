package io.cairn.client;

import io.cairn.client.internal.DecimalText;
import java.util.function.Function;

/**
 * Turns the keys or values of a {@link DistributedKVStore#map} into bytes and back. Equal keys must
 * give equal bytes, in every program and on every version of Java. Any JSON library makes a codec:
 *
 * <pre>{@code
 * Codec<Cart> carts = Codec.ofText(gson::toJson, json -> gson.fromJson(json, Cart.class));
 * }</pre>
 *
 * @param <T> never null
 */
public interface Codec<T> {

  /** UTF-8. */
  Codec<String> TEXT =
      of(text -> RowText.encode("text", text), bytes -> RowText.decode("value", bytes));

  /** The bytes themselves. */
  Codec<byte[]> BYTES = of(byte[]::clone, bytes -> bytes);

  /** Decimal text, as {@link DistributedKVStore#increment} writes it. Keys sort as text. */
  Codec<Long> LONG = ofText(number -> Long.toString(number), Long::valueOf);

  /** Decimal text. Keys sort as text. */
  Codec<Integer> INTEGER = ofText(number -> Integer.toString(number), Integer::valueOf);

  /**
   * The shortest decimal text that identifies the number, such as {@code 0.25} or {@code 1.7E18},
   * on every version of Java. Keys sort as text.
   */
  Codec<Double> DOUBLE = ofText(number -> DecimalText.of(number), Double::valueOf);

  /** A {@link Tuple}, packed. Keys sort as their parts do, so numbers sort as numbers. */
  Codec<Tuple> TUPLE = of(Tuple::pack, Tuple::unpack);

  byte[] encode(T value);

  T decode(byte[] bytes);

  /** Returns a codec that stores bytes. */
  static <T> Codec<T> of(Function<? super T, byte[]> encode, Function<byte[], ? extends T> decode) {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) {
        return encode.apply(value);
      }

      @Override
      public T decode(byte[] bytes) {
        return decode.apply(bytes);
      }
    };
  }

  /** Returns a codec that stores text. */
  static <T> Codec<T> ofText(
      Function<? super T, String> encode, Function<String, ? extends T> decode) {
    return of(
        value -> RowText.encode("text", encode.apply(value)),
        bytes -> decode.apply(RowText.decode("value", bytes)));
  }
}
