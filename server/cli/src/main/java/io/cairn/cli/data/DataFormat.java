package io.cairn.cli.data;

import picocli.CommandLine.Option;

/** The option for the format of a command's data. */
final class DataFormat {

  enum Form {
    PLAIN,
    JSON
  }

  @Option(
      names = {"-o", "--output"},
      order = 80,
      paramLabel = "plain|json",
      defaultValue = "plain",
      description = "plain (default), or json: one object per line.")
  Form form;

  boolean isJson() {
    return form == Form.JSON;
  }
}
