import { expect, test } from "bun:test";
import { outcomeOf } from "./junit_report.ts";

test("a report gives its counts, and its failed tests", () => {
  const report = `<testsuites name="bun test" tests="4" failures="2" skipped="1">
    <testcase name="passes" classname="group" file="a.test.ts" line="1" />
    <testcase name="a &lt;b&gt; differs" classname="group" file="a.test.ts" line="2">
      <failure type="Error" message="expected &quot;a&quot;&#10;&#10;  found 1&#10;">the stack</failure>
    </testcase>
    <testcase name="is skipped" file="a.test.ts" line="3"><skipped /></testcase>
    <testcase name="hangs" file="b.test.ts" line="4"><failure type="TimeoutError" message="test timed out" /></testcase>
  </testsuites>`;
  expect(outcomeOf(report)).toEqual({
    passed: 1,
    skipped: 1,
    failures: [{ place: "a.test.ts:2", title: "a <b> differs", message: 'expected "a" found 1' }, {
      place: "b.test.ts:4",
      title: "hangs",
      message: "test timed out",
    }],
  });
});
