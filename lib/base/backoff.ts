/** The wait after `failures` failures in a row: `firstMs` after one, twice as long after each further one, at most `maxMs`. */
export function backoffMs(failures: number, firstMs: number, maxMs: number): number {
  return Math.min(maxMs, firstMs * 2 ** (failures - 1));
}
