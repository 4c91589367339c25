import { existsSync } from "node:fs";
import { assert, CellError, didYouMean, errorCode, notStartedError } from "../../base/mod.ts";
import {
  assertServiceName,
  existingRunDirectory,
  home,
  type InstanceId,
  isListening,
  localSecret,
  type NameOwner,
  NUCLEUS,
  ownerOf,
  ownersOf,
  servedNames,
  stateFile,
} from "../../host/home/mod.ts";
import { FolderScanCache } from "../../host/sys/mod.ts";
import type { Link } from "../../net/mod.ts";
import { dialLocal, type LocalTransport } from "../../shm/mod.ts";
import {
  brokenFileError,
  type Directory,
  type Endpoint,
  type KeptSpecies,
  type TransportChoice,
} from "../../rpc/routing/mod.ts";
import { readKeptSpecies } from "./kept_species_file.ts";

/** How many running services an error lists when none has a near name. */
const LISTED_NAMES_MAX = 5;

/**
 * Makes sure that an instance of a service runs; with `species`, one of that species on any node. Resolves to false if
 * no agent runs. Its errors are marked as not started.
 */
export type Activate = (service: string, species?: string) => Promise<boolean>;

/** The runtime-specific operations that find the owner of a name on this machine and connect to it. */
export interface MachineAccess {
  /** Returns the absolute path of the home that the other methods search. */
  home(): string;
  ownersOf(service: string): NameOwner[];
  ownerOf(id: InstanceId): NameOwner | undefined;
  servedNames(): string[];
  dial(owner: NameOwner, transport: LocalTransport): Promise<Link>;
}

/** The `MachineAccess` of the Cell binary, which checks the locks and may use shared memory. */
export const NATIVE_ACCESS: MachineAccess = {
  home,
  ownersOf,
  ownerOf,
  servedNames,
  dial: (owner, transport) => dialLocal(owner.socket, { transport, secret: localSecret }),
};

/** Finds this user's services on this machine. The process that holds a name's lock in the run directory serves it. */
export class MachineDirectory implements Directory {
  readonly #listed = new FolderScanCache<readonly Endpoint[]>();
  readonly #endpointOf = (owner: NameOwner): Endpoint => endpointOf(this.access, owner);

  /** `activate` starts a service that is not running. Without it, only running instances are found. */
  constructor(
    private readonly access: MachineAccess,
    private readonly activate: Activate = () => Promise.resolve(false),
  ) {}

  /**
   * Lists a service's instances, from a cache while the run directory is unchanged. A crashed instance may still be
   * listed; connecting to it fails and removes its files.
   */
  async list(service: string): Promise<readonly Endpoint[]> {
    const run = existingRunDirectory(this.access.home());
    if (run === undefined) return [];
    return this.#listed.get(
      run,
      service,
      () => this.#ownersOf(service).filter(isListening).map(this.#endpointOf),
    );
  }

  /** The instances that accept connections at this moment; nobody is asked and nothing started. */
  ready(service: string): Endpoint[] {
    assertServiceName(service);
    return this.#ownersOf(service).filter(isListening).map(this.#endpointOf);
  }

  async find(service: string): Promise<Endpoint[]> {
    assertServiceName(service);
    const before = this.#ownersOf(service);
    const ready = before.filter(isListening);
    if (ready.length > 0) return ready.map(this.#endpointOf);
    const isDeployed = before.every(({ number }) => number !== undefined);
    const wasActivated = isDeployed && service !== NUCLEUS && await this.activate(service);
    const after = wasActivated ? this.#ownersOf(service) : before;
    const started = after.filter(isListening);
    if (started.length > 0) return started.map(this.#endpointOf);
    if (after[0] !== undefined) throw notAccepting(after[0]);
    throw wasActivated ? goneAgain(service) : notRunning(this.access, service);
  }

  keptSpecies(service: string): KeptSpecies | undefined {
    return readKeptSpecies(this.access.home(), service);
  }

  /**
   * Asks the agent to start the service's version with the schema fingerprint `species`, and returns its local
   * instances. There are none if the agent started it on another node.
   */
  async wake(service: string, species: string): Promise<Endpoint[]> {
    await this.activate(service, species);
    return this.ready(service).filter((endpoint) => endpoint.species === species);
  }

  #ownersOf(service: string): NameOwner[] {
    try {
      return this.access.ownersOf(service);
    } catch (error) {
      const code = errorCode(error instanceof CellError ? error.cause : error);
      if (code !== "EMFILE" && code !== "ENFILE") throw error;
      const who = code === "EMFILE" ? "process" : "machine";
      throw notStartedError("RESOURCE_EXHAUSTED", `looking for ${service}: this ${who} has too many open files`, {
        cause: error,
      });
    }
  }
}

function endpointOf(access: MachineAccess, owner: NameOwner): Endpoint {
  return {
    id: owner.instance,
    species: owner.species,
    release: owner.release,
    distance: 0,
    dial: (transport) => dial(access, owner, transport),
  };
}

async function dial(access: MachineAccess, owner: NameOwner, transport: TransportChoice): Promise<Link> {
  assert(transport !== "quic" && transport !== "tls", "who insists on the network finds nobody by a lock");
  if (transport === "shm" && !owner.sharesMemory) throw cannotShare(owner);
  try {
    return await access.dial(owner, owner.sharesMemory ? transport : "uds");
  } catch (error) {
    if (!(error instanceof CellError) || (error.code !== "NOT_FOUND" && error.code !== "UNAVAILABLE")) throw error;
    const now = access.ownerOf(owner);
    throw now === undefined ? notRunning(access, owner.service) : notAccepting(now, error);
  }
}

function notAccepting(owner: NameOwner, cause?: CellError): CellError {
  const { instance, pid, broken } = owner;
  if (broken !== undefined) return brokenFileError(instance, pid, broken);
  const who = pid === undefined ? "its process" : `its process (pid ${pid})`;
  return notStartedError("UNAVAILABLE", `${instance} does not accept connections: ${who} is starting or stopping`, {
    cause,
  });
}

/**
 * Returns the error for a client that requires shared memory from an instance that does not offer it. An instance
 * without a pid has not published its transports yet, so it is reported as not accepting connections.
 */
function cannotShare(owner: NameOwner): CellError {
  if (owner.pid === undefined) return notAccepting(owner);
  const { instance, pid } = owner;
  return notStartedError(
    "FAILED_PRECONDITION",
    `connecting to ${instance} in shared memory: its process (pid ${pid}) runs a version of cell that has none. Restart it.`,
  );
}

function goneAgain(service: string): CellError {
  return notStartedError("UNAVAILABLE", `${service} was started, but its instance has already ended`);
}

/** The error for a service that is not running, when there is no agent to start it. */
function notRunning(access: MachineAccess, service: string): CellError {
  const message = service === NUCLEUS
    ? "the nucleus is not running here: start it with cell up"
    : `no service named ${service} is running here.${adviceFor(access, service)}`;
  return notStartedError("NOT_FOUND", message);
}

function adviceFor(access: MachineAccess, service: string): string {
  const running = access.servedNames();
  // The advice cannot say whether the service was deployed, because only the agent knows that and it is not running.
  const deployed = existsSync(stateFile(access.home())) ? " If it was deployed, cell up brings it back." : "";
  const near = didYouMean(service, running);
  if (near !== "") return near + deployed;
  if (running.length === 0) return ` Nothing is running here: start it with cell run FILE.${deployed}`;
  const more = running.length > LISTED_NAMES_MAX ? ", ..." : "";
  return ` Running are ${running.slice(0, LISTED_NAMES_MAX).join(", ")}${more}.${deployed}`;
}
