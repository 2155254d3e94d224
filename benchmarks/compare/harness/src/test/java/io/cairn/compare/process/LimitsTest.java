package io.cairn.compare.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LimitsTest {
  @TempDir Path folder;

  @Test
  void aGroupOfVersion1IsBelowTheOwnOne() throws Exception {
    Files.createDirectories(folder.resolve("memory/a/b"));

    MemoryGroup.locate(folder, List.of("0::/", "4:memory:/a/b", "1:cpu:/"), "node").create(2);

    assertThat(folder.resolve("memory/a/b/node/memory.limit_in_bytes")).hasContent("2097152");
  }

  @Test
  void aGroupOfVersion2IsBesideTheOwnOne() throws Exception {
    Files.createDirectories(folder.resolve("a.slice"));

    MemoryGroup.locate(folder, List.of("0::/a.slice/b.scope"), "node").create(2);

    assertThat(folder.resolve("a.slice/node/memory.max")).hasContent("2097152");
    assertThat(MemoryGroup.locate(folder, List.of("0::/"), "node").folder())
        .isEqualTo(folder.resolve("node"));
  }

  @Test
  void aNodeSeesADiskThatHoldsOnlyItsFolder() throws Exception {
    Path data = Files.createDirectories(folder.resolve("data"));
    Files.write(data.resolve("table"), new byte[1 << 20]);
    Files.createLink(data.resolve("checkpoint"), data.resolve("table"));
    Children children = new Children();
    Fsyncs.preload(children, Path.of(".."), folder);

    children
        .server(
            "df",
            List.of("df", "-BM", "--output=size,avail", data.toString()),
            Map.of("COMPARE_DISK", data.toString(), "COMPARE_DISK_BYTES", "8388608"),
            folder.resolve("log"))
        .process()
        .waitFor();

    assertThat(folder.resolve("log")).content().containsPattern("8M +7M");
  }
}
