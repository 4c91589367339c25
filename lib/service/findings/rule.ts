/** The meaning and the consequences of a code. */
export interface FindingRule {
  /**
   * A "problem" is red on the dashboard and pauses the heartbeat, and a "warning" is yellow. "past" is a warning about a
   * fault that has ended, which is posted only if it recurs. A "note" is neither on the dashboard nor posted. A deploy
   * prints "warning:" before all but a note.
   */
  readonly severity: "problem" | "warning" | "past" | "note";
  /**
   * With "cluster" it fails `cell health --all`, and with "node" also plain `cell health`. Watchdogs reboot on the
   * latter, so no further code may get "node".
   */
  readonly fails?: "node" | "cluster";
  /** Whether an upgrade is rolled back if the node has it afterwards, and did not have it before. */
  readonly blocksUpgrade?: true;
  /** Whether a deploy goes on only if the user agrees, because it opens or discards something. */
  readonly asks?: true;
  /** Whether it may be overlooked: notifications leave it out, and a deploy prints it dimly. */
  readonly isQuiet?: true;
  /** Whether it is posted for each node that has it. Otherwise the nodes report one and the same fault of a service. */
  readonly isPerNode?: true;
  /** Whether its text begins with the service or instance, and so needs no "SERVICE: " before it. */
  readonly namesService?: true;
  /** For the reference page, in Markdown. A deploy's own codes have none, since their sentences stand in its output. */
  readonly meaning?: string;
  /** For the reference page, in Markdown: what to do. */
  readonly advice: string;
}

/** A part of the table, by code. */
export type Rules = Readonly<Record<string, FindingRule>>;
