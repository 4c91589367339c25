/** How long nothing of a service answered because of its last change. What happens after the change is not because of it. */
export class RolloutDowntime {
  /** Of all times together; undefined while something has always answered. */
  lengthMs: number | undefined;
  /** A change has begun and is not done yet. */
  isOpen = false;
  #wasUp = false;
  /** When the last instance ended that answered. */
  #since: number | undefined;

  /** A change begins. A service that does not answer now has no downtime because of it. */
  begin(isUp: boolean): void {
    this.isOpen = true;
    this.lengthMs = undefined;
    this.#since = undefined;
    this.#wasUp = isUp;
  }

  /** Whether something answers now. */
  see(isUp: boolean, now: number): void {
    if (!this.isOpen) return;
    if (isUp && this.#since !== undefined) {
      this.lengthMs = (this.lengthMs ?? 0) + now - this.#since;
      this.#since = undefined;
    }
    if (!isUp && this.#wasUp) this.#since = now;
    this.#wasUp = isUp;
  }

  /** The change is done. */
  end(): void {
    this.isOpen = false;
  }
}
