/** Measures how long a service had no instance up during its last swap or restart. Later outages do not count. */
export class RolloutDowntime {
  /** The total downtime; undefined if there was none. */
  lengthMs: number | undefined;
  /** Whether a swap or restart is in progress. */
  isOpen = false;
  #wasUp = false;
  /** When the current outage began. */
  #since: number | undefined;

  /** Starts measuring a change. An outage that has already begun does not count. */
  begin(isUp: boolean): void {
    this.isOpen = true;
    this.lengthMs = undefined;
    this.#since = undefined;
    this.#wasUp = isUp;
  }

  /** Records whether any instance is up now. */
  see(isUp: boolean, now: number): void {
    if (!this.isOpen) return;
    if (isUp && this.#since !== undefined) {
      this.lengthMs = (this.lengthMs ?? 0) + now - this.#since;
      this.#since = undefined;
    }
    if (!isUp && this.#wasUp) this.#since = now;
    this.#wasUp = isUp;
  }

  /** Stops measuring, because the change is complete. */
  end(): void {
    this.isOpen = false;
  }
}
