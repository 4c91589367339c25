import { backoffMs, MIB, MINUTE, SECOND, toCellError } from "../../../base/mod.ts";
import type { Link } from "../../../net/mod.ts";
import { createClient } from "../../../rpc/mod.ts";
import { PEER_SCHEMA, peerClient } from "../../peer_api/mod.ts";
import { Tunnel } from "./tunnel.ts";

/** A tunnel is busy when it carries this many bytes within `BUSY_MS`. For fewer, a handshake costs more than it saves. */
export const BUSY_BYTES: number = 1 * MIB;
const BUSY_MS = 2 * SECOND;
/** A bypass is closed when its tunnel has not been busy for this long, so it adds no traffic at rest. */
const IDLE_MS = 15 * SECOND;
/** The bounds of the pause after a bypass. It grows with each one that did not last for `IDLE_MS`. */
const PAUSE_MS_MIN = 2 * SECOND;
const PAUSE_MS_MAX = 10 * MINUTE;

/** Connects to the relay's agent over TLS. Returns undefined if QUIC is the better transport to it. */
export type DialBypass = () => Promise<Link> | undefined;

/** Gives the tunnel of a node behind a router a bypass while it is busy. */
export class BypassOpener {
  readonly tunnel: Tunnel = new Tunnel((bytes) => this.#count(bytes));
  #period = { startMs: -Infinity, bytes: 0 };
  #opensFromMs = 0;
  #failures = 0;
  #idleTimer: Timer | undefined;

  constructor(private readonly dial: DialBypass, private readonly log: (line: string) => void) {}

  #count(bytes: number): void {
    const nowMs = performance.now();
    if (nowMs - this.#period.startMs > BUSY_MS) this.#period = { startMs: nowMs, bytes: 0 };
    if ((this.#period.bytes += bytes) < BUSY_BYTES) return;
    this.#period = { startMs: nowMs, bytes: 0 };
    this.#idleTimer?.refresh();
    const dialing = nowMs >= this.#opensFromMs ? this.dial() : undefined;
    if (dialing !== undefined) void this.#open(dialing);
  }

  async #open(dialing: Promise<Link>): Promise<void> {
    this.#opensFromMs = Infinity;
    const error = await dialing.then((link) => this.#bypassOver(link), toCellError);
    this.#opensFromMs = performance.now() + backoffMs(++this.#failures, PAUSE_MS_MIN, PAUSE_MS_MAX);
    if (error === undefined) return;
    this.log(`a large transfer continues without its own connection to the relay: ${toCellError(error).message}`);
  }

  async #bypassOver(link: Link): Promise<unknown> {
    const startMs = performance.now();
    const client = createClient(link, { schema: PEER_SCHEMA, service: "the relay's agent" });
    this.#idleTimer = setTimeout(() => this.tunnel.endBypass(), IDLE_MS).unref();
    const error = await this.tunnel.bypass(peerClient("the relay", () => Promise.resolve(client)).bypass);
    clearTimeout(this.#idleTimer);
    this.#idleTimer = undefined;
    link.destroy();
    if (performance.now() - startMs >= IDLE_MS) this.#failures = 0;
    return error;
  }
}
