import { AgentHome, type Case, compare, HelloService, LoadClient, takeTurns } from "../../harness/mod.ts";

/** The warm-up also lets the caller connect to all instances. */
const ROUNDS = { warmUps: 12, rounds: 21 };
const ROUND_MS = 100;
const RATIO_MIN = 0.8;

/** One caller that waits for each answer: of three deployed instances, of one, and of `cell run`. */
export const routingLoop: Case = {
  name: "routing-loop",
  summary: "one caller: three deployed instances beside one, and one beside `cell run`",
  needsBinary: true,
  async measure(context) {
    const home = await AgentHome.up(context);
    const callerOf = async (name: string, instances: number): Promise<LoadClient> => {
      await home.cell("deploy", home.writeHello(name), "--instances", String(instances));
      const client = new LoadClient(home.startClient("cell_client.ts", name));
      await client.program.answer();
      return client;
    };
    const three = await callerOf("three", 3);
    const one = await callerOf("one", 1);
    const service = new HelloService(context);
    await service.start();
    const run = await service.startClient("cell_client.ts", "auto");
    const rateOf = (client: LoadClient) => () => client.callsPerSecond(1, ROUND_MS);
    const rates = await takeTurns(ROUNDS, { three: rateOf(three), one: rateOf(one), run: rateOf(run) });
    for (const client of [one, run]) client.assertTransport("shm");
    const about = { unit: "calls/s", target: { ratioMin: RATIO_MIN } };
    return [
      compare({ ours: rates.three, reference: rates.one }, {
        ...about,
        metric: "one caller, three instances",
        reference: "one instance",
      }),
      compare({ ours: rates.one, reference: rates.run }, {
        ...about,
        metric: "one caller, one deployed instance",
        reference: "cell run",
      }),
    ];
  },
};
