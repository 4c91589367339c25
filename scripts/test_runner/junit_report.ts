/** Reads the JUnit report that Bun's test runner writes. */

/** A failed test. */
export interface Failure {
  /** Its file and line. */
  readonly place: string;
  readonly title: string;
  readonly message: string;
}

/** The result of a run of tests. */
export interface Outcome {
  readonly passed: number;
  readonly skipped: number;
  readonly failures: readonly Failure[];
}

/** The most characters of a failure's message that the summary of a run repeats. */
const MESSAGE_LENGTH_MAX = 800;

const ENTITIES: Readonly<Record<string, string>> = { lt: "<", gt: ">", amp: "&", quot: '"', apos: "'" };

/** The counts of a report, and its failed tests. */
export function outcomeOf(junit: string): Outcome {
  const totals = junit.match(/<testsuites\b[^>]*>/)?.[0] ?? "";
  const count = (name: string): number => Number(attribute(totals, name));
  const failed = count("failures") + count("errors");
  const skipped = count("skipped");
  const failures = [...junit.matchAll(/(<testcase\b[^>]*>)\s*(<(?:failure|error)\b[^>]*>)/g)].map(
    ([, test, failure]) => {
      const place = `${attribute(test!, "file")}:${attribute(test!, "line")}`;
      return { place, title: attribute(test!, "name"), message: shortened(attribute(failure!, "message")) };
    },
  );
  return { passed: count("tests") - failed - skipped, skipped, failures };
}

/** Cuts the middle out of a long message: a failed command's output has the reason at its end. */
function shortened(message: string): string {
  const half = MESSAGE_LENGTH_MAX / 2;
  return message.length <= MESSAGE_LENGTH_MAX ? message : `${message.slice(0, half)} ... ${message.slice(-half)}`;
}

/** The value of an attribute of an XML tag, on one line; empty if the tag lacks it. */
function attribute(tag: string, name: string): string {
  const value = tag.match(new RegExp(`\\s${name}="([^"]*)"`))?.[1] ?? "";
  return value.replace(/&(#?\w+);/g, (_, entity: string) => ENTITIES[entity] ?? " ").replace(/\s+/g, " ").trim();
}
