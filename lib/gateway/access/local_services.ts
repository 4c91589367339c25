import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { COMMAND_SERVICE, MS, SECOND, setBounded } from "../../base/mod.ts";
import { home, NUCLEUS, serviceOfProcess, visitMarkFile } from "../../host/home/mod.ts";
import { SANDBOXES_FOLDER, type StoredSandbox, storedSandboxes } from "../../host/sandbox/mod.ts";
import { allPids, effectiveUserId, environmentOf, socketsOf } from "../../host/sys/mod.ts";
import { type ClientSocket, clientSocketOf, controlGroupIdOf } from "../../host/sys/tcp_clients/mod.ts";
import { INSTALLED_VARIABLE } from "../../service/agent_api/mod.ts";
import { refusal } from "../http_mapping/mod.ts";
import { EMPTY_GRANT, type Grant } from "./request_permissions.ts";

/** A folder's mtime is trusted only after this long. Timestamps are coarse, so a second change may not alter it. */
const SETTLED_MS = 50 * MS;
/**
 * The minimum interval between checks of the folder of sandbox records. A new worker takes far longer than this to send
 * its first request after its record is written.
 */
const CHECK_EVERY_MS = 1 * MS;
/** The maximum number of loopback connections for which the gateway caches which service opened them. */
const CONNECTIONS_MAX = 4096;
/** How long the list of a client's sockets is relied on. The kernel does not use an inode number again that soon. */
const LISTING_MS = 1 * SECOND;
/**
 * The id of the root control group. It does not identify a socket's process: before Linux 5.15, every socket reports it
 * once `net_cls` is in use.
 */
const ROOT_GROUP_ID = 1n;

/**
 * Identifies the loopback requests that come from a confined service: one that sees only its own files, or was
 * installed from elsewhere. A client that cannot be identified is refused, because such a service could hide its socket
 * to pass as a user of the machine.
 */
export class LocalServices {
  readonly #folder = join(home(), "run", SANDBOXES_FOLDER);
  /** The sandboxes of the confined services, and the time of their folder when it was read. */
  #confined: readonly StoredSandbox[] = [];
  #readAtChangeMs: number | undefined;
  #checkedAtMs = -Infinity;
  /** The service of each connection's process, by the inode and port of the client's socket. */
  readonly #services = new Map<string, string>();
  /**
   * The access rights of each confined service. All of a service's requests share one `Grant` object, because open
   * streams are counted per object.
   */
  readonly #grants = new Map<string, Grant>();
  /** The process of the last connection. It is checked first, because a client often connects repeatedly. */
  #last: { pid: number; service: string; sockets: ReadonlySet<string>; listedAtMs: number } | undefined;

  /**
   * Returns the rights of the confined service that sent a request; undefined for any other client. Throws
   * UNAUTHENTICATED if the client cannot be identified, since it may be a confined service.
   */
  grantOf(request: Request, server: Bun.Server<unknown>): Grant | undefined {
    const confined = this.#confinedSandboxes();
    if (confined.length === 0) return undefined;
    const client = server.requestIP(request);
    const socket = client &&
      clientSocketOf({ host: client.address, port: client.port }, { host: server.hostname!, port: server.port! });
    if (!socket) throw unknownClient();
    // Another user's socket cannot belong to a service, because workers run as the gateway's user.
    if (socket.uid !== effectiveUserId()) return undefined;
    const key = `${socket.inode} ${client.port}`;
    const service = this.#services.get(key) ?? this.#serviceOf(socket, confined);
    setBounded(this.#services, key, service, CONNECTIONS_MAX);
    if (!confined.some(({ plan }) => plan.instance.startsWith(`${service}@`))) return undefined;
    return this.#grants.getOrInsertComputed(service, () => ({ ...EMPTY_GRANT, mayCall: () => true, caller: service }));
  }

  #confinedSandboxes(): readonly StoredSandbox[] {
    const nowMs = performance.now();
    if (nowMs - this.#checkedAtMs < CHECK_EVERY_MS) return this.#confined;
    this.#checkedAtMs = nowMs;
    const changeMs = statSync(this.#folder, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (changeMs === this.#readAtChangeMs) return this.#confined;
    const isSettled = Math.abs(Date.now() - changeMs) > SETTLED_MS;
    this.#confined = storedSandboxes().filter(isConfined);
    this.#readAtChangeMs = isSettled ? changeMs : undefined;
    return this.#confined;
  }

  /** The service of the process that has the socket open. Throws UNAUTHENTICATED if none is found. */
  #serviceOf({ inode, controlGroupId }: ClientSocket, confined: readonly StoredSandbox[]): string {
    // A socket keeps the control group of the process that made it. If no confined service is in that group, the client is
    // none of them. This also works for processes whose files cannot be listed, such as sshd.
    const groups = confined.map(({ launcher, worker = launcher }) => controlGroupIdOf(worker.pid));
    const isKnown = controlGroupId !== undefined && controlGroupId !== ROOT_GROUP_ID;
    if (isKnown && groups.every((id) => id !== undefined && id !== controlGroupId)) {
      return COMMAND_SERVICE;
    }
    // One listing serves a burst of connections. A listing for each would take time with the square of their number.
    const last = this.#last;
    if (last?.sockets.has(String(inode)) && performance.now() - last.listedAtMs < LISTING_MS) return last.service;
    for (const pid of this.#candidates()) {
      const sockets = new Set(socketsOf(pid));
      if (!sockets.has(String(inode))) continue;
      const service = serviceOfProcess(pid);
      if (service === NUCLEUS && existsSync(visitMarkFile(inode))) return COMMAND_SERVICE;
      // Keep searching: the agent may hold a socket only because a worker has passed it on.
      if (service === NUCLEUS) continue;
      if (service === undefined) break;
      this.#last = { pid, service, sockets, listedAtMs: performance.now() };
      return service;
    }
    throw unknownClient();
  }

  /** Yields the pids to check: the last client, then the highest pids first. */
  *#candidates(): Generator<number> {
    if (this.#last !== undefined) yield this.#last.pid;
    yield* allPids().sort((one, other) => other - one);
  }
}

/**
 * Whether a service is confined: its sandbox shows only its own files, or it was installed from elsewhere. The user's
 * own service with `sandbox = "off"` is not confined, even if its `plan.view` is "own".
 */
function isConfined({ plan, launcher }: StoredSandbox): boolean {
  if (plan.view !== "own") return false;
  return plan.level !== "none" || environmentOf(launcher.pid).some((line) => line.startsWith(`${INSTALLED_VARIABLE}=`));
}

function unknownClient(): Error {
  return refusal(
    "UNAUTHENTICATED",
    "the gateway cannot tell this client from a sandboxed service of its node, so it needs a token: " +
      "send `Authorization: Bearer TOKEN`. `cell gateway token create` makes one.",
  );
}
