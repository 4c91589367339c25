import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { answerWithin, MINUTE, SECOND } from "../../base/mod.ts";
import { parseHostPort } from "../../host/home/mod.ts";
import { type Address, packAddress } from "../core/mod.ts";
import type { MultihomedDht } from "./multihomed_dht.ts";

/** The first retry delay while the node knows no other node. It doubles with each attempt. */
const FIRST_RETRY_MS = 1 * SECOND;
const RETRY_MS_MAX = 1 * MINUTE;
/**
 * The interval at which the bootstrap sources are queried again, to follow moved nodes and to merge separate networks.
 */
const REFRESH_MS = 15 * MINUTE;
/** The timeout for one source, so that a hanging resolver or instance does not delay the other bootstrap nodes. */
const SOURCE_MS_MAX = 3 * SECOND;

/** Returns the HOST:PORT addresses of bootstrap nodes. */
export type BootstrapSource = () => Promise<readonly string[]>;

/** Joins this machine to the DHT through its bootstrap nodes, and rejoins if it loses contact. */
export class Bootstrapper {
  #entering: Promise<unknown> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #retryMs = FIRST_RETRY_MS;
  #isClosed = false;

  constructor(private readonly network: MultihomedDht, private readonly sources: readonly BootstrapSource[]) {}

  /** Resolves when any running bootstrap has finished. If the node knows no other node, starts a bootstrap first. */
  async ready(): Promise<void> {
    await (this.network.nodes === 0 ? this.enter() : this.#entering);
  }

  /** Collects bootstrap addresses from all sources and joins the DHT through them. Never throws. */
  enter(): Promise<unknown> {
    return this.#entering ??= this.#enter().catch(() => {}).finally(() => {
      this.#entering = undefined;
      this.#plan();
    });
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  async #enter(): Promise<void> {
    const found = await Promise.all(
      this.sources.map((source) => answerWithin(source().catch(() => []), SOURCE_MS_MAX)),
    );
    const bootstrapNodes = found.flatMap((some) => some ?? []);
    this.network.hasBootstrapNodes ||= bootstrapNodes.length > 0;
    await this.network.join(await resolveAll(bootstrapNodes));
  }

  #plan(): void {
    clearTimeout(this.#timer);
    if (this.#isClosed) return;
    const isAlone = this.network.nodes === 0;
    this.#timer = setTimeout(() => void this.enter(), isAlone ? this.#retryMs : REFRESH_MS).unref();
    this.#retryMs = isAlone ? Math.min(2 * this.#retryMs, RETRY_MS_MAX) : FIRST_RETRY_MS;
  }
}

/** Resolves each HOST:PORT to its addresses, skipping names that do not resolve. */
export async function resolveAll(bootstrapNodes: readonly string[]): Promise<Address[]> {
  const resolved = await Promise.all(
    bootstrapNodes.flatMap((text) => parseHostPort(text) ?? []).map(async ({ host, port }) => {
      const found = isIP(host) !== 0
        ? [{ address: host }]
        : await answerWithin(lookup(host, { all: true }).catch(() => []), SOURCE_MS_MAX);
      return (found ?? []).map(({ address }) => packAddress(address, port));
    }),
  );
  return [...new Set(resolved.flat())];
}
