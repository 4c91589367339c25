import { CellError, holdsWithin, MS, SECOND } from "../../base/mod.ts";
import { ownNetwork } from "../../host/home/mod.ts";
import { hasVisitorAddress, VISITOR_ADDRESS, VISITOR_ROUTE_COMMAND } from "../../host/sys/namespaces/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import { PROVEN_VARIABLE } from "../agent_api/mod.ts";
import type { PortTable } from "../proxy_protocol/mod.ts";
import { portHandlers } from "../tcp/mod.ts";
import type { ProgramPort } from "./program_port.ts";

/** How long the owner of a port is remembered, since the kernel's socket table may be long. */
const OWNER_KEPT_MS = 1 * SECOND;
/** How long a program that is ready may take to open its other ports. */
const LISTEN_MS_MAX = 2 * SECOND;
const LISTEN_POLL_MS = 100 * MS;

/**
 * The program's ports that `[cell.ports]` leads to. A program shares loopback with its machine, so without a check of the
 * listener's owner, `2222 = 22` would publish the machine's own ssh server.
 */
export class PortTargets {
  /** The ports that the table names by number. */
  readonly fixed: readonly ProgramPort[];
  #taken = { ports: [] as ProgramPort[], atMs: -Infinity };

  /** Call it before the program starts. Throws FAILED_PRECONDITION if another process has one of the ports. */
  constructor(private readonly table: PortTable, portAt: (fixed: number) => ProgramPort) {
    this.fixed = [...new Set(Object.values(table))].flatMap((target) => target === "{port}" ? [] : [portAt(target)]);
    const taken = this.fixed.find((port) => port.isTaken());
    if (taken === undefined) return;
    throw new CellError("FAILED_PRECONDITION", `${takenText(taken)}. Have the program listen at another port`);
  }

  /**
   * Throws FAILED_PRECONDITION in a deploy whose ports would refuse all visitors. A restart only warns, because the
   * service may have a site and other callers too.
   */
  checkVisitorAddress(log: (line: string) => void): void {
    const problem = visitorProblem();
    if (problem === undefined) return;
    if (!process.env[PROVEN_VARIABLE]) throw new CellError("FAILED_PRECONDITION", problem);
    log(`warn: its public ports refuse all visitors: ${problem}`);
  }

  /** The handler of the connections. `main` is `$PORT`. Throws FAILED_PRECONDITION if the table needs it in vain. */
  handlers(main: ProgramPort | undefined): Record<string, Handler> {
    if (main === undefined && Object.values(this.table).includes("{port}")) {
      throw new CellError("FAILED_PRECONDITION", '[cell.ports] has "{port}", but the entry opens no server at $PORT');
    }
    return portHandlers((publicPort) => {
      const written = this.table[publicPort];
      const target = written === "{port}" ? main : this.fixed.find(({ port }) => port === written);
      if (target === undefined) return `this release has no port ${publicPort} in [cell.ports]`;
      const reached = this.#unlessTaken(target);
      if (typeof reached === "string") return reached;
      // From 127.0.0.1, a stranger would pass the program's rules for its own machine.
      return visitorProblem() ?? { host: target.host, port: target.port, localAddress: VISITOR_ADDRESS };
    });
  }

  /** Returns one of the fixed ports, or why it cannot be reached. Undefined if the table does not name it. */
  fixedAt(number: number): ProgramPort | string | undefined {
    const target = this.fixed.find(({ port }) => port === number);
    return target && this.#unlessTaken(target);
  }

  /** Waits briefly for the fixed ports, and describes the closed ones. Gitea, for example, opens one only after its setup. */
  async mistakes(): Promise<string[]> {
    const find = (): string[] => this.fixed.flatMap((port) => port.mistake() ?? []);
    return await holdsWithin(LISTEN_MS_MAX, () => find().length === 0, { intervalMs: LISTEN_POLL_MS }) ? [] : find();
  }

  #unlessTaken(target: ProgramPort): ProgramPort | string {
    return this.#takenPorts().includes(target) ? takenText(target) : target;
  }

  #takenPorts(): ProgramPort[] {
    const nowMs = performance.now();
    if (nowMs - this.#taken.atMs >= OWNER_KEPT_MS) {
      this.#taken = { ports: this.fixed.filter((port) => port.isTaken()), atMs: nowMs };
    }
    return this.#taken.ports;
  }
}

/** Returns why this process cannot bring visitors to its program, with the remedy; undefined if it can. */
function visitorProblem(): string | undefined {
  if (hasVisitorAddress()) return undefined;
  const need = `[cell.ports] needs the address ${VISITOR_ADDRESS}, so that no visitor passes as a local client`;
  if (ownNetwork() !== "all") {
    return `${need}, and [cell.capsid] network = "${ownNetwork()}" has only loopback. Write "all", or use an image`;
  }
  if (process.platform !== "linux") {
    return `${need}. Add it after each boot: sudo ifconfig lo0 alias ${VISITOR_ADDRESS}`;
  }
  return `${need}. Run \`cell setup\` for this node, or add the address after each boot: sudo ${VISITOR_ROUTE_COMMAND}`;
}

function takenText({ port }: ProgramPort): string {
  return `[cell.ports] leads to port ${port}, which is in use by another process of this machine`;
}
