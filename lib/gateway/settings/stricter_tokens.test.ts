import { expect, test } from "bun:test";
import { withStricterTokens } from "./stricter_tokens.ts";

const ON = { GATEWAY_TOKENS: "yes" };
const OFF = { GATEWAY_TOKENS: "false" };
const DNS = { GATEWAY_DNS: "false" };

test("a rollback takes the other options back, and keeps the stricter one for tokens", () => {
  expect(withStricterTokens({ ...OFF, ...DNS }, ON)).toEqual({ ...ON, ...DNS });
  expect(withStricterTokens({ ...OFF, ...DNS }, {})).toEqual(DNS);
  expect(withStricterTokens(DNS, ON)).toEqual({ ...ON, ...DNS });
  expect([withStricterTokens(ON, {}), withStricterTokens({}, OFF), withStricterTokens(OFF, OFF)])
    .toEqual([undefined, undefined, undefined]);
});
