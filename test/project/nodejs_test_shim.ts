/** As much of "bun:test" as the conformance suites use. Node's own runner follows every promise, which is slow. */
import assert from "node:assert/strict";

type Step = () => unknown;

const tests: { name: string; body: Step; cleanUps: Step[] }[] = [];
let cleanUps: Step[] = [];

// A server looks into a promise to spare itself a turn. Only the suites run one under Node.
Object.assign(globalThis, { Bun: { peek: { status: () => "pending" } } });

// The suites are declared by then. A failure ends the process, behind the name of its test.
setImmediate(async () => {
  for (const { name, body, cleanUps } of tests) {
    console.log(name);
    await body();
    for (const cleanUp of cleanUps) await cleanUp();
  }
  console.log(`pass ${tests.length}`);
});

export function describe(_name: string, declare: () => void): void {
  cleanUps = [];
  declare();
}

export function afterEach(cleanUp: Step): void {
  cleanUps.push(cleanUp);
}

export function test(name: string, body: Step): void {
  tests.push({ name, body, cleanUps });
}

export function expect(found: never) {
  return {
    toBe: (expected: unknown) => assert.equal(found, expected),
    toEqual: (expected: unknown) => assert.deepEqual(found, expected),
    toMatchObject: (expected: unknown) => assert.deepEqual(partOf(found, expected), expected),
    toBeUndefined: () => assert.equal(found, undefined),
    toHaveLength: (length: number) => assert.equal((found as string).length, length),
    toContain: (part: string) => assert.ok((found as string).includes(part), `${found} contains ${part}`),
    toMatch: (pattern: RegExp) => assert.match(found, pattern),
    toBeLessThan: (bound: number) => assert.ok(found < bound, `${found} < ${bound}`),
    toBeGreaterThan: (bound: number) => assert.ok(found > bound, `${found} > ${bound}`),
    toBeGreaterThanOrEqual: (bound: number) => assert.ok(found >= bound, `${found} >= ${bound}`),
    not: { toBe: (other: unknown) => assert.notEqual(found, other) },
  };
}

/** The properties of `found` that `shape` has. */
function partOf(found: unknown, shape: unknown): unknown {
  if (typeof found !== "object" || found === null || shape?.constructor !== Object) return found;
  const parts = Object.entries(shape).map(([key, inner]) => [key, partOf(found[key as keyof typeof found], inner)]);
  return Object.fromEntries(parts);
}
