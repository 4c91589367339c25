/** Calls that take at least this long are always timed, because the overhead is small for them. */
const FAST_MICROS = 20;
/** Sampling starts after this many fast calls in a row. */
const FAST_CALLS = 64;
/** While sampling, one call in every 4 to 11 is timed. */
const PASSED_MIN = 3;
const PASSED_MASK = 7;

/**
 * Chooses which synchronous calls are timed. Two clock reads take 80 ns, a seventh of such a call, and timing one call
 * in seven or eight is accurate enough. Each timed call also represents the calls skipped before it, so that
 * percentiles cover all calls. The gap is random, so that sampling cannot lock onto a periodic pattern. After a slow
 * call, all calls are timed until they are fast again.
 *
 * Asynchronous calls are always timed, outside this class. If such a call was going to be skipped, its time lacks the
 * handler's synchronous part; the following calls are timed from their arrival.
 */
export class LatencySampler {
  /** The number of calls skipped since the last timed one, and the number to skip. */
  private passed = 0;
  private toPass = 0;
  private fastCalls = 0;
  private random = 1;

  /** Whether the next call is to be timed. */
  get isNextTimed(): boolean {
    return this.passed >= this.toPass;
  }

  /** A call was not timed. */
  passOver(): void {
    this.passed++;
  }

  /** A call took `micros`. Returns how many calls it stands for, itself included. */
  take(micros: number): number {
    const represented = this.passed + 1;
    this.passed = 0;
    if (micros >= FAST_MICROS) this.fastCalls = 0;
    else if (this.fastCalls < FAST_CALLS) this.fastCalls++;
    this.toPass = this.fastCalls < FAST_CALLS ? 0 : PASSED_MIN + (this.draw() & PASSED_MASK);
    return represented;
  }

  /** Returns and resets the number of skipped calls that no timed call represents yet. */
  takePassed(): number {
    const { passed } = this;
    this.toPass = Math.max(0, this.toPass - passed);
    this.passed = 0;
    return passed;
  }

  /**
   * Stops sampling after a skipped call has turned out to be asynchronous. All calls are then timed until many in a row
   * are fast and synchronous.
   */
  timeNext(): void {
    this.toPass = this.fastCalls = 0;
  }

  /** Returns the high bits of a linear congruential generator. */
  private draw(): number {
    this.random = (Math.imul(this.random, 1_103_515_245) + 12_345) | 0;
    return this.random >>> 16;
  }
}
