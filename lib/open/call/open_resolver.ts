import { abridged, CellError, MINUTE, SECOND, setBounded } from "../../base/mod.ts";
import { isOpenPackage } from "../../package/mod.ts";
import {
  authorTitle,
  callDht,
  type History,
  inTurns,
  latestVouchesOf,
  openReleasesOf,
  type PublicKey,
  type PublishedRelease,
  registrySettings,
  relayedAddresses,
  stalenessOf,
  whyDhtIsAlone,
} from "../../registry/mod.ts";
import type { OpenService, VouchedHost } from "../../service/agent_api/mod.ts";
import { readPortStatus } from "../../service/open_port/mod.ts";
import { announcedKeyOf, FollowedAuthor, offeredSchema, openNameOf, Refreshed } from "../host/mod.ts";
import { fetchOpenRelease, noteUsed } from "../seed/mod.ts";
import { type Sampler, samplingOf } from "./sampling.ts";

/** The maximum number of authors, and of services, that the agent remembers. */
const REMEMBERED_MAX = 256;
/** The maximum number of addresses that a caller dials, since anyone can announce. */
export const ADDRESSES_MAX = 32;
/** The ages at which a call starts a refresh. */
const HISTORY_MS = 1 * MINUTE;
const ADDRESSES_MS = 5 * SECOND;
/** The minimum interval of fetches for callers that reach no host. Other nodes rate-limit each address. */
const URGENT_MS = 1 * SECOND;
/** Beyond this age, a call waits `OLD_WAIT_MS` for the refresh, since a vouch may have been taken back long ago. */
const OLD_MS = 10 * MINUTE;
const OLD_WAIT_MS = 1 * SECOND;
/** How long a call waits for news if the known facts lead to no host, and if there are none. */
const URGENT_WAIT_MS = 5 * SECOND;
const FIRST_WAIT_MS = 20 * SECOND;

/** The number of silent mirrors and seeds that an error names. */
const NAMED_MAX = 4;

const NO_DHT = "no dht runs on this machine. Run `cell deploy dht --lan`, or with --bootstrap HOST:PORT or --public";

/** The types of one release. */
interface SignedTypes {
  readonly release: number;
  readonly schema: string;
}

/** The parts of an answer that come from other machines. */
interface Followed {
  /** Null if no `dht` runs. */
  readonly addresses: Refreshed<string[] | null>;
  readonly types: Refreshed<SignedTypes>;
  /** Whether the seeder has been told that this machine uses the service. */
  isNoted?: true;
}

/** Answers the agent's `resolveOpen`. */
export class OpenResolver {
  readonly #authors = new Map<PublicKey, FollowedAuthor>();
  readonly #services = new Map<string, Followed>();

  constructor(private readonly log: (line: string) => void) {}

  /** Throws NOT_FOUND without an open release, and UNAVAILABLE if nobody has the history or the package. */
  async resolve(authority: PublicKey, service: string, isUrgent: boolean, sampler?: Sampler): Promise<OpenService> {
    const name = openNameOf({ authority, service });
    const author = this.#authors.get(authority) ?? new FollowedAuthor(authority, this.log);
    setBounded(this.#authors, authority, author, REMEMBERED_MAX);
    const followed = this.#services.get(name) ?? follow(author, service);
    setBounded(this.#services, name, followed, REMEMBERED_MAX);
    const { addresses, types } = followed;

    const stored = author.history();
    const hasRelease = stored !== undefined && openReleasesOf(stored, service).length > 0;
    await Promise.all([
      refresh(author.news, HISTORY_MS, stored === undefined, isUrgent || !hasRelease),
      refresh(addresses, ADDRESSES_MS, !addresses.value, isUrgent),
    ]);
    const history = author.history();
    const title = `${authorTitle(authority)}/${service}`;
    if (history === undefined) throw await noHistory(title, addresses.value === null, author);
    const staleness = stalenessOf(history, { nowMs: Date.now(), maxAgeMs: registrySettings().maxAgeMs });
    if (staleness !== undefined) throw new CellError("NOT_FOUND", `reading the history of ${title}: ${staleness}`);
    const releases = openReleasesOf(history, service);
    if (releases.length === 0) throw noRelease(title, author);

    const isKnown = (): boolean => releases.some(({ release }) => release === types.value?.release);
    // A call does not wait long for a new release's package, since it can go on with the types of the one before.
    if (types.value?.release !== releases.at(-1)!.release) {
      await (isKnown() ? types.refresh(HISTORY_MS, OLD_WAIT_MS) : types.refresh(0, FIRST_WAIT_MS));
    }
    if (!isKnown()) {
      const why = types.error?.message ?? "its package has not arrived yet";
      throw new CellError("UNAVAILABLE", `reading the types of ${title}: ${why}`);
    }
    if (!followed.isNoted) noteUsed(authority, service);
    followed.isNoted = true;
    const vouched = vouchedUntil(history, service, Date.now());
    const problem = problemOf(history, service, vouched.length, addresses);
    const own = readPortStatus();
    const chosen = [...own?.names.includes(name) ? [own.address] : [], ...someOf(addresses.value ?? [])];
    const sampling = sampler && await samplingOf(history, service, sampler, chosen);
    return {
      name,
      ...types.value!,
      vouched,
      addresses: chosen,
      ...problem && { problem },
      ...sampling && { sampling },
    };
  }
}

function follow(author: FollowedAuthor, service: string): Followed {
  const key = announcedKeyOf(openNameOf({ authority: author.authority, service }));
  return {
    addresses: new Refreshed(async () => {
      const [direct, relayed] = await Promise.all([
        callDht("providers", { key }, "auto"),
        relayedAddresses(author.authority),
      ]);
      return direct === undefined ? null : [...direct, ...relayed];
    }),
    types: new Refreshed(() => fetchTypes(author, openReleasesOf(author.history()!, service))),
  };
}

function refresh(value: Refreshed<unknown>, ageMsMax: number, isUnknown: boolean, isUrgent: boolean): Promise<void> {
  if (isUnknown) return value.refresh(0, FIRST_WAIT_MS);
  if (isUrgent) return value.refresh(URGENT_MS, URGENT_WAIT_MS);
  return value.refresh(ageMsMax, value.ageMs > OLD_MS ? OLD_WAIT_MS : 0);
}

/** Returns the types of the newest release. If nobody has its package, an earlier one that is stored here will do. */
async function fetchTypes(author: FollowedAuthor, releases: readonly PublishedRelease[]): Promise<SignedTypes> {
  const typesOf = async ({ release, package: sha256 }: PublishedRelease): Promise<SignedTypes> => ({
    release,
    schema: JSON.stringify(await offeredSchema(sha256)),
  });
  const newest = releases.at(-1)!;
  try {
    await fetchOpenRelease(newest, (line) => author.log(`warn: ${line}`));
    return await typesOf(newest);
  } catch (error) {
    const stored = releases.slice(0, -1).findLast((release) => isOpenPackage(release.package));
    if (stored === undefined) throw error;
    return await typesOf(stored);
  }
}

/** Chooses the addresses that a caller dials. */
export function someOf(addresses: readonly string[]): string[] {
  return inTurns(addresses).slice(0, ADDRESSES_MAX);
}

function problemOf(
  history: History,
  service: string,
  vouchedCount: number,
  { value, error }: Followed["addresses"],
): string | undefined {
  if (value === null) return NO_DHT;
  if (vouchedCount === 0) return unvouchedProblem(history, service);
  if (value !== undefined && value.length > 0) return undefined;
  if (error !== undefined) return `looking for its hosts: ${error.message}`;
  return "no host has announced it. After a restart of a host, seed or relay, try again in a minute. Otherwise it needs " +
    'allow = ["*@*"], and a host with a dht in the same network. See: cell dht stats';
}

/** Doubts the key only if everybody who could know it has answered. */
async function noHistory(title: string, lacksDht: boolean, author: FollowedAuthor): Promise<CellError> {
  if (lacksDht) return new CellError("FAILED_PRECONDITION", `looking for ${title}: ${NO_DHT}`);
  const obstacle = silenceOf(author) ?? author.news.error?.message ?? await whyDhtIsAlone("auto");
  const why = obstacle === undefined
    ? "no mirror and no seed has its author's history. Check the key, and: cell dht stats"
    : `its author's history has not arrived: ${obstacle}`;
  return new CellError("NOT_FOUND", `looking for ${title}: ${why}`);
}

function noRelease(title: string, author: FollowedAuthor): CellError {
  const advice = "Check the name, or ask its author to run: cell registry publish --open";
  const silence = silenceOf(author);
  const doubt = silence === undefined ? "" : `\nThe history on this machine may be old: ${silence}`;
  return new CellError("NOT_FOUND", `looking for ${title}: it has no open release. ${advice}${doubt}`);
}

function silenceOf({ silent }: FollowedAuthor): string | undefined {
  return silent.size === 0 ? undefined : abridged([...silent.values()], NAMED_MAX).join("; ");
}

/** The hosts for which the author vouches now, with the ends of their vouches. */
function vouchedUntil(history: History, service: string, nowMs: number): VouchedHost[] {
  return [...latestVouchesOf(history, service).values()]
    .map(({ host, until }) => ({ key: host, until: new Date(until) }))
    .filter(({ until }) => until.getTime() > nowMs);
}

/** Says why the author vouches for no host, and what to do. */
function unvouchedProblem(history: History, service: string): string {
  const today = new Date().toISOString().slice(0, 10);
  const why = latestVouchesOf(history, service).size === 0
    ? "its author vouches for no host"
    : `every vouch for a host has expired or was taken back, by this machine's date ${today}`;
  return `${why}. The author runs: cell registry vouch ${service} HOST-KEY --for 1y`;
}
