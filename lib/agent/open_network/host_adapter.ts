import { rmSync } from "node:fs";
import { answerWithin, ANYONE, MINUTE, MS, orElse, SECOND, toCellError } from "../../base/mod.ts";
import { hostedAuthorFile, openPortFile, servedNames } from "../../host/home/mod.ts";
import type { HostProcess, OwnOffers, Seeding } from "../../open/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import type { PublicKey } from "../../registry/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { OpenCallApi } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { localAgent } from "../../service/network/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import type { StoredRelease, StoredService } from "../../state/mod.ts";
import { isStopped } from "../supervisor/mod.ts";
import { whyNotFederated } from "./why_not_federated.ts";

/** How often a machine with an open service looks for vouches that have begun or ended, and for a crashed port. */
const REVIEW_MS = 2 * SECOND;
/** How long an invitation lasts. A lending that has begun by then keeps the relay open. */
const INVITED_MS = 2 * MINUTE;
/** How long a health check, and a deploy, wait for the DHT. */
const HEALTH_MS_MAX = 750 * MS;
const DHT_MS_MAX = 4 * SECOND;

/** The dependencies of a `HostAdapter`. */
export interface HostAdapterOptions {
  readonly deployed: DeployedServices;
  /** Runs `runHost`. Without it, this machine offers nothing. */
  readonly command: readonly string[] | undefined;
  log(line: string): void;
}

/** Keeps the open port in line with the offers and the seeder. It loads `lib/open` only when either needs the port. */
export class HostAdapter implements Pick<OpenCallApi, "offerNews"> {
  #loaded: { readonly own: OwnOffers; readonly process: HostProcess } | undefined;
  /** The deployed services that allow "*@*", with the release that gives their types. */
  readonly #open = new Map<string, StoredRelease>();
  #seeding: Seeding = { seeded: [], isHost: false };
  #relayed: readonly string[] = [];
  /** When the invitation of each author ends. */
  readonly #invited = new Map<string, number>();
  #isOn = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #reviewing: Promise<void> = Promise.resolve();
  #lastError = "";

  constructor(private readonly options: HostAdapterOptions) {}

  begin(): void {
    this.#isOn = true;
    // The last port may have ended with the machine.
    rmSync(openPortFile(), { force: true });
    for (const { name } of this.options.deployed.all()) this.onChanged(name);
  }

  /** Closes the port, and resolves when its calls have finished. */
  async end(): Promise<void> {
    this.#isOn = false;
    clearTimeout(this.#timer);
    await this.#reviewing;
    await this.#loaded?.process.end();
  }

  /** Call it when a deployed service has changed or is gone. */
  onChanged(service: string): void {
    if (!this.#isOn) return;
    const stored = this.options.deployed.get(service);
    // The next service of this name may be another author's.
    if (stored === undefined) rmSync(hostedAuthorFile(service), { force: true });
    const release = openRelease(stored);
    const wasOpen = this.#open.delete(service);
    if (release !== undefined) this.#open.set(service, release);
    if (wasOpen || release !== undefined) this.#reviewIn(0);
  }

  /** Call it every few seconds. `relayed` are the authors for whom the port relays even without their releases. */
  onSeeding(seeding: Seeding, relayed: readonly string[]): void {
    this.#seeding = seeding;
    this.#relayed = relayed;
    this.#reviewIn(0);
  }

  /** Relays for a while for an author to whom the owner wants to lend. */
  invite(authority: string): void {
    this.#invited.set(authority, performance.now() + INVITED_MS);
    this.#reviewIn(0);
  }

  /** Says what keeps strangers from this machine's port, or that none has come yet. */
  async reachFindings(): Promise<KnownFinding[]> {
    if (this.#loaded === undefined) return [];
    const { readPortStatus } = await import("../../service/open_port/mod.ts");
    const byText = new Map(Object.values(readPortStatus()?.reach ?? {}).map(({ state, text }) => [text, state]));
    return [...byText].filter(([, state]) => state === "blocked" || state === "untested").map(([text, state]) => ({
      code: state === "blocked" ? "open-unreachable" : "open-reach-untested",
      text: `open network: ${text}`,
    }));
  }

  /** The services that are meant for strangers or other clusters, and are offered to none. */
  async offerFindings(): Promise<KnownFinding[]> {
    const findings = await Promise.all(
      this.options.deployed.all().map(async (stored): Promise<KnownFinding[]> => {
        const { name: service } = stored;
        const text = isPublic(stored)
          ? await answerWithin(whyNotFederated(), HEALTH_MS_MAX)
          : await this.#offerOf(service).then((offer) => offer?.advice, (error) => toCellError(error).message);
        return text === undefined ? [] : [{ code: "open-not-offered", service, text }];
      }),
    );
    return findings.flat();
  }

  async offerNews(service: string): Promise<string | null> {
    const stored = this.options.deployed.get(service);
    // The deploy's own answer has warned of a network that is off.
    const isFederated = stored !== undefined && isPublic(stored) && localAgent().state() !== "offline";
    const { authority, advice } = await this.#offerOf(service) ?? {};
    if (authority === undefined && !isFederated) return advice ?? null;
    const { whyDhtIsAlone } = await import("../../registry/mod.ts");
    const hasDht = this.options.deployed.get("dht") !== undefined || servedNames().includes("dht");
    if (authority !== undefined && !hasDht) {
      return "no dht runs on this machine, so nobody finds it. Run: cell deploy dht --lan";
    }
    const unfederated = isFederated ? await whyNotFederated() : undefined;
    if (unfederated !== undefined) return unfederated;
    const alone = await answerWithin(
      whyDhtIsAlone("auto"),
      DHT_MS_MAX,
      () => "no other node of the DHT has answered yet. See: cell health",
    );
    if (alone !== undefined) return `nobody finds it yet: ${alone}`;
    const { readPortStatus } = await import("../../service/open_port/mod.ts");
    const reach = authority === undefined ? undefined : readPortStatus()?.reach[authority];
    return reach?.state === "blocked" ? reach.text : advice ?? null;
  }

  /** The author under whom a service is offered, or else how it gets one. Undefined unless it is meant for strangers. */
  async #offerOf(service: string): Promise<{ authority?: PublicKey; advice?: string } | undefined> {
    const release = openRelease(this.options.deployed.get(service));
    if (release === undefined || release.marks.origin !== undefined) return undefined;
    const { OwnOffers, unofferedAdvice } = await import("../../open/mod.ts");
    const own = this.#loaded?.own ?? new OwnOffers(this.options.log);
    const offer = own.of(new Map([...this.#ownPackages(), [service, release.package]])).find((one) =>
      one.service === service
    );
    return offer ?? { advice: unofferedAdvice(service) };
  }

  /** The packages of the open services that are neither installed nor lent. */
  #ownPackages(): Map<string, string> {
    const own = [...this.#open].filter(([, { marks }]) => marks.origin === undefined);
    return new Map(own.map(([name, release]) => [name, release.package]));
  }

  #reviewIn(delayMs: number): void {
    clearTimeout(this.#timer);
    const review = (): void => {
      this.#reviewing = this.#reviewing.then(() => this.#review()).catch((error: unknown) => {
        const { message } = toCellError(error);
        if (message !== this.#lastError) this.options.log(`error: hosting: ${message}`);
        this.#lastError = message;
      });
    };
    this.#timer = outsideCalls(() => setTimeout(review, delayMs).unref());
  }

  async #review(): Promise<void> {
    const { command, log } = this.options;
    if (!this.#isOn || command === undefined) return;
    for (const [author, untilMs] of this.#invited) if (untilMs < performance.now()) this.#invited.delete(author);
    if (this.#open.size > 0 || this.#invited.size > 0) this.#reviewIn(REVIEW_MS);
    const { HostProcess, lentOffers, openNameOf, OwnOffers } = await import("../../open/mod.ts");
    const { own, process } = this.#loaded ??= { own: new OwnOffers(log), process: new HostProcess(command, log) };
    const offers = [...own.of(this.#ownPackages()), ...this.#open.size > 0 ? lentOffers() : []];
    const packaged = offers.flatMap((offer) => {
      const release = this.#open.get(offer.localService);
      if (release === undefined) return [];
      const { localService } = offer;
      const isSwapping = this.options.deployed.get(localService)?.releases.some(({ role }) => role === "candidate") ??
        true;
      return { name: openNameOf(offer), localService, package: release.package, isSwapping };
    });
    const { seeded, isHost } = this.#seeding;
    const plan = { offers: packaged, seeded, relayed: [...this.#relayed, ...this.#invited.keys()] };
    await process.follow(plan, isHost || packaged.length > 0 || this.#invited.size > 0);
  }
}

/** Returns the newest release that has passed its trial, or the first one, if it allows "*@*" and may be called. */
function openRelease(service: StoredService | undefined): StoredRelease | undefined {
  if (service === undefined || isStopped(service)) return undefined;
  const release = service.releases.findLast(({ role }) => role === "active") ?? service.releases.at(-1);
  // The supervisor reports a damaged package.
  const allow = release && orElse(() => packageManifest(release.package).allow, undefined);
  return allow?.includes(ANYONE) ? release : undefined;
}

/** Whether a service of this node's owner has `public = true`, and may be called. */
function isPublic(service: StoredService): boolean {
  const release = service.releases.at(-1);
  if (release === undefined || isStopped(service) || release.marks.origin !== undefined) return false;
  return orElse(() => packageManifest(release.package).isPublic === true, false);
}
