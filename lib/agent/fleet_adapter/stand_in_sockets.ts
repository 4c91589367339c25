/**
 * Generated clients read the run directory. They connect to the highest release of their species, else to any instance, and ask
 * the agent only if there is none. So they would miss a species that sleeps beside the newest one, and give a canary all their
 * calls. Stand-ins steer them: files that they take for instances, under numbers that Cell's own callers pass over.
 */
import { existsSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { toCellError } from "../../base/mod.ts";
import { formatInstanceId, isStandIn, parseInstanceId, runDirectory, STAND_IN_NUMBERS } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { type Link, listenUnix } from "../../net/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import { refuse } from "../socket_bridge/mod.ts";

/** Above the number of every release. */
const PREFERRED_RELEASE = 2 ** 31 - 1;

/**
 * A stand-in with a `target` is a link to that socket, and clients prefer it to every instance. A stand-in without one wakes
 * its species, and clients take it only if that species has no instance.
 */
interface StandIn {
  readonly species: string;
  readonly target?: string;
}

interface Placed {
  readonly key: string;
  remove(): Promise<void> | void;
}

/** Keeps the stand-ins of this node's kept services as their releases need them. */
export class StandInSockets {
  /** By the name of the files. */
  readonly #placed = new Map<string, Placed>();
  #queue: Promise<void> = Promise.try(removeLeftovers).catch(() => {});

  constructor(
    private readonly local: LocalServices,
    private readonly wake: (service: string, species: string) => Promise<unknown>,
    private readonly log: (line: string) => void,
  ) {}

  /** The releases or the instances of a service may have changed. */
  review(service: string): void {
    this.#queue = this.#queue.then(() => this.#place(service))
      .catch((error: unknown) => this.log(`warn: the stand-ins of ${service}: ${toCellError(error).message}`));
  }

  /** Removes all stand-ins. To be called once the agent is ending. */
  async end(): Promise<void> {
    for (const name of this.#placed.keys()) this.review(name.split("@")[0]!);
    await this.#queue;
  }

  async #place(service: string): Promise<void> {
    const wanted = new Map(
      this.#wanted(service).slice(0, STAND_IN_NUMBERS.count).map((
        standIn,
        index,
      ) => [`${service}@${STAND_IN_NUMBERS.first + index}`, standIn]),
    );
    for (const [name, placed] of this.#placed) {
      if (!name.startsWith(`${service}@`)) continue;
      // A caller of an earlier release takes a stand-in for the files of a dead instance, and removes them.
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
    // Without a stand-in of its own, a client of the sleeping newest species would take that of an old one.
    const sleepers = active.length > 1 ? active.map(({ species }) => ({ species })) : [];
    const hasCanary = releases.some(({ role, marks }) => role === "candidate" && marks.canary !== undefined);
    const usual = core.instances().filter(({ id, release, state }) =>
      hasCanary && id.service === service && release === newest.number && state !== "draining"
    );
    return [
      ...sleepers,
      ...usual.map(({ id }) => ({ species: newest.species, target: `${formatInstanceId(id)}.sock` })),
    ];
  }

  async #create(service: string, name: string, standIn: StandIn): Promise<Placed> {
    const [{ species, target }, path] = [standIn, join(runDirectory(), name)];
    const key = JSON.stringify(standIn);
    replaceFile(
      `${path}.lock`,
      `${JSON.stringify({ species, release: target === undefined ? 0 : PREFERRED_RELEASE })}\n`,
    );
    if (target !== undefined) {
      symlinkSync(target, `${path}.sock`);
      return { key, remove: () => {} };
    }
    // The client makes its call again, and finds the instance then.
    const onLink = (link: Link): void => {
      const sendAway = (): void => refuse(link, "draining", `the species ${species} of ${service} is starting`);
      void this.wake(service, species).then(sendAway, sendAway).catch(() => link.destroy());
    };
    const listener = await listenUnix(`${path}.sock`, { onLink });
    return { key, remove: () => listener.close() };
  }
}

/** An agent that was killed leaves its stand-ins behind. */
function removeLeftovers(): void {
  const run = runDirectory();
  for (const name of readdirSync(run)) {
    const id = parseInstanceId(name.replace(/\.(sock|lock)$/, ""));
    if (id !== undefined && isStandIn(id)) rmSync(join(run, name), { force: true });
  }
}
