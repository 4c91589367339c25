import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { errorText, thrownText } from "./error_text.ts";

const PACKAGE = `/home/ada/.cell/packages/${"0f".repeat(32)}`;

function thrown(error: Error, ...frames: string[]): Error {
  error.stack = [`${error.name}: ${error.message}`, ...frames.map((frame) => `    at ${frame}`)].join("\n");
  return error;
}

test("an error is shown with the user's frames, by the names that the files had", () => {
  const error = thrown(
    new TypeError("bad thing"),
    `deep (${PACKAGE}/errs.ts:1:32)`,
    "begin (lib/rpc/server/active_call.ts:107:34)",
    `async ${PACKAGE}/src/main.ts:3:9`,
  );
  expect(errorText(error)).toBe(
    "TypeError: bad thing\n    at deep (errs.ts:1:32)\n    at async src/main.ts:3:9",
  );
});

test("what an error carries and what caused it are shown, as deep as a log needs it", () => {
  const cause = thrown(new Error("no database"));
  const error = thrown(new CellError("UNAVAILABLE", "cannot save", { cause, data: { table: "notes" } }));
  const text = errorText(error);
  expect(text).toStartWith("CellError: cannot save\n");
  expect(text).toContain('  code: "UNAVAILABLE"');
  expect(text).toContain("notes");
  expect(text).toEndWith("caused by Error: no database");
  const loop = thrown(new Error("again"));
  loop.cause = loop;
  expect(errorText(loop).match(/again/g)).toHaveLength(5);
});

test("the errors of one that stands for several are shown, up to ten", () => {
  const errors = Array.from({ length: 12 }, (_, n) => thrown(new Error(`replica ${n}`)));
  const lines = errorText(thrown(new AggregateError(errors))).split("\n");
  expect(lines.slice(0, 2)).toEqual(["AggregateError", "caused by Error: replica 0"]);
  expect(lines.slice(-2)).toEqual(["caused by Error: replica 9", "and by 2 more"]);
});

test("whatever was thrown has a text", () => {
  expect(thrownText({ status: 404 })).toContain("status: 404");
  expect(thrownText("gone")).toBe('"gone"');
  expect(thrownText(undefined)).toBe("undefined");
  const hostile = thrown(new Error());
  Object.defineProperty(hostile, "cause", {
    get: () => {
      throw new Error("no");
    },
  });
  expect(thrownText(hostile)).toBe("something that cannot be shown");
});
