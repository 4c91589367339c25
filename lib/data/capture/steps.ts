/**
 * A task that runs in short synchronous steps, which unlike an `await` cost no turn of the event loop. A step yields
 * `PAUSE` to wait for the service's program, which writes the captured files.
 */
export type Steps<Result = void> = Generator<typeof PAUSE | undefined, Result, void>;

/**
 * The value that a step yields to sleep for a millisecond, so that the program that writes the captured files can make
 * progress.
 */
export const PAUSE = "pause";
const SLICE_MS_MIN = 2;
const SLICE_MS_MAX = 20;

/**
 * Limits how long steps run before they yield to the event loop. A slice lasts half as long as the other work before it,
 * so that a busy event loop does not starve the capture while it holds a service's answers.
 */
export class TimeSlice {
  #endMs = performance.now() + SLICE_MS_MIN;

  /** Returns a promise to await after a step, or undefined if the next step may run at once. */
  after(step: typeof PAUSE | undefined | void): Promise<unknown> | undefined {
    const nowMs = performance.now();
    if (step !== PAUSE && nowMs < this.#endMs) return undefined;
    return (step === PAUSE ? Bun.sleep(1) : new Promise(setImmediate)).then(() => {
      const startMs = performance.now();
      this.#endMs = startMs + Math.min(Math.max((startMs - nowMs) / 2, SLICE_MS_MIN), SLICE_MS_MAX);
    });
  }
}

/** Runs a task to completion, yielding to the event loop between time slices. */
export async function runSteps(steps: Steps<unknown>): Promise<void> {
  const slice = new TimeSlice();
  for (const step of steps) {
    const turn = slice.after(step);
    if (turn !== undefined) await turn;
  }
}
