/** The table of findings and the sources agree. `cmd/observe/finding_codes.test.ts` sends each code through its readers. */
import { expect, test } from "bun:test";
import * as findings from "../../lib/service/findings/mod.ts";
import { findingsPage } from "../../scripts/reference/findings_page.ts";
import { read, SOURCES } from "./import_graph.ts";

const { FINDING_RULES, STATE_RULES } = findings;
const CODES = Object.keys(FINDING_RULES);
/** The sources that make or read findings. */
const USERS = SOURCES.filter((path) => !path.startsWith("lib/service/findings/")).map(read)
  .filter((text) => /finding|\breport\(/i.test(text));

test("every code is used", () => {
  // The agent puts the codes of states together from two words.
  const unused = CODES.filter((code) => !(code in STATE_RULES) && !USERS.some((text) => text.includes(`"${code}"`)));
  expect(unused).toEqual([]);
});

test("every code that a source makes or compares has a row", () => {
  const used = USERS.flatMap((text) => [...text.matchAll(/\bcode(?::| [!=]==) "([a-z]+(?:-[a-z]+)+)"/g)]);
  expect(used.length).toBeGreaterThan(0);
  expect(used.map(([, code]) => code!).filter((code) => !CODES.includes(code))).toEqual([]);
});

test("no part of the table has a code of another part", () => {
  const parts = Object.entries(findings).filter(([name]) => name.endsWith("_RULES") && name !== "FINDING_RULES");
  expect(parts.flatMap(([, rules]) => Object.keys(rules)).sort()).toEqual(CODES.toSorted());
});

test("every row has advice, which the reference shows", () => {
  const page = findingsPage().join("\n");
  const lacking = Object.entries(FINDING_RULES)
    .filter(([code, { advice }]) => !advice.endsWith(".") || !page.includes(advice) || !page.includes(`\`${code}\``));
  expect(lacking).toEqual([]);
});

test("a deploy asks only about findings that it has printed as warnings", () => {
  const asking = Object.values<findings.FindingRule>(FINDING_RULES).filter(({ asks }) => asks);
  expect(new Set(asking.map(({ severity }) => severity))).toEqual(new Set(["warning"]));
});
