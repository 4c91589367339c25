import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { type AskAgent, stageOfCaller } from "./caller_stage.ts";

const SERVICE = "web--pr-17";
const UNKNOWN = { deployedOn: [] };
const STAGED = { deployedOn: [], stage: "pr-17" };

function connection(): Peer {
  const names = { cluster: "home", node: "bob-id", nodeName: "bob", service: SERVICE, instance: `${SERVICE}@1` };
  return { kind: "instance", ...names, address: "127.0.0.1:1" };
}

/** Without `there`, the caller's node does not answer. */
function agents(here: Awaited<ReturnType<AskAgent>>, there?: typeof here): AskAgent {
  return (_, node) => {
    const answer = node === undefined ? here : there;
    return answer ? Promise.resolve(answer) : Promise.reject(new CellError("UNAVAILABLE", "bob is away"));
  };
}

test("the caller's node tells a stage whose records have not come yet", async () => {
  expect(await stageOfCaller(SERVICE, connection(), agents(UNKNOWN, STAGED))).toBe("pr-17");
});

test("a caller that no agent knows is refused, and the next call of its connection asks again", async () => {
  const peer = connection();
  await expect(stageOfCaller(SERVICE, peer, agents(UNKNOWN))).rejects.toMatchObject({ code: "UNAVAILABLE" });
  expect(await stageOfCaller(SERVICE, peer, agents(STAGED))).toBe("pr-17");
});

test("a service of production may have -- in its name", async () => {
  expect(await stageOfCaller(SERVICE, connection(), agents(UNKNOWN, UNKNOWN))).toBeUndefined();
  expect(await stageOfCaller(SERVICE, connection(), agents({ deployedOn: ["bob"] }))).toBeUndefined();
});
