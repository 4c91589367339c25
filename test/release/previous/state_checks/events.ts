import { expect } from "bun:test";
import { type ClusterNode, until } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

/** Fails on parcel 0 until `mend` is called. All parcels have one key, so they keep their order. */
const COURIER = `
import { context, method } from "cell";
const delivered: string[] = [];
let isMended = false;
export const deliver = method({ on: "parcel", shardBy: "to", retries: 0 }, (parcel: { to: string; n: number }) => {
  if (parcel.n === 0 && !isMended) throw new Error("nobody at home");
  delivered.push(\`\${context().event!.id} \${parcel.to} \${parcel.n}\`);
});
export function mend(): void { isMended = true; }
export function seen(): string[] { return delivered; }
`;
const WAITING = 20;

/** Publishes a parcel for each number. Returns the lines that the handler makes of them. */
async function publish(node: ClusterNode, numbers: number[]): Promise<string[]> {
  const stdin = numbers.map((n) => JSON.stringify({ to: "Ada", n })).join("\n");
  const { stdout } = await node.ok(["publish", "parcel", "-"], { stdin });
  return stdout.trim().split("\n").map((line, index) => `${line.split(" ")[0]} Ada ${numbers[index]}`);
}

async function untilSeen(node: ClusterNode, count: number): Promise<string[]> {
  let seen: string[] = [];
  await until(
    async () => (seen = await node.call<string[]>("courier", "seen")).length >= count,
    () => `${count} parcels; the courier has seen ${seen.length}`,
  );
  return seen;
}

/** `events/`. */
export const events: StoredThing = {
  title: "waiting events are delivered in their order, and a dead letter can be read and retried",
  async make(node) {
    await node.deploy("courier", COURIER);
    const [dead] = await publish(node, [0]) as [string];
    const id = dead.split(" ")[0]!;
    await until(async () => (await node.ask<object[]>("deadLetters")).length === 1, "a dead letter");
    const letter = await node.json<object>(["events", "dead", id, "--json"]);
    expect(JSON.stringify(letter)).toContain("nobody at home");
    await node.ok(["stop", "courier"]);
    const waiting = await publish(node, Array.from({ length: WAITING }, (_, index) => index + 1));

    return async () => {
      expect(await node.json<object>(["events", "--json"])).toMatchObject({
        handlers: [{ event: "parcel", handler: "courier.deliver", waiting: WAITING, dead: 1 }],
      });
      expect(await node.json<object>(["events", "dead", id, "--json"])).toMatchObject(letter);
      await node.ok(["restart", "courier"]);
      expect(await untilSeen(node, WAITING)).toEqual(waiting);
      await node.call("courier", "mend");
      await node.ok(["events", "retry", id]);
      expect(await untilSeen(node, WAITING + 1)).toEqual([...waiting, dead]);
    };
  },
};
