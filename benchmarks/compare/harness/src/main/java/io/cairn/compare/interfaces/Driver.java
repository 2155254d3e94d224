package io.cairn.compare.interfaces;

/**
 * The programs that make the calls. All obey the commands of {@link
 * io.cairn.compare.client.Client}, and each has a process for Cairn and one for the peer.
 */
enum Driver {
  JAVA("Java"),
  SPRING("Spring"),
  NODE("Node.js"),
  PYTHON("Python"),
  ASYNCIO("asyncio");

  final String label;

  Driver(String label) {
    this.label = label;
  }
}
