import { afterEach, expect, jest, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { rejection, settled } from "../../base/testing/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { holdDuringUpgrade } from "./hold_during_upgrade.ts";

afterEach(() => jest.useRealTimers());

/** An agent in an upgrade, whose cluster keeps the service `kept`. */
class UpgradingAgent {
  isUpgrading = true;
  readonly changes: string[] = [];
  readonly #handlers = holdDuringUpgrade(
    Object.fromEntries(["deploy", "remove", "restart"].map((name) => [name, { fn: () => this.changes.push(name) }])),
    { isUpgrading: () => Promise.resolve(this.isUpgrading), isKept: (service) => Promise.resolve(service === "kept") },
  );

  call(method: string, argument: unknown): Promise<unknown> {
    return Promise.try(() => Reflect.apply(this.#handlers[method]!.fn, undefined, [argument]));
  }
}

test("an upgrade refuses changes of the node's own services", async () => {
  jest.useFakeTimers();
  const agent = new UpgradingAgent();
  const refusals = Promise.all([agent.call("deploy", { service: "own" }), agent.call("remove", "own")].map(rejection));
  await settled();
  jest.advanceTimersByTime(6 * SECOND);
  for (const { message } of await refusals) expect(message).toContain("changing own: this node is being upgraded");
  expect(agent.changes).toEqual([]);
});

test("a change waits for an upgrade that is about to end", async () => {
  const agent = new UpgradingAgent();
  const removal = agent.call("remove", "own");
  await settled();
  expect(agent.changes).toEqual([]);
  agent.isUpgrading = false;
  await removal;
  expect(agent.changes).toEqual(["remove"]);
});

test("the cluster's services and the agent's own restart go on", async () => {
  const agent = new UpgradingAgent();
  await agent.call("remove", "kept");
  await agent.call("restart", NUCLEUS);
  expect(agent.changes).toEqual(["remove", "restart"]);
});
