import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { lacksOnlyUnusedProperties } from "./older_agents.ts";

function refusal(path: string, message = "callers send a property that the server does not know"): CellError {
  const data = { reason: "gene", started: false, changes: [{ path, message, compatible: false }] };
  return new CellError("FAILED_PRECONDITION", "the signature does not fit", { data });
}

test("a property that an older agent does not know is no obstacle unless it is set", () => {
  const hosts = refusal("args[0][].origin.hosts");
  expect(lacksOnlyUnusedProperties(hosts, [[{}, { origin: { hosts: [] } }]])).toBe(true);
  expect(() => lacksOnlyUnusedProperties(hosts, [[{}, { origin: { hosts: ["a"] } }]])).toThrow("too old for hosts");
});

test("any other refusal stays one", () => {
  expect(lacksOnlyUnusedProperties(refusal("args[0]", "callers send a string, the server expects a number"), [""]))
    .toBe(false);
  expect(lacksOnlyUnusedProperties(new CellError("UNAVAILABLE", "away"), [])).toBe(false);
});
