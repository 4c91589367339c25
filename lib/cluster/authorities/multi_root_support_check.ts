import type { Member } from "../../service/agent_api/mod.ts";
import { abridged, CellError, NOT_REACHABLE, SECOND, toCellError } from "../../base/mod.ts";
import { nameOwners as runningInstances, NUCLEUS } from "../../host/home/mod.ts";
import { OUTDATED_MAX, type PeerApi } from "../peer_api/mod.ts";

/**
 * The time allowed for processes to request their certificates after the network starts. They need 5 s, or more on a
 * busy machine.
 */
const ASKED_MS_MAX = 15 * SECOND;
/** The maximum number of reasons listed in an error. */
const REASONS_MAX = 8;

/** Tracks which local processes support multiple root keys. Each process reports this when it requests certificates. */
export class ProcessVersions {
  readonly #startedAtMs = performance.now();
  readonly #processes = new Set<{ readonly instance: string; readonly knowsRoots: boolean }>();

  /** Registers a process that receives certificates. Disposing the result unregisters it. */
  add(instance: string, knowsRoots: boolean): Disposable {
    const process = { instance, knowsRoots };
    this.#processes.add(process);
    return { [Symbol.dispose]: () => void this.#processes.delete(process) };
  }

  /** See `PeerApi.outdated`. */
  outdated(): string[] {
    const asked = [...this.#processes];
    const older = asked.filter(({ knowsRoots }) => !knowsRoots).map(({ instance }) => instance);
    const isEarly = performance.now() - this.#startedAtMs < ASKED_MS_MAX;
    const silent = (isEarly ? runningInstances() : [])
      .filter(({ service, instance }) => service !== NUCLEUS && !asked.some((one) => one.instance === instance));
    return [...new Set([...older, ...silent.map(({ instance }) => instance)])].slice(0, OUTDATED_MAX);
  }
}

/** The view of the cluster that `assertReady` needs. */
export interface Readiness {
  /** All members, including this node. */
  readonly members: readonly Member[];
  /** Reports whether a member's agent supported multiple root keys when it was last seen. */
  knowsRoots(node: string): boolean;
  agentOf(member: Member): Pick<PeerApi, "outdated">;
}

/**
 * Throws FAILED_PRECONDITION, with the reasons in `data.waitsFor`, unless all agents and workers support multiple root
 * keys.
 */
export async function assertReady(what: string, cluster: Readiness): Promise<void> {
  const reasons = await Promise.all(cluster.members.map((member) => reasonOf(member, cluster)));
  const waitsFor = abridged(reasons.filter((reason) => reason !== undefined), REASONS_MAX);
  if (waitsFor.length === 0) return;
  const message = `${what}: all agents and workers have to understand several authorities first. ${
    waitsFor.join(". ")
  }.`;
  throw new CellError("FAILED_PRECONDITION", message, { data: { waitsFor } });
}

async function reasonOf(member: Member, { knowsRoots, agentOf }: Readiness): Promise<string | undefined> {
  const { id, name, state, isSelf } = member;
  const isAway = state === "failed" || state === "left";
  if (!isSelf && !knowsRoots(id)) {
    return isAway
      ? `Node ${name} is ${NOT_REACHABLE}, and last ran an older version: update and start it, or if it is gone for good: cell members remove ${name}`
      : `Node ${name} runs an older version: install this one there, then cell restart nucleus --on ${name}`;
  }
  if (isAway) return undefined;
  try {
    const outdated = await agentOf(member).outdated();
    if (outdated.length === 0) return undefined;
    return `On node ${name}, ${outdated.join(", ")} may run an older version: cell restart SERVICE --on ${name}`;
  } catch (error) {
    return `Node ${name} cannot be asked: ${toCellError(error).message.replace(/\.$/, "")}`;
  }
}
