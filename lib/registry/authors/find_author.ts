import { AmbiguousName, CellError, didYouMean, publicKeyIn } from "../../base/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import { type CurrentHistory, currentHistory, type HistorySource } from "./fetch_history.ts";
import { type History, type PublicKey, releasesByService, shortKey } from "../core/mod.ts";
import { ownAuthor } from "./own_signer.ts";
import { storedHistory } from "./stored_histories.ts";
import {
  authorityOf,
  authorNameOf,
  OWN_NAME,
  type TrustedAuthor,
  trustedAuthorNamed,
  trustedAuthors,
} from "./trusted_authors.ts";

/** A service and its author. */
export interface FoundService extends CurrentHistory {
  readonly service: string;
  readonly author: TrustedAuthor;
}

/** The sources to ask for an author: its mirrors, and peers. */
export type SourcesOf = (author: Pick<TrustedAuthor, "authority" | "mirrors">) => Promise<readonly HistorySource[]>;

/**
 * Finds `exchange`, `alice/exchange` or `ed25519:.../exchange` among the trusted authors. `untrustedAuthors` lists
 * other authors with a service of that name, for the error's advice. Throws PERMISSION_DENIED with the `trust` command
 * to run, `AmbiguousName`, NOT_FOUND if the named author has no such service, and the errors of `currentHistory`.
 */
export async function findService(
  text: string,
  sourcesOf: SourcesOf,
  untrustedAuthors: (service: string) => Promise<readonly PublicKey[]> = () => Promise.resolve([]),
): Promise<FoundService> {
  const slash = text.lastIndexOf("/");
  const service = text.slice(slash + 1).trim().toLowerCase();
  assertServiceName(service);
  const authors = slash === -1 ? knownAuthors() : [authorCalled(text.slice(0, slash))];
  const answers = await Promise.all(authors.map((author) => ask(author, sourcesOf)));
  const having = answers.filter(({ services }) => services.includes(service));
  if (having.length > 1) throw ambiguous(service, having.map(({ author }) => author));
  // If no author is known to have the service, report the error of an author whose history cannot be read, because that
  // author may have it.
  const answer = having[0] ?? answers.find(({ current }) => current instanceof CellError);
  if (answer?.current instanceof CellError) throw answer.current;
  if (answer !== undefined) {
    const failures = answers.flatMap(({ current }) => current instanceof CellError ? [current.message] : []);
    return { ...answer.current, warnings: [...answer.current.warnings, ...failures], service, author: answer.author };
  }
  const hint = didYouMean(service, new Set(answers.flatMap(({ services }) => services)));
  if (slash !== -1) throw new CellError("NOT_FOUND", `${authors[0]!.name} has published no service ${service}.${hint}`);
  throw unknownAuthor(`no trusted author has a service ${service}.${hint}`, await untrustedAuthors(service));
}

/** Returns the trusted authors, plus the author for whom this machine signs, who is trusted implicitly. */
export function knownAuthors(): TrustedAuthor[] {
  const authors = trustedAuthors();
  const own = ownAuthor();
  const isListed = own === undefined || authors.some(({ authority }) => authority === own.authority);
  return isListed ? authors : [...authors, { ...own, name: OWN_NAME }];
}

/** The name under which an author is known here, else the short key. */
export function authorTitle(authority: PublicKey): string {
  return knownAuthors().find((author) => author.authority === authority)?.name ?? shortKey(authority);
}

interface Answer {
  readonly author: TrustedAuthor;
  readonly current: CurrentHistory | CellError;
  readonly services: readonly string[];
}

/**
 * Fetches an author's history and service names. On failure it uses the stored names, so that a bad mirror cannot cause
 * another author's service of that name to be installed.
 */
async function ask(author: TrustedAuthor, sourcesOf: SourcesOf): Promise<Answer> {
  const servicesOf = (history: History | undefined): string[] => history ? [...releasesByService(history).keys()] : [];
  try {
    const current = await currentHistory(author.authority, await sourcesOf(author), author.name);
    return { author, current, services: servicesOf(current.history) };
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    return { author, current: error, services: servicesOf(storedHistory(author.authority)) };
  }
}

/** Finds a trusted author by name or key. Throws PERMISSION_DENIED with the command that trusts one. */
export function authorCalled(text: string): TrustedAuthor {
  if (publicKeyIn(text) === undefined) {
    const name = authorNameOf(text);
    return knownAuthors().find((author) => author.name === name) ?? trustedAuthorNamed(name);
  }
  const authority = authorityOf(text);
  const author = knownAuthors().find((one) => one.authority === authority);
  if (author === undefined) throw unknownAuthor(`${authority} is not a trusted author.`, [authority]);
  return author;
}

function unknownAuthor(why: string, authorities: readonly PublicKey[]): CellError {
  const advice = authorities.length === 0
    ? "Get its author's key, and run:\n  cell registry trust NAME KEY --mirror URL"
    : `If this is the key of its author, run:${
      authorities.map((key) => `\n  cell registry trust NAME ${key}`).join("")
    }`;
  return new CellError("PERMISSION_DENIED", `${why} ${advice}`);
}

function ambiguous(service: string, authors: readonly TrustedAuthor[]): AmbiguousName {
  const choices = authors.map(({ name, authority }) => `\n  ${name}/${service}  ${authority}`).join("");
  return new AmbiguousName(`${authors.length} trusted authors have a service ${service}. Name one:${choices}`);
}
