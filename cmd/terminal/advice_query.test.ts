import { expect, spyOn, test } from "bun:test";
import { CellError } from "../../lib/base/mod.ts";
import { askForAdvice } from "./advice_query.ts";
import * as warnings from "./warn.ts";

test("a failed query is a warning, unless the agent lacks the service", async () => {
  using warn = spyOn(warnings, "warn").mockImplementation(() => {});
  for (const code of ["NOT_FOUND", "UNAVAILABLE"] as const) {
    expect(await askForAdvice("the port", Promise.reject(new CellError(code, code)))).toBeNull();
  }
  expect(warn.mock.calls).toEqual([[["could not find out the port: UNAVAILABLE"]]]);
});
