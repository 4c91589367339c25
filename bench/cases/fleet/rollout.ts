import { type Case, compare, takeTurns } from "../../harness/mod.ts";
import { KeptCluster, secondsOf } from "./cluster_fixture.ts";

const ROUNDS = { warmUps: 0, rounds: 7 };
const SECONDS_MAX = 10;

/** From typing `cell deploy` to its end, with the default time of observation. */
export const rollout: Case = {
  name: "fleet-rollout",
  summary: "a new release and a rollback of a service on three nodes, beside a new release on one node",
  needsBinary: true,
  async measure(context) {
    const cluster = await KeptCluster.start(context, 3);
    const { first } = cluster;
    await first.cell("deploy", cluster.nextVersion("hello"), "--keep", "3");
    await first.cell("deploy", cluster.nextVersion("single"));
    const { rolled, rolledBack, reference } = await takeTurns(ROUNDS, {
      rolled: () => secondsOf(() => first.cell("deploy", cluster.nextVersion("hello"))),
      rolledBack: () => secondsOf(() => first.cell("rollback", "hello")),
      reference: () => secondsOf(() => first.cell("deploy", cluster.nextVersion("single"))),
    });
    const about = { unit: "s", reference: "a new release on one node" };
    return [
      compare({ ours: rolled, reference }, {
        metric: "roll-out to three nodes",
        target: { valueMax: SECONDS_MAX },
        ...about,
      }),
      compare({ ours: rolledBack, reference }, { metric: "rollback on three nodes", ...about }),
    ];
  },
};
