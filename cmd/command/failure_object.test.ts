import { expect, test } from "bun:test";
import { CellError, OutcomeError, UsageError, withReason } from "../../lib/base/mod.ts";
import { EXIT, markAnswered } from "./exit_code.ts";
import { failureObject } from "./failure_object.ts";
import { asksForJson, assertOwnJson } from "./json_option.ts";

test("every kind of failure gets a code, a reason, a message and retryable", () => {
  const failures = [
    withReason(new CellError("UNAVAILABLE", "a"), { kind: "no-majority" }),
    new UsageError("b"),
    new OutcomeError("c", EXIT.noKey),
    new OutcomeError("d", EXIT.lockTaken),
    Object.assign(new Error("e"), { code: "ENOSPC" }),
    "f",
  ];
  expect(failures.map(failureObject)).toEqual([
    { code: "UNAVAILABLE", reason: "no-majority", message: "a", retryable: true },
    { code: "INVALID_ARGUMENT", reason: "usage", message: "b", retryable: false },
    { code: "NOT_FOUND", reason: null, message: "c", retryable: false },
    { code: "UNAVAILABLE", reason: null, message: "d", retryable: true },
    { code: "RESOURCE_EXHAUSTED", reason: null, message: "e", retryable: false },
    { code: "UNKNOWN", reason: null, message: "f", retryable: false },
  ]);
});

test("only a method's own data is shown", () => {
  const error = (): CellError => new CellError("NOT_FOUND", "no", { data: { id: 7n } });
  expect(failureObject(markAnswered(error())).data).toEqual({ id: "7" });
  expect(failureObject(error())).not.toHaveProperty("data");
});

test("--json counts unless it belongs to the user's program", () => {
  const lines = ["rm x --json", "exec x --json -- ls", "exec x -- ls --json", "run a.ts --json", "ps"];
  expect(lines.map((line) => asksForJson(line.split(" ")))).toEqual([true, true, false, false, false]);
});

test("the types that come with a refused signature are not shown", () => {
  const data = { reason: "gene", name: "find", method: {}, types: {} };
  expect(failureObject(markAnswered(new CellError("FAILED_PRECONDITION", "no", { data })))).not.toHaveProperty("data");
});

test("a --json among the words of a program is refused", () => {
  const check = (line: string) => () => assertOwnJson(["npm", "ls"], line.split(" "));
  expect(check("exec web npm ls --json")).toThrow("after --");
  for (const line of ["exec web --json -- npm ls", "exec --json web npm ls", "exec web npm ls"]) check(line)();
});
