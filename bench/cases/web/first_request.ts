import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Case, compare, takeTurns } from "../../harness/mod.ts";
import { appConfig, WebHome } from "./fronts.ts";
import { WebClient } from "./web_client.ts";

const ROUNDS = { warmUps: 3, rounds: 21 };
/** As small as examples/hello.ts. An export with `websocket` also starts a server. */
const PLAIN_EXPORT = 'export default { fetch: () => new Response("x".repeat(1024)) };';

/** The first call is that of the case `wake`: from a running client, without the gateway. */
export const webFirstRequest: Case = {
  name: "web-wake",
  summary: "the first request to a sleeping fetch export, beside the first call of a sleeping service",
  needsBinary: true,
  async measure(context) {
    const web = await WebHome.start(context);
    const { home } = web;
    await home.cell("deploy", home.writeHello("hello"), "--min", "0");
    const folder = dirname(home.write("fetch", PLAIN_EXPORT));
    writeFileSync(join(folder, "cell.toml"), appConfig("fetch"));
    await home.cell("deploy", folder, "--min", "0");
    const client = new WebClient(context.resources, { port: web.port, host: "fetch.test" });
    const caller = home.startClient("wake_client.ts", "hello");
    await caller.answer();
    const asleep = (measure: () => Promise<number>) => async (): Promise<number> => {
      for (const service of ["fetch", "hello"]) await home.cell("scale", service, "0");
      await home.pidsUp(0);
      return await measure();
    };
    const times = await takeTurns(ROUNDS, {
      ours: asleep(() => client.run("once")),
      reference: asleep(async () => ((await caller.ask({ calls: 1 })) as { p50Micros: number }).p50Micros / 1000),
    });
    return [
      compare(times, { metric: "first request", unit: "ms", reference: "first call", target: { ratioMax: 1.3 } }),
    ];
  },
};
