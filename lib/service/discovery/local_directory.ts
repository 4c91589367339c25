import { existsSync } from "node:fs";
import { assert, CellError, didYouMean, errorCode } from "../../base/mod.ts";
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
import { FolderScanCache } from "./folder_scan_cache.ts";

/** How many running services an error lists when none has a near name. */
const LISTED_NAMES_MAX = 5;

/**
 * Makes sure that an instance of a service runs, with `species` one of that species on any node. Resolves to false when there is nobody to ask; throws, as not started,
 * what keeps it from running.
 */
export type Activate = (service: string, species?: string) => Promise<boolean>;

/** How a runtime learns who holds a name on this machine, and connects to that process. */
export interface MachineAccess {
  /** The absolute path of the home that the others look into. */
  home(): string;
  ownersOf(service: string): NameOwner[];
  ownerOf(id: InstanceId): NameOwner | undefined;
  servedNames(): string[];
  dial(owner: NameOwner, transport: LocalTransport): Promise<Link>;
}

/** That of the binary: it asks the locks, and may share memory. */
export const NATIVE_ACCESS: MachineAccess = {
  home,
  ownersOf,
  ownerOf,
  servedNames,
  dial: (owner, transport) => dialLocal(owner.socket, { transport, secret: localSecret }),
};

/** The services of this user on this machine: whoever holds the lock of a name in the run directory serves it. */
export class MachineDirectory implements Directory {
  readonly #listed = new FolderScanCache<readonly Endpoint[]>();
  readonly #endpointOf = (owner: NameOwner): Endpoint => endpointOf(this.access, owner);

  /** Without `activate` nothing is ever started. */
  constructor(
    private readonly access: MachineAccess,
    private readonly activate: Activate = () => Promise.resolve(false),
  ) {}

  /**
   * Costs little while nobody comes or goes, however many instances there are. One that has crashed since may still be
   * listed: whoever connects to it is told, and then what it left behind is removed.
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

  /** Only the instances of this machine: the agent may have woken one on another node. */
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
      throw new CellError("RESOURCE_EXHAUSTED", `looking for ${service}: this ${who} has too many open files`, {
        data: { started: false },
        cause: error,
      });
    }
  }
}

/** This machine as the binary sees it. */
export class LocalDirectory extends MachineDirectory {
  constructor(activate?: Activate) {
    super(NATIVE_ACCESS, activate);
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
  return new CellError("UNAVAILABLE", `${instance} does not accept connections: ${who} is starting or stopping`, {
    data: { started: false },
    cause,
  });
}

/** The error for a client that insists on shared memory. Without a pid the name's owner has yet to say what it offers. */
function cannotShare(owner: NameOwner): CellError {
  if (owner.pid === undefined) return notAccepting(owner);
  const { instance, pid } = owner;
  return new CellError(
    "FAILED_PRECONDITION",
    `connecting to ${instance} in shared memory: its process (pid ${pid}) runs a version of cell that has none. Restart it.`,
    { data: { started: false } },
  );
}

function goneAgain(service: string): CellError {
  return new CellError("UNAVAILABLE", `${service} was started, and what was started is gone again`, {
    data: { started: false },
  });
}

/** The error for a service that nobody serves, where nobody could be asked to start it. */
function notRunning(access: MachineAccess, service: string): CellError {
  const message = service === NUCLEUS
    ? "the nucleus is not running here: start it with cell up"
    : `no service named ${service} is running here.${adviceFor(access, service)}`;
  return new CellError("NOT_FOUND", message, { data: { started: false } });
}

function adviceFor(access: MachineAccess, service: string): string {
  const running = access.servedNames();
  // What was deployed is known to the agent, and that does not run.
  const deployed = existsSync(stateFile(access.home())) ? " If it was deployed, cell up brings it back." : "";
  const near = didYouMean(service, running);
  if (near !== "") return near + deployed;
  if (running.length === 0) return ` Nothing is running here: start it with cell run FILE.${deployed}`;
  const more = running.length > LISTED_NAMES_MAX ? ", ..." : "";
  return ` Running are ${running.slice(0, LISTED_NAMES_MAX).join(", ")}${more}.${deployed}`;
}
