import { expect } from "bun:test";
import { DAY } from "../../../../lib/base/mod.ts";
import { type ClusterNode, until } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

/** Half a year away, so that the schedule is never due during the test. */
const MONTH = (new Date().getUTCMonth() + 6) % 12 + 1;
const CLOCK = `
import { appendFileSync, readFileSync } from "node:fs";
import { event, method } from "cell";
const alarm = event<{ text: string }>("alarm");
appendFileSync("rung", "");
export const yearly = method({ cron: "0 3 1 ${MONTH} *", timeZone: "Europe/Berlin" }, () => appendFileSync("rung", "yearly,"));
export const ring = method({ on: "alarm" }, (alarm: { text: string }) => appendFileSync("rung", alarm.text + ","));
export async function set(key: string, text: string, after: number): Promise<void> { await alarm.later({ text }, { after, key }); }
export function rung(): string { return readFileSync("rung", "utf8"); }
`;

async function untilRung(node: ClusterNode, text: string): Promise<void> {
  let rung = "";
  await until(async () => (rung = await node.call<string>("clock", "rung")).includes(text), () => `${text} in ${rung}`);
}

/** The delayed events that are due long after the test. */
async function farEvents(node: ClusterNode): Promise<object[]> {
  return (await node.json<{ key: string }[]>(["events", "delayed", "--json"])).filter(({ key }) => key !== "near");
}

async function schedulesOf(node: ClusterNode): Promise<{ last: object | null }[]> {
  return (await node.json<{ schedules: { last: object | null }[] }>(["events", "--json"])).schedules;
}

/** The delayed events and the records of schedules in `events/`. */
export const schedules: StoredThing = {
  title: "a schedule has its last and next run, and delayed events have their times and keys and are delivered",
  async make(node) {
    await node.deploy("clock", CLOCK);
    await node.ok(["events", "run", "clock.yearly"]);
    await until(async () => (await schedulesOf(node))[0]?.last, "the result of the run");
    await node.call("clock", "set", "spring", "in spring", String(100 * DAY));
    await node.call("clock", "set", "autumn", "in autumn", String(300 * DAY));
    // This one is due after the upgrade, unless the machine is slow. It has to arrive in either case.
    await node.call("clock", "set", "near", "soon", "50000");
    const before = { schedules: await schedulesOf(node), delayed: await farEvents(node) };
    expect(before.delayed).toMatchObject([{ key: "spring" }, { key: "autumn" }]);

    return async () => {
      expect({ schedules: await schedulesOf(node), delayed: await farEvents(node) }).toMatchObject(before);
      await untilRung(node, "soon");
      await node.call("clock", "set", "spring", "replaced", "1");
      await untilRung(node, "replaced");
      expect(await farEvents(node)).toMatchObject(before.delayed.slice(1));
      await node.ok(["events", "run", "clock.yearly"]);
      await untilRung(node, "replaced,yearly");
      // The check of events expects no handler but its own.
      await node.ok(["rm", "clock"]);
    };
  },
};
