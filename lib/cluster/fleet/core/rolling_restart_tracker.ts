/** This node's part of `cell restart`. A restart counts when its fresh instances are up, so one that fails is tried again. */
export class RollingRestartTracker {
  /** The number of completed restarts; undefined before the node's first order. */
  #done: number | undefined;
  #begun: number | undefined;

  /** The restarts that the node has carried out. */
  get done(): number {
    return this.#done ?? 0;
  }

  /**
   * Reports whether the node still has to restart the service. `wanted` is the restart count in the size record. `told`
   * is the count in the node's last status, or undefined if the node starts new instances anyway.
   */
  isDue(wanted: number, told: number | undefined): boolean {
    // The count falls when a restart has lost a conflict. That is no new restart.
    this.#done = told === undefined ? wanted : Math.min(this.#done ?? told, wanted);
    return this.#done !== wanted;
  }

  /**
   * Begins restart number `count`. If the service was already down here, the restart counts as done, so that it does
   * not block other nodes.
   */
  begin(count: number, wasDown: boolean): void {
    if (wasDown && this.#begun !== count) this.#done = count;
    this.#begun = count;
  }

  finish(count: number): void {
    this.#done = count;
  }
}
