package io.cairn.client;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A committed change of a key that holds text. */
public final class TextChange {
  private final Change change;

  TextChange(Change change) {
    this.change = change;
  }

  public Change.Type type() {
    return change.type();
  }

  /**
   * Returns the key. For a {@link Change.Type#RANGE_DELETE}, which a clear makes, it is the first
   * key of the range: {@link #applyTo} and {@link #concerns} know which keys are meant.
   *
   * @throws InvalidRequestException if the key is not text
   */
  public String key() {
    return RowText.decode("key", change.key());
  }

  /**
   * Returns the new value, or null if the key is gone.
   *
   * @throws InvalidRequestException if the value is not text
   */
  public @Nullable String value() {
    byte[] value = change.value();
    return value == null ? null : RowText.decode("value", value);
  }

  /** True if the change sets or deletes this key. */
  public boolean concerns(String key) {
    return change.concerns(RowText.encode("key", key));
  }

  /**
   * Makes the same change in a map. This keeps the map equal to the watched keys, if it was empty
   * when a watch with {@link WatchOptions#snapshotFirst} began.
   */
  public void applyTo(Map<String, String> copy) {
    String value = value();
    if (value != null) {
      copy.put(key(), value);
    } else if (type() == Change.Type.RANGE_DELETE) {
      copy.keySet().removeIf(this::concerns);
    } else {
      copy.remove(key());
    }
  }

  @Override
  public String toString() {
    return change.toString();
  }
}
