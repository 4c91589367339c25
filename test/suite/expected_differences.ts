/** Tests of a released commit that today's binary fails on purpose. */
export interface Difference {
  /** The path in the released commit. */
  readonly file: string;
  readonly titles: readonly string[];
  /** Why this breaks no promise. */
  readonly reason: string;
}

/** The differences that `make test-released` accepts, for each release. The newest release comes last. */
export const EXPECTED_DIFFERENCES: Readonly<Record<string, readonly Difference[]>> = {
  cfcee229: [],
};
