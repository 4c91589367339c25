/**
 * Returns the first successful result of `reach`. Candidates are tried in order: the next starts when an attempt fails,
 * or in parallel after `staggerMs`. If all fail, throws the first candidate's error. `candidates` must not be empty.
 */
export function dialStaggered<T, R>(
  candidates: readonly T[],
  reach: (candidate: T) => Promise<R>,
  staggerMs: number,
): Promise<R> {
  return new Promise((resolve, reject) => {
    const errors: unknown[] = [];
    let begun = 0;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const tryNext = (): void => {
      clearTimeout(timer);
      const index = begun;
      if (index >= candidates.length) return;
      begun++;
      const candidate = candidates[index]!;
      if (begun < candidates.length) timer = setTimeout(tryNext, staggerMs);
      reach(candidate).then(
        (reached) => {
          clearTimeout(timer);
          begun = candidates.length;
          resolve(reached);
        },
        (error: unknown) => {
          errors[index] = error;
          if (Object.keys(errors).length === candidates.length) reject(errors[0]);
          else tryNext();
        },
      );
    };
    tryNext();
  });
}
