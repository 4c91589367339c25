import { rmSync } from "node:fs";
import {
  ANYONE,
  CellError,
  formatAddress,
  Notifier,
  orElse,
  SECOND,
  toCellError,
  withoutRepeats,
} from "../../base/mod.ts";
import {
  markDescendants,
  NETWORK_DEFAULTS,
  nodeFile,
  openPortFile,
  readNodeFile,
  serviceOfProcess,
  writeJson,
} from "../../host/home/mod.ts";
import { DhtAnnouncements, ownAuthor, registrySettings } from "../../registry/mod.ts";
import { guestsKeyOf, type PortStatus, readPortStatus, relaysKeyOf } from "../../service/open_port/mod.ts";
import type { Relaying } from "../relay/mod.ts";
import { HostAnnouncer } from "./host_announcer.ts";
import { hostKey } from "./host_key.ts";
import { HostPort, type TypedOffer } from "./host_port.ts";
import { type HostPlan, isEmptyPlan, type PackagedOffer } from "./host_process.ts";
import { HostReach } from "./host_reach.ts";
import { announcedKeyOf, offeredSchema } from "./offer.ts";

/** How often the host looks for a `dht` role that is new, for changed files, and for announcements that are due. */
const POLL_MS = 2 * SECOND;
/** The maximum number of authors for whom a machine relays. Each costs up to two announcements. */
const RELAYED_AUTHORS_MAX = 64;

/**
 * Runs this machine's open port in this process, at the number in `args` if that is free. Each line of standard input is a
 * `HostPlan`, and its end drains the port. Lines for the agent's log go to standard error.
 */
export async function runHost([wanted]: readonly string[]): Promise<void> {
  markDescendants(ANYONE);
  const changed = new Notifier();
  const port = new HostPort(log, () => changed.notify());
  const number = await port.listen(
    hostKey(),
    (readNodeFile(nodeFile())?.network ?? NETWORK_DEFAULTS).host,
    Number(wanted),
  );
  log(`the open network calls this machine at TCP port ${number}`);
  const host = new Host(port, changed);
  for await (const line of console) if (line !== "") await host.follow(JSON.parse(line) as HostPlan);
  await host.close();
}

/** Keeps the port, its announcements and its status in line with a plan. */
class Host {
  #plan: HostPlan = { offers: [], seeded: [], relayed: [] };
  #names: string[] = [];
  #relaying: Relaying | undefined;
  #seeding: { readonly port: number; readonly announcements: DhtAnnouncements } | undefined;
  readonly #announcer: HostAnnouncer;
  readonly #reach: HostReach;
  readonly #ended = new AbortController();
  readonly #loops: Promise<unknown>;

  constructor(private readonly port: HostPort, private readonly changed: Notifier) {
    this.#announcer = new HostAnnouncer(port.local.port, log);
    this.#reach = new HostReach(port, this.#announcer, hostKey(), () => changed.notify());
    // Separate loops, so that a slow DHT keeps no withdrawn release on offer, and many packages delay no host.
    const passes = [() => this.#review(), () => this.#announce(), () => this.#announceSeed()];
    this.#loops = Promise.all(passes.map((pass) => this.#repeat(pass)));
  }

  async follow(plan: HostPlan): Promise<void> {
    const offers = (await Promise.all(plan.offers.map(typed))).flat();
    this.port.offer(offers);
    this.#names = offers.map(({ name }) => name);
    this.#plan = plan;
    this.changed.notify();
  }

  async close(): Promise<void> {
    this.#ended.abort();
    this.#reach.follow([]);
    rmSync(openPortFile(), { force: true });
    const closed = this.port.close();
    // With a plan left, the agent is only restarting, and its next host needs the announcements.
    if (isEmptyPlan(this.#plan)) {
      await this.#loops;
      await Promise.all([this.#announcer.update([]), this.#seeding?.announcements.withdraw()]);
    }
    await Promise.all([closed, this.#announcer.close()]);
  }

  async #repeat(pass: () => unknown): Promise<void> {
    const { signal } = this.#ended;
    const logOnce = withoutRepeats(log);
    while (!signal.aborted) {
      const seen = this.changed.count;
      await Promise.try(pass).catch((error: unknown) => logOnce(`warn: hosting: ${toCellError(error).message}`));
      await this.changed.after(seen, signal, POLL_MS);
    }
  }

  #review(): void {
    const { seed: { catalog }, relay, local } = this.port;
    const hosted = this.#names.map((name) => name.split("/")[0]!);
    catalog.update(this.#plan.seeded);
    this.#relaying = relayingFor([...hosted, ...catalog.authors, ...this.#plan.relayed], catalog.vouchedHosts());
    relay.allow(this.#relaying);
    // Other seeds have all that a mere seed has, but an author's new release is nowhere else.
    const own = catalog.authors.filter((authority) => authority === ownAuthor()?.authority);
    this.#reach.follow([...new Set([...own, ...hosted])]);
    const address = formatAddress(local.host, local.port);
    const status: PortStatus = { address, names: this.#names, guestsOf: relay.guestsOf, reach: this.#reach.byAuthor() };
    const before = readPortStatus();
    if (Bun.deepEquals(before, status)) return;
    writeJson(openPortFile(), status, { isSynced: false });
    for (const [author, { state, text }] of Object.entries(status.reach)) {
      if (text !== before?.reach[author]?.text) log(state === "blocked" ? `warn: ${text}` : text);
    }
  }

  async #announce(): Promise<void> {
    const offered = this.#relaying?.authors.filter((author) => !this.#reach.isGuest(author)) ?? [];
    await this.#announcer.update([
      ...this.#names.map(announcedKeyOf),
      ...this.port.relay.guestsOf.map(guestsKeyOf),
      ...offered.map(relaysKeyOf),
    ]);
  }

  async #announceSeed(): Promise<void> {
    const { catalog } = this.port.seed;
    if (this.#seeding === undefined && catalog.authors.length === 0) return;
    const port = this.#announcer.outsidePort;
    if (this.#seeding?.port !== port) {
      const logOfSeed = (line: string): void => log(line.replace(/^(warn: )?/, "$1seed: "));
      logOfSeed(`serving open releases at TCP port ${port}`);
      this.#seeding = { port, announcements: new DhtAnnouncements(port, logOfSeed) };
    }
    await this.#seeding.announcements.update(() => catalog, this.#ended.signal);
  }
}

function log(line: string): void {
  console.error(line);
}

/** Reads the owner's bounds. A damaged node.toml turns relaying off, and `cell health` reports the damage. */
function relayingFor(authors: readonly string[], vouched: Relaying["vouched"]): Relaying | undefined {
  const { relayHostsMax = 0, relayBytesPerSecond = 0 } = orElse(registrySettings, undefined) ?? {};
  if (relayHostsMax === 0 || relayBytesPerSecond === 0) return undefined;
  const chosen = [...new Set(authors)].slice(0, RELAYED_AUTHORS_MAX);
  return { authors: chosen, vouched, guestsMax: relayHostsMax, bytesPerSecond: relayBytesPerSecond };
}

/** Reads an offer's types. One damaged package must not end the other offers, the seed or the relay. */
async function typed(offer: PackagedOffer): Promise<TypedOffer[]> {
  try {
    if (serviceOfProcess(process.pid) !== ANYONE) {
      throw new CellError("FAILED_PRECONDITION", "this system cannot mark a process as that of strangers");
    }
    return [{ ...offer, schema: await offeredSchema(offer.package) }];
  } catch (error) {
    log(`error: offering ${offer.localService}: ${toCellError(error).message}`);
    return [];
  }
}
