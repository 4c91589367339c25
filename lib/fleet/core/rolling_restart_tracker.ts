/** This node's part of `cell restart`. A restart counts when its fresh instances are up, so one that fails is tried again. */
export class RollingRestartTracker {
  /** The number of completed restarts; undefined until the first call of `isDue`. */
  #done: number | undefined;
  #begun: number | undefined;

  /** The restarts that the node has carried out. */
  get done(): number {
    return this.#done ?? 0;
  }

  /**
   * Reports whether the node still has to restart the service. `wanted` is the cluster's count of `cell restart`
   * commands. `told` is the count in the node's last status, or undefined if the node starts new instances anyway.
   */
  isDue(wanted: number, told: number | undefined): boolean {
    // `wanted` decreases if a concurrent change has overwritten a `cell restart`. That must not trigger a restart.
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
