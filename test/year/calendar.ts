/** The events of one year, in an order that a seed chooses. */
import type { Random } from "../../lib/base/sim/mod.ts";
import { BINARY } from "../harness/mod.ts";
import { otherBuild } from "../upgrade/binaries.ts";
import * as accidents from "./accidents.ts";
import * as changes from "./changes.ts";
import { BOARDS, type Production } from "./production.ts";
import type { Server } from "./server.ts";

const DEPLOYS_OF_EACH_SITE = 2;

/** Something that happens to the cluster. */
export interface YearEvent {
  /** The row of the report. */
  readonly kind: string;
  /** Requests may fail during an accident, and during no other event. */
  readonly isAccident?: boolean;
  play(): Promise<void>;
}

/** The upgrade that brings images, and the import that needs them. Then planned changes, with the accidents spread evenly between them. */
export function calendar(production: Production, random: Random): YearEvent[] {
  const planned = shuffled(plannedEvents(production, random), random);
  const mixed = shuffled(accidentsOf(production, random), random).flatMap((accident, index, { length }) => [
    ...planned.splice(0, Math.ceil(planned.length / (length - index + 1))),
    ...accident,
  ]);
  return [
    { kind: "upgrade from the release", play: () => changes.upgrade(production, BINARY) },
    { kind: "import", play: () => changes.importTickets(production) },
    ...mixed,
    ...planned,
  ];
}

function plannedEvents(production: Production, random: Random): YearEvent[] {
  const { sites, stage } = production;
  const deploys = [
    ...sites.map((site) => ({ kind: "deploy", play: () => changes.deploy(production, site, random) })),
    { kind: "new front end", play: () => changes.deployFrontEnd(production) },
  ];
  return [
    ...Array.from({ length: DEPLOYS_OF_EACH_SITE }, () => deploys).flat(),
    ...changes.MISTAKES.filter(({ folder }) => sites.some((site) => site.folder === folder)).map((mistake) => ({
      kind: "broken deploy",
      play: () => changes.deployMistake(production, mistake),
    })),
    ...sites.map((site) => ({ kind: "renewal", play: () => changes.renew(production, site) })),
    { kind: "migration", play: () => changes.migrate(production) },
    { kind: "changed password", play: () => changes.changePassword(production) },
    { kind: "upgrade", play: () => changes.upgrade(production, otherBuild(stage.laptop.folder, 1)) },
  ];
}

/** Each accident, after the move that gives the machine something to lose. */
function accidentsOf(production: Production, random: Random): YearEvent[][] {
  const { stage } = production;
  const accident = (kind: string, play: () => Promise<void>): YearEvent[] => [{ kind, isAccident: true, play }];
  const ofMachine = (kind: string, name: string, play: (production: Production, server: Server) => Promise<void>) => {
    const server = (): Server => name === "vps" ? stage.vps : stage.server(name);
    return [
      { kind: "move", play: () => stage.moveData(random.pick(production.applications).service, server().hostname) },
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
    ofMachine("home offline", "vps", accidents.cutLine),
    ofMachine("stalled agent", random.pick(["vps", ...BOARDS]), accidents.stallAgent),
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
