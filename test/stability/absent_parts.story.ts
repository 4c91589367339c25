/**
 * The agent, the store's member and the gateway of a VPS are frozen and killed in turn, while a visitor reads and writes.
 * A soak prints the figures for the table in docs/operating/outages.md.
 *
 * @soak 15 minutes
 * @exclusive in a soak
 */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { signal } from "../harness/cluster_node.ts";
import { until, whyNoHomeStage } from "../harness/mod.ts";
import { MANUAL_FAILOVER, Site } from "./site.ts";
import { visitDuring } from "./visitor.ts";

const PARTS = ["agent", "consensus", "gateway"] as const;
type Part = (typeof PARTS)[number];

const DURATIONS_S = IS_SOAK ? [5, 15, 40] : [15];

/** The set-ups, each with the parts whose absence may fail a request. */
const SETUPS = [
  { name: "one machine", isAlone: true, needs: ["gateway"] },
  { name: "the home stage with manual failover", data: MANUAL_FAILOVER, needs: ["gateway", "agent"] },
  { name: "the home stage", needs: ["gateway", "agent"] },
];

async function pidOf(site: Site, part: Part): Promise<number | null | undefined> {
  if (part === "agent") return site.vps.agentPid();
  return (await site.instances()).find(({ service }) => service === part)?.pid;
}

async function freeze(site: Site, part: Part, durationMs: number): Promise<void> {
  const pid = await until(() => pidOf(site, part), `${part} to run`);
  process.kill(pid, "SIGSTOP");
  await Bun.sleep(durationMs);
  // The agent may have replaced the process.
  signal(pid, "SIGCONT");
}

/** The agent restarts a role, so each new process of a role is killed too. */
async function kill(site: Site, part: Part, durationMs: number): Promise<void> {
  if (part === "agent") {
    await site.vps.killAgent();
    await Bun.sleep(durationMs);
    return site.vps.up();
  }
  const endMs = performance.now() + durationMs;
  await until(async () => {
    const pid = await pidOf(site, part);
    if (pid) signal(pid, "SIGKILL");
    return performance.now() > endMs;
  }, "the fault to end");
}

for (const { name, needs, ...options } of IS_SOAK ? SETUPS : SETUPS.slice(0, 1)) {
  const title = `on ${name}, a request fails only without the ${needs.join(" or ")}, and no write is lost`;
  test.concurrent.skipIf(whyNoHomeStage() !== undefined)(title, async () => {
    await using site = await Site.start(options);
    const unexpected: string[] = [];
    for (const seconds of DURATIONS_S) {
      for (const part of PARTS) {
        for (const fault of [freeze, kill]) {
          const { failures, outageSeconds, slowestMs } = await visitDuring(site, async () => {
            await fault(site, part, seconds * SECOND);
            await site.settle();
          });
          const row = `${name}, ${fault.name} ${part} for ${seconds} s`;
          console.log(`${row}: requests failed for ${outageSeconds} s, and the slowest answer took ${slowestMs} ms`);
          if (failures.length > 0 && !needs.includes(part)) unexpected.push(`${row}: ${failures[0]}`);
        }
      }
    }
    await site.read();
    expect({ unexpected, lost: [...site.lost] }).toEqual({ unexpected: [], lost: [] });
  }, 30 * MINUTE);
}
