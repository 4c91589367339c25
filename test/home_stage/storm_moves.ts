/** The accidents of a storm on the home stage: how a seed chooses them, and how they are played. */
import { SECOND } from "../../lib/base/mod.ts";
import type { Random } from "../../lib/base/sim/mod.ts";
import type { HomeMachine, HomeStage } from "../harness/mod.ts";

/** One accident. It begins `afterMs` after the start of its round, and lasts `forMs`. */
export type Move =
  & { readonly afterMs: number; readonly forMs: number }
  & (
    | { readonly kind: "reboot" | "power cut" | "slow restart"; readonly machine: HomeMachine }
    | { readonly kind: "router restart" | "new public address" | "second address" }
  );

/** The accidents of a round begin within this time. */
const BEGIN_MS_MAX = 4 * SECOND;
/** A slow restart lasts at most so long. */
const SLOW_MS_MAX = 15 * SECOND;

/** The moves of one round, at most one for each device. An outage lasts one of `outagesMs`. */
export function chooseRound(random: Random, outagesMs: readonly number[]): Move[] {
  const outageMs = random.pick(outagesMs);
  // Devices that are off together return in any order.
  const times = () => ({ afterMs: random.integer(0, BEGIN_MS_MAX), forMs: outageMs + random.integer(0, BEGIN_MS_MAX) });
  const isEverything = random.withProbability(0.2);
  const moves: Move[] = [];
  for (const machine of ["vps", "ann", "bob"] as const) {
    if (!isEverything && !random.withProbability(machine === "vps" ? 0.55 : 0.35)) continue;
    const kind = random.pick(["reboot", "power cut", ...(isEverything ? [] : ["slow restart"] as const)] as const);
    const { afterMs, forMs } = times();
    moves.push({ kind, machine, afterMs, forMs: kind === "slow restart" ? Math.min(forMs, SLOW_MS_MAX) : forMs });
  }
  if (isEverything || random.withProbability(0.25)) moves.push({ kind: "router restart", ...times() });
  if (random.withProbability(0.25)) moves.push({ kind: "new public address", ...times(), forMs: 0 });
  if (random.withProbability(0.1)) moves.push({ kind: "second address", ...times(), forMs: 0 });
  return moves.length > 0 ? moves : chooseRound(random, outagesMs);
}

/** Resolves when the device has returned. The pauses are the outages themselves. */
export async function play(stage: HomeStage, move: Move): Promise<void> {
  await Bun.sleep(move.afterMs);
  switch (move.kind) {
    case "reboot":
    case "power cut":
      await (move.kind === "reboot" ? stage.shutDown(move.machine) : stage.cutPower(move.machine));
      await Bun.sleep(move.forMs);
      return stage.boot(move.machine);
    case "slow restart":
      return stage.restartAgentSlowly(move.machine, move.forMs);
    case "router restart":
      stage.network.switchOff("router");
      await Bun.sleep(move.forMs);
      return stage.network.switchOn("router");
    case "new public address":
      return stage.network.changePublicAddress();
    case "second address":
      return stage.network.giveVpsSecondAddress();
  }
}

/** For example "power cut of vps for 6 s, new public address". */
export function describeRound(moves: readonly Move[]): string {
  return moves.toSorted((a, b) => a.afterMs - b.afterMs).map((move) => {
    const machine = "machine" in move ? ` of ${move.machine}` : "";
    return `${move.kind}${machine}${move.forMs === 0 ? "" : ` for ${Math.round(move.forMs / SECOND)} s`}`;
  }).join(", ");
}
