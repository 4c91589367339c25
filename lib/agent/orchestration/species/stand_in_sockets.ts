/**
 * Stand-ins are placeholder sockets that steer generated clients. They look like instances, but have instance numbers
 * that Cell's own callers ignore. A generated client reads the run directory, connects to the highest release of its
 * API version (species) or else to any instance, and asks the agent only if it finds none. Without stand-ins, it would
 * never wake an old API version that sleeps beside the newest one, and would send all its calls to a canary.
 */
import { existsSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { toCellError } from "../../../base/mod.ts";
import {
  formatInstanceId,
  isStandIn,
  parseInstanceId,
  runDirectory,
  STAND_IN_NUMBERS,
} from "../../../host/home/mod.ts";
import { replaceFile } from "../../../host/sys/mod.ts";
import { type Link, listenUnix } from "../../../net/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import { refuse } from "../../socket_bridge/mod.ts";

/** A release number above every real one, so that clients prefer the stand-in. */
const PREFERRED_RELEASE = 2 ** 31 - 1;

/**
 * A placeholder socket that steers generated clients. With a `target`, it is a link to that socket, and clients prefer
 * it to every instance. Without one, connecting to it wakes its species (API version); clients use it only if that
 * species has no instance.
 */
interface StandIn {
  readonly species: string;
  readonly target?: string;
}

interface Placed {
  readonly key: string;
  remove(): Promise<void> | void;
}

/**
 * Creates and removes stand-ins, the placeholder sockets that steer generated clients to the right release of a
 * service.
 */
export class StandInSockets {
  /** The placeholder sockets that currently exist, by file name. */
  readonly #placed = new Map<string, Placed>();
  #queue: Promise<void> = Promise.try(removeLeftovers).catch(() => {});

  constructor(
    private readonly local: LocalServices,
    private readonly wake: (service: string, species: string) => Promise<unknown>,
    private readonly log: (line: string) => void,
  ) {}

  /** Updates the placeholder sockets of a service whose releases or instances may have changed. */
  review(service: string): void {
    this.#queue = this.#queue.then(() => this.#place(service))
      .catch((error: unknown) =>
        this.log(`warn: opening the placeholder sockets of ${service}: ${toCellError(error).message}`)
      );
  }

  /** Removes all stand-ins. To be called once the agent is ending. */
  async end(): Promise<void> {
    for (const name of this.#placed.keys()) this.review(name.split("@")[0]!);
    await this.#queue;
  }

  async #place(service: string): Promise<void> {
    const nameAt = (index: number): string => `${service}@${STAND_IN_NUMBERS.first + index}`;
    const standIns = this.#wanted(service).slice(0, STAND_IN_NUMBERS.count);
    const wanted = new Map(standIns.map((standIn, index) => [nameAt(index), standIn]));
    for (const [name, placed] of this.#placed) {
      if (!name.startsWith(`${service}@`)) continue;
      // Recreate a placeholder socket whose lock file is gone. Callers would not find it.
      if (placed.key === JSON.stringify(wanted.get(name)) && existsSync(join(runDirectory(), `${name}.lock`))) continue;
      this.#placed.delete(name);
      await placed.remove();
      for (const ending of ["sock", "lock"]) rmSync(join(runDirectory(), `${name}.${ending}`), { force: true });
    }
    for (const [name, standIn] of wanted) {
      if (!this.#placed.has(name)) this.#placed.set(name, await this.#create(service, name, standIn));
    }
  }

  #wanted(service: string): StandIn[] {
    const { core, deployed } = this.local.supervisor;
    const { releases = [], stopped = true } = deployed.get(service) ?? {};
    const active = releases.filter(({ role }) => role === "active");
    const newest = active.at(-1);
    if (stopped || this.local.isEnding || newest?.marks.kept === undefined) return [];
    // Give the newest API version (species) a placeholder socket too. Otherwise, while it has no instance, its clients
    // would connect to an older version's placeholder.
    const sleepers = active.length > 1 ? active.map(({ species }) => ({ species })) : [];
    const hasCanary = releases.some(({ role, marks }) => role === "candidate" && marks.canary !== undefined);
    const usual = core.instancesOf(service).filter(({ release, state }) =>
      hasCanary && release === newest.number && state !== "draining"
    );
    return [
      ...sleepers,
      ...usual.map(({ id }) => ({ species: newest.species, target: `${formatInstanceId(id)}.sock` })),
    ];
  }

  async #create(service: string, name: string, standIn: StandIn): Promise<Placed> {
    const { species, target } = standIn;
    const path = join(runDirectory(), name);
    const key = JSON.stringify(standIn);
    replaceFile(
      `${path}.lock`,
      `${JSON.stringify({ species, release: target === undefined ? 0 : PREFERRED_RELEASE })}\n`,
    );
    if (target !== undefined) {
      symlinkSync(target, `${path}.sock`);
      return { key, remove: () => {} };
    }
    // When a client connects, start the sleeping API version (species) and then refuse the connection. The client
    // retries and finds the real instance.
    const onLink = (link: Link): void => {
      const sendAway = (): void => refuse(link, "draining", `the species ${species} of ${service} is starting`);
      void this.wake(service, species).then(sendAway, sendAway).catch(() => link.destroy());
    };
    const listener = await listenUnix(`${path}.sock`, { onLink });
    return { key, remove: () => listener.close() };
  }
}

/** Removes the stand-ins that a killed agent left behind. */
function removeLeftovers(): void {
  const run = runDirectory();
  for (const name of readdirSync(run)) {
    const id = parseInstanceId(name.replace(/\.(sock|lock)$/, ""));
    if (id !== undefined && isStandIn(id)) rmSync(join(run, name), { force: true });
  }
}
