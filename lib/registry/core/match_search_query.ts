import type { History } from "./author_history.ts";
import { type PublishedRelease, releasesByService } from "./author_releases.ts";
import { orElse } from "../../base/mod.ts";

/** How well a service matches a search query. */
export interface Claim {
  readonly service: string;
  /**
   * The match's rank; lower is better. Each query word adds 0 if it equals the name, 1 for a part of the name, 2 for a
   * method, and otherwise 3.
   */
  readonly rank: number;
}

/** A service that a search has found. */
export interface ServiceMatch extends Claim {
  /** The service's newest release that is not withdrawn. */
  readonly release: PublishedRelease;
}

/** The words of a query, as `matchServices` takes them. */
export function queryWords(query: string): string[] {
  return folded(query).split(/\s+/).filter((word) => word !== "");
}

/** The services that have every word in their name, a method, their description or their author's name. */
export function matchServices(history: History, author: string, words: readonly string[]): ServiceMatch[] {
  return [...releasesByService(history).values()].flatMap((releases) => {
    const release = releases.findLast(({ withdrawal }) => withdrawal === undefined);
    if (release === undefined) return [];
    const rank = rankOf(release, author, words);
    return rank === Infinity ? [] : [{ service: release.service, release, rank }];
  });
}

/**
 * Returns the best match for a search in an author's history file, without verifying the file. `matchServices` can find
 * no better match, and costs five times as much. Earlier and withdrawn releases count too.
 */
export function bestClaim(bytes: Uint8Array, author: string, words: readonly string[]): Claim | undefined {
  const text = new TextDecoder().decode(bytes);
  const lower = folded(text);
  // Skip a file that lacks a query word, unless it has a backslash: JSON may spell any character as an escape.
  if (!lower.includes("\\") && words.some((word) => !lower.includes(word) && !author.includes(word))) return undefined;
  let best = { service: "", rank: Infinity };
  for (const line of text.split("\n")) {
    const release = claimedRelease(line);
    const rank = release === undefined ? Infinity : rankOf(release, author, words);
    if (release !== undefined && (rank < best.rank || (rank === best.rank && release.service < best.service))) {
      best = { service: release.service, rank };
    }
  }
  return best.rank === Infinity ? undefined : best;
}

type Searched = Pick<PublishedRelease, "service" | "methods" | "description">;

function claimedRelease(line: string): Searched | undefined {
  if (line === "") return undefined;
  // Skip a damaged line. Verifying the file reports the damage.
  return orElse(() => {
    const { service, methods = [], description = "" } = JSON.parse(line.slice(0, line.indexOf("\t")));
    return [service, description, ...methods].every((text) => typeof text === "string")
      ? { service, methods, description }
      : undefined;
  }, undefined);
}

function rankOf(
  { service, methods = [], description = "" }: Searched,
  author: string,
  words: readonly string[],
): number {
  return words.reduce((sum, word) => {
    if (service.includes(word)) return sum + (service === word ? 0 : 1);
    if (methods.some((method) => folded(method).includes(word))) return sum + 2;
    return folded(description).includes(word) || author.includes(word) ? sum + 3 : Infinity;
  }, 0);
}

function folded(text: string): string {
  return text.normalize("NFC").toLowerCase();
}
