import { type Case, compare, takeTurns } from "../../harness/mod.ts";
import { WebHome } from "./fronts.ts";
import { WebClient } from "./web_client.ts";

const ROUNDS = { warmUps: 3, rounds: 21 };

/** The first call is that of the case `wake`: from a running client, without the gateway. */
export const webFirstRequest: Case = {
  name: "web-wake",
  summary: "the first request to a sleeping fetch export, beside the first call of a sleeping service",
  needsBinary: true,
  async measure(context) {
    const web = await WebHome.start(context);
    const { home } = web;
    await home.cell("deploy", home.writeHello("hello"), "--min", "0");
    const client = new WebClient(context.resources, await web.deploy("fetch", "--min", "0"));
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
