package io.cairn.node.access;

/** A permission that is not about particular keys. Each call needs one. */
enum Privilege {
  /** Learn where the shards are, and make calls whose keys are checked. */
  USE("a role"),
  MONITOR("the role monitor, operator, backup or admin"),
  OPERATE("the role operator or admin"),
  BACK_UP("the role backup or admin"),
  /** Sample the calls of all users, and make calls that have no rule. */
  ADMINISTER("the role admin");

  /** Those who have it, for a refusal. */
  final String holders;

  Privilege(String holders) {
    this.holders = holders;
  }
}
