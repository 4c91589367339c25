import { expect, test } from "bun:test";
import { AGENT_SCHEMA } from "../../lib/service/agent_api/mod.ts";
import { firstExample } from "./example_call.ts";

test("a call is suggested only if the access list lets commands in", () => {
  const exampleFor = (allow: string[] | undefined) => firstExample("hello", AGENT_SCHEMA, { allow });
  for (const allow of [undefined, ["cell"], ["trader", "*"]]) expect(exampleFor(allow)).toStartWith("cell call hello");
  for (const allow of [[], ["trader", "ops-*"]]) expect(exampleFor(allow)).toBeUndefined();
});
