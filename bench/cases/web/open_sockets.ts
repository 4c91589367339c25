import { KIB } from "../../../lib/base/mod.ts";
import type { Case, CaseContext, Measurement } from "../../harness/mod.ts";
import { readOwnCosts } from "../read_process_costs.ts";
import { startApp, startNginx, WebHome } from "./fronts.ts";
import { type Front, WebClient } from "./web_client.ts";

const SOCKETS = 10_000;

/**
 * Each socket echoes a message while all are open. In the worker of a `fetch` export a socket takes two descriptors, so two
 * instances keep the case within a limit of 20,000 open files.
 */
export const webSockets: Case = {
  name: "web-sockets",
  summary: "10,000 open WebSockets at one gateway, beside nginx",
  needsBinary: true,
  async measure(context) {
    const peer = await openSockets(context, await startNginx(context, await startApp(context)));
    const measurements: Measurement[] = [];
    for (const [name, instances] of [["program", 1], ["fetch", 2]] as const) {
      const ours = await openSockets(
        context,
        await (await WebHome.start(context)).deploy(name, "--instances", `${instances}`),
      );
      const row = (key: keyof typeof ours, metric: string, unit: string): Measurement => (
        { metric: `${name}: ${metric}`, unit, value: ours[key], reference: "nginx", referenceValue: peer[key] }
      );
      measurements.push(
        { ...row("open", "open WebSockets", "sockets"), target: { valueMin: SOCKETS } },
        row("kibibytes", "memory for each", "KiB"),
        row("seconds", "opening all, and an echo", "s"),
      );
    }
    return measurements;
  },
};

async function openSockets(
  { resources }: CaseContext,
  front: Front,
): Promise<Record<"open" | "kibibytes" | "seconds", number>> {
  const privateBytes = (): number => front.pids.reduce((sum, pid) => sum + readOwnCosts(pid).privateBytes, 0);
  const client = new WebClient(resources, front);
  await client.run("once");
  const beforeBytes = privateBytes();
  const startMs = performance.now();
  const open = await client.run("openSockets", SOCKETS);
  const seconds = (performance.now() - startMs) / 1000;
  const kibibytes = (privateBytes() - beforeBytes) / KIB / open;
  await client.program.stop();
  return { open, kibibytes, seconds };
}
