/** This node's part of `cell restart`. A restart counts when its fresh instances are up, so one that fails is tried again. */
export class RollingRestartTracker {
  /** Undefined before the node's first order. */
  #done: number | undefined;
  #begun: number | undefined;

  /** The restarts that the node has carried out. */
  get done(): number {
    return this.#done ?? 0;
  }

  /**
   * Whether the node owes a restart. `wanted` is the count of the size record, and `told` that of the node's last report:
   * undefined if the node starts fresh instances anyway.
   */
  isDue(wanted: number, told: number | undefined): boolean {
    // The count falls when a restart has lost a conflict. That is no new restart.
    this.#done = told === undefined ? wanted : Math.min(this.#done ?? told, wanted);
    return this.#done !== wanted;
  }

  /** A node that was down before its first try counts the restart at once: its failure must not hold up the other nodes. */
  begin(count: number, wasDown: boolean): void {
    if (wasDown && this.#begun !== count) this.#done = count;
    this.#begun = count;
  }

  finish(count: number): void {
    this.#done = count;
  }
}
