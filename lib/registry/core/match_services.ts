import type { History } from "./author_history.ts";
import { type PublishedRelease, releasesByService } from "./author_releases.ts";

/** A service that a search has found. */
export interface ServiceMatch {
  /** Its newest release that is not withdrawn. */
  readonly release: PublishedRelease;
  /** Lower is better. Each word adds 0 for the name itself, 1 for a part of it, 2 for a method, 3 for the rest. */
  readonly rank: number;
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
    const rank = words.reduce((sum, word) => sum + rankOf(release, author, word), 0);
    return rank === Infinity ? [] : [{ release, rank }];
  });
}

/** False only if an author's file cannot match. It looks at the bytes, which is ten times faster than reading the records. */
export function mayMatch(bytes: Uint8Array, author: string, words: readonly string[]): boolean {
  const text = folded(new TextDecoder().decode(bytes));
  // JSON may spell any character as an escape.
  return text.includes("\\") || words.every((word) => text.includes(word) || author.includes(word));
}

function rankOf({ service, methods = [], description = "" }: PublishedRelease, author: string, word: string): number {
  if (service.includes(word)) return service === word ? 0 : 1;
  if (methods.some((method) => folded(method).includes(word))) return 2;
  return folded(description).includes(word) || author.includes(word) ? 3 : Infinity;
}

function folded(text: string): string {
  return text.normalize("NFC").toLowerCase();
}
