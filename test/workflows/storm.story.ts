/**
 * 10,000 orders on the home stage, under a storm and under deploys that add and reorder steps. CELL_SEED repeats the
 * choices of one seed.
 *
 * @soak 3 seeds of 6 minutes
 */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { Random } from "../../lib/base/sim/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type HomeMachine, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { chooseRound, describeRound, type Move, play } from "../home_stage/storm_moves.ts";
import { type Effect, ordersSource, PAYMENTS } from "./fixtures/order_service.ts";

const SEED = Number(process.env["CELL_SEED"] ?? 1);
const ORDERS = 10_000;
const BATCH = 250;
/** The first steps of each release. */
const RELEASES = [["charge"], ["reserve", "charge"], ["charge", "audit", "reserve"], ["audit", "reserve", "charge"]];
const WAIT_MS = 5 * MINUTE;

/** Runs a command on one machine after the other until it succeeds, as a client that retries would. */
async function insist(stage: HomeStage, args: string[]): Promise<string> {
  let [turn, last] = [0, { exit: -1, stdout: "", stderr: "" }];
  const succeeds = async (): Promise<boolean> => (last = await stage.cluster.nodes[turn++ % 3]!.cell(args)).exit === 0;
  await until(succeeds, () => `cell ${args.join(" ")}: ${last.stderr}`, WAIT_MS);
  return last.stdout;
}

async function deployOrders(stage: HomeStage, steps: readonly string[]): Promise<void> {
  for (const node of stage.cluster.nodes) node.write("orders.ts", ordersSource(steps, "30s"));
  await insist(stage, ["deploy", "orders.ts", "--observe", "0"]);
}

/** Waits until the other two machines have copies in sync, and returns the owner. */
async function ownerOf(stage: HomeStage, service: string): Promise<HomeMachine> {
  let owner: HomeMachine | undefined;
  const isInSync = async (machine: HomeMachine): Promise<boolean> => {
    const { owned } = await stage.node(owner = machine).ask<NodeDataStatus>("dataStatus", service);
    return owned?.copies.filter(({ state }) => state === "in sync").length === 2;
  };
  await until(
    async () => await isInSync("vps") || await isInSync("ann") || await isInSync("bob"),
    `the copies of ${service}`,
    WAIT_MS,
  );
  return owner!;
}

async function placeOrders(stage: HomeStage, first: number, count: number): Promise<void> {
  for (let from = first; from < first + count; from += BATCH) {
    for (const method of ["orderAll", "confirmEven"]) {
      await insist(stage, ["call", "orders", method, `${from}`, `${BATCH}`, "--timeout", "5s"]);
    }
  }
}

test.skipIf(whyNoHomeStage() !== undefined)(
  `each order is charged once, and shipped or refunded (seed ${SEED})`,
  async () => {
    const random = new Random(SEED);
    await using stage = await HomeStage.start({ rttMs: 30 });
    await untilNodeSpecsKnown(stage.cluster.nodes);
    stage.node("vps").write("payments/payments.ts", PAYMENTS);
    stage.node("vps").write("payments/cell.toml", "[cell.data]\n");
    await stage.node("vps").ok(["deploy", "payments", "--observe", "0"]);
    const share = ORDERS / RELEASES.length;
    for (const [round, steps] of RELEASES.entries()) {
      await deployOrders(stage, steps);
      const [owner] = [await ownerOf(stage, "orders"), await ownerOf(stage, "payments")];
      // Every other round hits the owner for longer than its lease, while its runs are in their steps.
      const moves: Move[] = round % 2 === 0
        ? [{ kind: "power cut", machine: owner, afterMs: random.integer(500, 2000), forMs: 10 * SECOND }]
        : chooseRound(random, [5 * SECOND]);
      console.log(`round ${round}: ${describeRound(moves)}`);
      const playing = [placeOrders(stage, round * share, share), ...moves.map((move) => play(stage, move))];
      // All moves end before a failure is thrown. A late one would boot a machine after the stage is gone.
      await Promise.allSettled(playing);
      await Promise.all(playing);
    }

    const results: string[] = [];
    for (let from = 0; from < ORDERS; from += share) {
      results.push(...JSON.parse(await insist(stage, ["call", "orders", "results", `${from}`, `${share}`])));
    }
    const effects: Effect[] = JSON.parse(await insist(stage, ["call", "payments", "effects"]));
    const ofOrders = Map.groupBy(effects.filter(({ kind }) => !["reserve", "audit"].includes(kind)), ({ id }) => id);
    const wrong = results.flatMap((result, id) => {
      const kinds = ofOrders.get(`${id}`)?.map(({ kind }) => kind).join();
      const expected = result === "shipped" && id % 2 === 0 ? "charge,ship" : result === "refunded" && "charge,refund";
      return kinds === expected ? [] : [{ id, result, kinds }];
    });
    const repeated = effects.filter(({ requests }) => requests > 1).length;
    console.log(`${results.filter((result) => result === "shipped").length} shipped, ${repeated} steps ran again`);
    expect([results.length, wrong]).toEqual([ORDERS, []]);
    expect(new Set(results)).toEqual(new Set(["shipped", "refunded"]));
  },
  20 * MINUTE,
);
