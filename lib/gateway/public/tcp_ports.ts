import { errorCode, LineQuota, logFailure, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { NODE_PORT } from "../../host/home/mod.ts";
import type { PortRoute, TcpPortState } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { openService } from "../../service/mod.ts";
import { type BusyClient, type Gateway, type ListenerGroup, lowPortProblem } from "../context/mod.ts";
import { forgetOwner, isOthersPort, recordOwner, TcpPort } from "../port/mod.ts";
import { wantedListeners } from "../settings/mod.ts";
import { ClientRates } from "./client_rates.ts";

/** A port that could not be opened is tried again this often. */
const RETRY_MS = 2 * SECOND;
/** The maximum number of log lines a minute about the connections of one port. */
const LOG_LINES_MAX = 10;
const OTHERS_PORT =
  "it is in use by another program, or was. Choose another one in [cell.ports], or free it and deploy again";

/** Keeps the ports of `[cell.ports]` open, as the agent lists them. While no agent answers, the last list stays. */
export class TcpPorts implements ListenerGroup {
  /** The result of the last attempt to open each port; undefined until an agent has listed the ports. */
  states: TcpPortState[] | undefined;
  readonly #open = new Map<number, { service: string; listener: TcpPort }>();
  readonly #rates: ClientRates;
  readonly #stopping = new AbortController();
  #following: Promise<void> | undefined;

  constructor(private readonly gateway: Pick<Gateway, "name" | "view" | "settings" | "listeners" | "log">) {
    this.#rates = new ClientRates(gateway.settings.publicRate);
  }

  get ports(): number[] {
    return [...this.#open.keys()];
  }

  get findings(): KnownFinding[] {
    return (this.states ?? []).filter(({ problem }) => problem !== null)
      .map((state) => ({ code: "public-port-closed", subject: String(state.port), text: stateText(state) }));
  }

  /** Opens the listed ports, or takes them from the gateway that this one replaces. Then follows the list. */
  async start(): Promise<void> {
    await this.#review();
    this.#following = this.#follow();
  }

  busyClients(): BusyClient[] {
    return [...this.#open.values()].flatMap(({ listener }) => listener.busyClients());
  }

  async stopAccepting(): Promise<void> {
    this.#stopping.abort();
    await this.#following;
    for (const { listener } of this.#open.values()) listener.stopAccepting();
  }

  async close(timeUp: Promise<void>): Promise<void> {
    await Promise.all([...this.#open.values()].map(({ listener }) => listener.close(timeUp)));
  }

  async #follow(): Promise<void> {
    const { changed } = this.gateway.view.feed;
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const seen = changed.count;
      await this.#review();
      await changed.after(seen, signal, this.findings.length > 0 ? RETRY_MS : undefined);
    }
  }

  async #review(): Promise<void> {
    const { view, listeners, log } = this.gateway;
    const routes = view.feed.state.ports;
    if (routes === undefined) return;
    for (const [port, { service, listener }] of this.#open) {
      if (routes.some((route) => route.port === port && route.service === service)) continue;
      this.#open.delete(port);
      await listener.close(Promise.resolve());
      this.#tryToWrite(() => forgetOwner(port));
      log(`TCP port ${port} no longer leads to ${service}`);
    }
    const states: TcpPortState[] = [];
    for (const route of routes) states.push({ ...route, problem: await this.#ensureOpen(route) });
    if (Bun.deepEquals(states, this.states)) return;
    for (const state of states.filter((one) => !this.states?.some((before) => Bun.deepEquals(before, one)))) {
      log(`${state.problem === null ? "" : "warn: "}${stateText(state)}`);
    }
    this.states = states;
    listeners.opened.notify();
  }

  /** Resolves to the reason why the port stays closed, or to null. */
  async #ensureOpen({ port, service }: PortRoute): Promise<string | null> {
    if (this.#open.has(port)) return null;
    const { name, settings, view, log } = this.gateway;
    // Cell's own ports are free for a moment in each restart, and must not be taken then.
    if (
      port === (view.node.network.port ?? NODE_PORT) ||
      wantedListeners(settings).values().some((own) => own.port === port)
    ) {
      return "it is in use by Cell itself. Choose another one in [cell.ports]";
    }
    if (isOthersPort(port)) return OTHERS_PORT;
    const quota = new LineQuota(LOG_LINES_MAX, MINUTE);
    try {
      const listener = await TcpPort.open({ host: settings.publicHttps.host, port }, {
        open: () => openService(service, { callerService: name }),
        isWithinRate: (address) => this.#rates.admits(address, performance.now()),
        warn(message) {
          if (quota.take(performance.now()) !== undefined) log(`warn: TCP port ${port} of ${service}: ${message}`);
        },
      });
      this.#open.set(port, { service, listener });
      this.#tryToWrite(() => recordOwner(port, true));
      return null;
    } catch (error) {
      this.#tryToWrite(() => recordOwner(port, false));
      if (isOthersPort(port)) return OTHERS_PORT;
      if (errorCode(error) !== "EADDRINUSE") return lowPortProblem(port, error) ?? toCellError(error).message;
      return "it is in use by another process. The gateway keeps trying";
    }
  }

  /** Logs a failure of `write`, because a full disk must not close the ports. */
  #tryToWrite(write: () => void): void {
    logFailure(this.gateway.log, "warn: recording the holder of a TCP port", write);
  }
}

function stateText({ port, service, problem }: TcpPortState): string {
  return problem === null
    ? `TCP port ${port} leads to ${service}`
    : `TCP port ${port} of ${service} is closed: ${problem}`;
}
