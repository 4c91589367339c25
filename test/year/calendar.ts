/** The events of one year, in an order that a seed chooses. */
import type { Random } from "../../lib/base/sim/mod.ts";
import * as accidents from "./accidents.ts";
import * as changes from "./changes.ts";
import { BOARDS, type Production } from "./production.ts";
import type { Server } from "./server.ts";

const GOOD_DEPLOYS = 25;

/** Something that happens to the cluster. */
export interface YearEvent {
  /** The row of the report. */
  readonly kind: string;
  /** Requests may fail during an accident, and during no other event. */
  readonly isAccident?: boolean;
  play(): Promise<void>;
}

/** Planned changes, with the accidents spread evenly between them. */
export function calendar(production: Production, random: Random): YearEvent[] {
  const planned = shuffled(plannedEvents(production, random), random);
  return shuffled(accidentsOf(production, random), random).flatMap((accident, index, { length }) => [
    ...planned.splice(0, Math.ceil(planned.length / (length - index + 1))),
    ...accident,
  ]).concat(planned);
}

function plannedEvents(production: Production, random: Random): YearEvent[] {
  const { applications } = production;
  const deploys = Array.from({ length: GOOD_DEPLOYS }, (_, index) => applications[index % applications.length]!);
  return [
    ...deploys.map((application) => ({ kind: "deploy", play: () => changes.deploy(production, application, random) })),
    ...changes.MISTAKES.map((mistake) => ({
      kind: "broken deploy",
      play: () => changes.deployMistake(production, mistake),
    })),
    ...applications.map((application) => ({ kind: "renewal", play: () => changes.renew(production, application) })),
    { kind: "migration", play: () => changes.migrate(production) },
    { kind: "changed password", play: () => changes.changePassword(production) },
    { kind: "upgrade", play: () => changes.upgrade(production) },
  ];
}

/** Each accident, after the move that gives the machine something to lose. */
function accidentsOf(production: Production, random: Random): YearEvent[][] {
  const { stage, applications } = production;
  const accident = (kind: string, play: () => Promise<void>): YearEvent[] => [{ kind, isAccident: true, play }];
  const ofMachine = (kind: string, name: string, play: (production: Production, server: Server) => Promise<void>) => {
    const server = (): Server => name === "vps" ? stage.vps : stage.server(name);
    return [
      { kind: "move", play: () => changes.moveTo(production, random.pick(applications), server().hostname) },
      ...accident(kind, () => play(production, server())),
    ];
  };
  const [rebooted, unplugged] = shuffled(BOARDS, random) as [string, string];
  const isVpsRebooted = random.withProbability(0.5);
  const fromBackup = random.withProbability(0.5);
  return [
    ofMachine("reboot of a board", rebooted, accidents.reboot),
    ofMachine("power cut of a board", unplugged, accidents.cutPowerOfBoard),
    isVpsRebooted
      ? ofMachine("reboot of the VPS", "vps", accidents.reboot)
      : ofMachine("power cut of the VPS", "vps", (_, vps) => accidents.cutPower(production, [vps])),
    accident("power cut of all", () => accidents.cutPower(production, shuffled(stage.running, random))),
    accident("new router address", () => accidents.changeAddress(production)),
    ofMachine("full disk", random.pick(["vps", ...BOARDS]), accidents.fillDisk),
    ofMachine("dead card, new board", random.pick(BOARDS), accidents.replaceBoard),
    ofMachine(
      `new VPS${fromBackup ? " from a backup" : ""}`,
      "vps",
      () => accidents.replaceVps(production, fromBackup),
    ),
    accident("dropped table", () => accidents.dropTable(production)),
  ];
}

function shuffled<T>(values: readonly T[], random: Random): T[] {
  const left = [...values];
  return values.map(() => left.splice(random.integer(0, left.length - 1), 1)[0]!);
}
