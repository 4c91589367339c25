import { join } from "node:path";
import { answerWithin, CellError, SECOND } from "../../lib/base/mod.ts";
import { TYPE } from "../../lib/net/dns/mod.ts";
import { headerOf, queryBytes } from "../../lib/gateway/catalog/testing/dns_queries.ts";
import type { Status } from "../../lib/gateway/role_api.ts";
import { until } from "../../test/harness/mod.ts";
import { type Case, ClusterHome, compare, interleave, type Measurement, median, takeTurns } from "../harness/mod.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const QUERIES_PER_ROUND = 2000;
const QUERY = queryBytes("_hello._tcp.service.cell", TYPE.SRV, 1232);
const ANY_PORT = "127.0.0.1:0";

/** How fast DNS answers, and how soon a stopped instance has left DNS and blocking queries. */
export const discovery: Case = {
  name: "discovery",
  summary: "a DNS query beside a UDP echo, and the time until a stopped instance is unlisted",
  needsBinary: true,
  async measure(context) {
    const { resources, binary } = context;
    const here = await ClusterHome.up(context);
    const there = await ClusterHome.up(context);
    resources.start([binary, "gateway", "--no-tokens", "--http", ANY_PORT, "--consul", ANY_PORT, "--dns", ANY_PORT], {
      env: { CELL_HOME: here.home },
    });
    const status = await until(() => here.askInstance<Status>("gateway", "status").catch(() => undefined), "a gateway");
    using dns = await Asker.of(Number(status.dns!.split(":")[1]));
    const isInDns = async (): Promise<boolean> => headerOf(await dns.ask()).answers > 0;
    const url = `http://${status.consul}/v1/health/service/hello?passing`;

    const measurements: Measurement[] = [];
    for (const [home, place] of [[here, "a single node"], [there, "another node"]] as const) {
      if (home !== here) await home.cell("call", "nucleus", "join", await here.token());
      await home.cell("deploy", home.writeHello("hello"));
      const { times } = await takeTurns(ROUNDS, {
        async times() {
          await home.cell("restart", "hello");
          await until(isInDns, "hello to be listed");
          const startedAt = performance.now();
          const msUntil = (done: Promise<unknown>) => done.then(() => performance.now() - startedAt);
          const unlisted = Promise.all([untilEmpty(url), until(async () => !await isInDns(), "hello to leave DNS")]);
          return Promise.all([msUntil(unlisted), msUntil(home.cell("stop", "hello"))]);
        },
      });
      measurements.push(compare({ ours: times.map(([ms]) => ms), reference: times.map(([, ms]) => ms) }, {
        metric: `out of DNS and blocking queries, stopped on ${place}`,
        unit: "ms",
        reference: "`cell stop`, spawn to exit",
        target: { valueMax: 2 * SECOND },
      }));
      await home.cell("rm", "hello");
    }

    await here.cell("deploy", here.writeHello("hello"));
    await until(isInDns, "hello to be listed");
    const echoServer = resources.start([process.execPath, join(import.meta.dir, "../baselines/datagram_echo.ts")]);
    using echo = await Asker.of((await echoServer.answer() as { port: number }).port);
    const latency = await interleave(ROUNDS, () => dns.p50Micros(), () => echo.p50Micros());
    return [
      ...measurements,
      compare(latency, { metric: "p50 of an SRV query", unit: "us", reference: "raw Bun UDP echo" }),
    ];
  },
};

/** Follows a blocking query until its list is empty. */
async function untilEmpty(url: string): Promise<void> {
  for (let index = "0";;) {
    const response = await fetch(`${url}&index=${index}`);
    if (!response.ok) throw new CellError("INTERNAL", `${url} answered with ${response.status}`);
    if ((await response.json() as unknown[]).length === 0) return;
    index = response.headers.get("X-Consul-Index")!;
  }
}

/** Sends one query at a time to a port of loopback. */
class Asker implements Disposable {
  #onReply: (reply: Uint8Array) => void = () => {};
  #socket!: Bun.udp.ConnectedSocket<"buffer">;

  static async of(port: number): Promise<Asker> {
    const asker = new Asker();
    asker.#socket = await Bun.udpSocket({
      hostname: "127.0.0.1",
      connect: { hostname: "127.0.0.1", port },
      socket: { data: (_, reply) => asker.#onReply(reply) },
    });
    return asker;
  }

  ask(): Promise<Uint8Array> {
    return new Promise((resolve) => {
      this.#onReply = resolve;
      this.#socket.send(QUERY);
    });
  }

  /** Throws when a query is lost. */
  p50Micros(): Promise<number> {
    return answerWithin(this.#medianOfRound(), 30 * SECOND, () => {
      throw new CellError("DEADLINE_EXCEEDED", "a DNS query got no answer");
    });
  }

  async #medianOfRound(): Promise<number> {
    const micros: number[] = [];
    while (micros.length < QUERIES_PER_ROUND) {
      const startedAt = performance.now();
      await this.ask();
      micros.push((performance.now() - startedAt) * 1000);
    }
    return median(micros);
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }
}
