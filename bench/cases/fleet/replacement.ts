import type { CatalogInstance, Member } from "../../../lib/service/agent_api/mod.ts";
import type { Case, ClusterHome } from "../../harness/mod.ts";
import { KeptCluster, secondsOf, waitFor } from "./cluster_fixture.ts";

const ANSWER_SECONDS_MAX = 15;
const FULL_SECONDS_MAX = 50;

/** A node loses its power. It has the only instance of one service, and one of two instances of another. */
export const replacement: Case = {
  name: "fleet-replacement",
  summary: "from the death of one of three nodes to the replacement of its replicas, with the default timings",
  needsBinary: true,
  async measure(context) {
    const cluster = await KeptCluster.start(context, 3);
    const { first, homes } = cluster;
    await first.cell("deploy", cluster.nextVersion("pair"), "--keep", "2");
    await first.cell("deploy", cluster.nextVersion("single"), "--keep", "1");
    const [[lost = ""], [lone = ""]] = await Promise.all([cluster.nodesOf("pair"), cluster.nodesOf("single")]);
    if (lone !== lost) await first.cell("move", "single", lone, lost);
    const witness = [...homes].find(([name]) => name !== lost)![1];
    const ask = <T>(method: string, ...args: string[]) => witness.askInstance<T>("nucleus", method, ...args);
    const runs = (service: string, count: number) => () =>
      waitFor(`${count} of ${service}`, async () => {
        const found = await ask<CatalogInstance[]>("discover", service);
        return found.filter(({ node }) => node !== lost).length === count;
      });
    const hasFailed = async () => (await ask<Member[]>("members")).some(({ state }) => state === "failed");
    await cutPower(homes.get(lost)!);
    const [noticed, answered, full] = await Promise.all([
      secondsOf(() => waitFor("the failure to be noticed", hasFailed)),
      secondsOf(() => runs("single", 1)().then(() => witness.cell("call", "single", "greet", "name=World"))),
      secondsOf(runs("pair", 2)),
    ]);
    const about = { unit: "s", reference: "gossip declares the node failed", referenceValue: noticed };
    return [
      {
        metric: "the only instance answers again",
        value: answered,
        target: { valueMax: ANSWER_SECONDS_MAX },
        ...about,
      },
      { metric: "two of two run again", value: full, target: { valueMax: FULL_SECONDS_MAX }, ...about },
    ];
  },
};

async function cutPower(home: ClusterHome): Promise<void> {
  const pids = [await home.agentPid(), ...(await home.instances()).flatMap(({ pid }) => pid ?? [])];
  for (const pid of pids) process.kill(pid, "SIGKILL");
}
