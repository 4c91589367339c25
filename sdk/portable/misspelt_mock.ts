import { closestWord, notStartedError } from "../../lib/base/mod.ts";

/**
 * The services or the events that a process has named. A mock of any other name stands in for nothing, and if it nearly
 * has the name of a real one, the test is about to reach that by mistake.
 */
export class UsedNames {
  readonly #names = new Set<string>();

  /** @param mocks The lists of mocks by name. A list is empty once its mocks are restored. */
  constructor(private readonly mocks: ReadonlyMap<string, readonly unknown[]>) {}

  add(name: string): void {
    this.#names.add(name);
  }

  /** Throws FAILED_PRECONDITION, beginning with `what`, if a mock was probably meant for `name`, which has none. */
  assertNotMisspelt(name: string, what: string): void {
    if (this.mocks.size === 0) return;
    const unused = [...this.mocks].filter(([mocked, list]) => list.length > 0 && !this.#names.has(mocked));
    const [near] = closestWord(name, unused.map(([mocked]) => mocked));
    if (near === undefined) return;
    throw notStartedError(
      "FAILED_PRECONDITION",
      `${what}: it has no mock, but "${near}" has one that nothing uses. Correct that mock's name, or remove it`,
    );
  }
}
