import type { Case, CaseContext, Measurement } from "../../harness/mod.ts";
import { startApp, startNginx, WebHome } from "./fronts.ts";
import { type Front, WebClient } from "./web_client.ts";

const EVENTS = 10;
const CONNECTIONS = 64;
const RELOAD_PAUSE_MS = 500;

/** Nginx has no swap. Its reload, which an operator would use for one, stands beside both events. */
export const webLostRequests: Case = {
  name: "web-swap",
  summary: `requests that ${EVENTS} swaps and ${EVENTS} scale-downs lose under load, beside reloads of nginx`,
  needsBinary: true,
  async measure(context) {
    const nginx = await startNginx(context, await startApp(context));
    const peer = await underLoad(context, nginx, async () => {
      process.kill(nginx.pids[0]!, "SIGHUP");
      await Bun.sleep(RELOAD_PAUSE_MS);
    });
    const web = await WebHome.start(context);
    const measurements: Measurement[] = [];
    for (const name of ["program", "fetch"] as const) {
      const ours = await underLoad(context, await web.deploy(name, "--instances", "3"), async (turn) => {
        await web.home.cell("swap", name, web.write(name, `console.log("release ${turn}");\n`), "--observe", "500ms");
        await web.home.cell("scale", name, "1");
        await web.home.cell("scale", name, "3");
      });
      measurements.push({
        metric: `${name}: lost of ${ours.requests} requests`,
        unit: "requests",
        value: ours.lost,
        reference: `of ${peer.requests}, in ${EVENTS} reloads of nginx`,
        referenceValue: peer.lost,
        target: { valueMax: 0 },
      });
    }
    return measurements;
  },
};

async function underLoad(
  { resources }: CaseContext,
  front: Front,
  happen: (turn: number) => Promise<void>,
): Promise<{ requests: number; lost: number }> {
  const client = new WebClient(resources, front);
  await client.run("startLoad", CONNECTIONS);
  for (let turn = 0; turn < EVENTS; turn++) await happen(turn);
  return await client.run("stopLoad");
}
