/** The result of `cell test --json`. */
export interface TestReport {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly failures: readonly { readonly file: string; readonly name: string }[];
}

const TEST_CASE = /<testcase\b([^>]*?)(?:\/>|>([^]*?)<\/testcase>)/g;
const ENTITIES: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** Summarizes the JUnit report that Bun's test runner writes. A run that has failed has at least one failure. */
export function testReportOf(junit: string, hasPassed: boolean): TestReport {
  const cases = [...junit.matchAll(TEST_CASE)].map(([, attributes = "", body = ""]) => ({ attributes, body }));
  const failures = cases.filter(({ body }) => /<(?:failure|error)\b/.test(body))
    .map(({ attributes }) => ({ file: attribute(attributes, "file"), name: attribute(attributes, "name") }));
  const skipped = cases.filter(({ body }) => /<skipped\b/.test(body)).length;
  const passed = cases.length - failures.length - skipped;
  // The report lacks a file that fails to load, and an error outside of all tests.
  if (!hasPassed && failures.length === 0) {
    failures.push({ file: "", name: "an error outside of the tests; see stderr" });
  }
  return { passed, failed: failures.length, skipped, failures };
}

function attribute(attributes: string, name: string): string {
  const text = new RegExp(`\\s${name}="([^"]*)"`).exec(attributes)?.[1] ?? "";
  return text.replace(
    /&(?:#(\d+)|(\w+));/g,
    (entity, code: string | undefined, word: string) =>
      code ? String.fromCodePoint(Number(code)) : ENTITIES[word] ?? entity,
  );
}
