package io.cairn.cli.shell;

/** The values of the option --output of a command that prints tables. */
public enum OutputForm {
  TABLE,
  JSON
}
