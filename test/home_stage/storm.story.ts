/**
 * Storms of reboots, power cuts and changes of the router on the home stage. After each round, and with no command typed, the whole
 * product has to come back, in a soak within 30 s. CELL_SEED repeats the choices of one seed.
 *
 * @exclusive in a soak
 * @soak 20 seeds of 4 minutes
 */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { Random } from "../../lib/base/sim/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { HomeStage, SECOND_VPS_ADDRESS, whyNoHomeStage } from "../harness/mod.ts";
import { BUSY_RETURN_MS_MAX, deployProduct, RETURN_MS_MAX, untilBack } from "./small_product.ts";
import { chooseRound, describeRound, play } from "./storm_moves.ts";

const SEED = Number(process.env["CELL_SEED"] ?? 1);
const ROUNDS = IS_SOAK || "CELL_SEED" in process.env ? 3 : 2;
const WAIT_MS = IS_SOAK ? RETURN_MS_MAX : BUSY_RETURN_MS_MAX;
/** Before gossip has noticed, after it has, and after routers and connections have timed out. */
const OUTAGES_MS = IS_SOAK
  ? [5 * SECOND, 5 * SECOND, 5 * SECOND, 5 * SECOND, 15 * SECOND, 15 * SECOND, 45 * SECOND, 2 * MINUTE]
  : [5 * SECOND];
const TEST_MS_MAX = 9 * MINUTE;

function startStage(random: Random): Promise<HomeStage> {
  const node = { network: [`preset = "${random.pick(["lan", "wan"])}"`] };
  const isFloating = random.withProbability(0.3);
  const vps = isFloating ? { ...node, network: [...node.network, `addresses = ["${SECOND_VPS_ADDRESS}"]`] } : node;
  return HomeStage.start({
    rttMs: random.pick([0, 30, 30]),
    nodes: { vps, ann: node, bob: node },
    hasSecondAddress: isFloating,
  });
}

/** Adds notes through the machines that are on, until `signal` aborts. Returns those that were acknowledged. */
async function writeNotes(stage: HomeStage, signal: AbortSignal): Promise<string[]> {
  const acknowledged: string[] = [];
  for (let count = 0; !signal.aborted; count++) {
    const note = `note-${count}`;
    const node = stage.cluster.nodes[count % stage.cluster.nodes.length]!;
    const [{ exit }] = await Promise.all([
      node.cell(["call", "notes", "add", note, "--timeout", "2s"]),
      Bun.sleep(SECOND),
    ]);
    if (exit === 0) acknowledged.push(note);
  }
  return acknowledged;
}

async function playStorm(seed: number): Promise<void> {
  const random = new Random(seed);
  await using stage = await startStage(random);
  await deployProduct(stage);
  const writing = new AbortController();
  const written = writeNotes(stage, writing.signal);
  try {
    for (let round = 1; round <= ROUNDS; round++) {
      const moves = chooseRound(random, OUTAGES_MS);
      const title = `seed ${seed}, round ${round} (${describeRound(moves)})`;
      const playing = moves.map((move) => play(stage, move));
      // All moves end before a failure is thrown. A late one would boot a machine after the stage is gone.
      await Promise.allSettled(playing);
      await Promise.all(playing);
      const { tookMs, faults } = await untilBack(stage, WAIT_MS).catch((error: Error) => {
        throw new Error(`${title}: ${error.message}`);
      });
      if (!IS_SOAK) continue;
      console.log(`${title}: back after ${(tookMs / SECOND).toFixed(1)} s`);
      expect(tookMs, [title, ...faults.slice(-6)].join("\n")).toBeLessThan(RETURN_MS_MAX);
    }
  } finally {
    writing.abort();
    await written;
  }
  expect(await stage.node("vps").call<string[]>("notes", "list")).toEqual(expect.arrayContaining(await written));
}

test.skipIf(whyNoHomeStage() !== undefined)(
  `after a storm of accidents everything comes back, and no note is lost (seed ${SEED})`,
  () => playStorm(SEED),
  TEST_MS_MAX,
);
