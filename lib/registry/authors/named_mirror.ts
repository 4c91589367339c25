/**
 * Decides whether the author named a mirror for a service. Without `--mirror`, Cell 0.2.0 guessed: it sent a new
 * service to all remembered mirrors if they all had the same services. It recorded named and guessed mirrors alike, so
 * a mirror counts as named only where that guess is ruled out.
 */
import { type History, isAfterRevocation, type PublishedRelease, releasesByService } from "../core/mod.ts";
import { isSignedHere, type MirroredService, type OwnAuthor } from "./own_signer.ts";
import { storedHistory } from "./stored_histories.ts";

/** The services that each mirror may have, judging by its refs. A mirror that has not answered is absent. */
export type MirrorContents = ReadonlyMap<string, ReadonlySet<string>>;

/** Whether the author named a mirror that has the service's source, or that this machine has recorded for the service. */
export function isNamedMirror(
  author: OwnAuthor,
  mirror: string,
  service: string,
  contents: MirrorContents = new Map(),
): boolean {
  const record = recordOf(author, mirror, service);
  if (record?.isNamed) return true;
  // Cell 0.2.0 guessed only among the remembered mirrors.
  if (record?.isPending && !author.mirrors.includes(mirror)) return true;
  const history = storedHistory(author.authority);
  const first = history && releasesByService(history).get(service)?.[0];
  if (history === undefined || first === undefined) return false;
  if (first.cell === "0.1.0") return true;
  // A revocation deletes lines, which may include an earlier release that Cell 0.2.0 sent to this mirror.
  if (isAfterRevocation(history, first.number)) return false;
  // Later versions never guess. But Cell 0.2.0 wrote any record without `isNamed`, perhaps in a publish that failed.
  if (first.cell !== "0.2.0") return record === undefined;
  return isGuessRuledOut(author, mirror, first, history, contents);
}

function isGuessRuledOut(
  author: OwnAuthor,
  mirror: string,
  first: PublishedRelease,
  history: History,
  contents: MirrorContents,
): boolean {
  const has = (name: string, { service }: PublishedRelease): boolean =>
    recordOf(author, name, service) !== undefined || contents.get(name)?.has(service) === true;
  // The records describe the first publish only on the machine that ran it. Cell 0.1.0 recorded no services.
  const hasRecords = recordOf(author, mirror, first.service) !== undefined &&
    isSignedHere(history.lines[first.number - 1]!);
  const older = [...releasesByService(history).values()].map((all) => all[0]!).filter((one) =>
    one.number < first.number
  );
  const lacking = older.filter((one) =>
    !has(mirror, one) && (contents.has(mirror) || (hasRecords && one.cell !== "0.1.0"))
  );

  // A mirror without an older service was not remembered yet, unless a command such as `alive --mirror` had added it.
  const hasOnlyReleases = history.lines.slice(1, first.number).every(({ record }) => record.kind === "release");
  if (hasOnlyReleases && lacking.length === older.length) return true;

  // A guess would have included every mirror that was remembered before this one, and required equal services there.
  // Mirrors that share a service may have been equal then, if the push to the other one failed.
  const isSeparate = (other: string): boolean => ![...older, first].some((one) => has(other, one) && has(mirror, one));
  const earlier = author.mirrors.slice(0, author.mirrors.indexOf(mirror));
  return hasRecords && earlier.some((other) => isSeparate(other) && lacking.some((one) => has(other, one)));
}

function recordOf({ services }: OwnAuthor, mirror: string, service: string): MirroredService | undefined {
  return services.find((one) => one.mirror === mirror && one.service === service);
}
