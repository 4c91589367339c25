import { CellError, MS } from "../../base/mod.ts";
import { type Change, type GitFiles, parseGitAddress, RemoteGitRepository } from "../git/mod.ts";
import { notedServices, notePushedMirror, ownAuthor, storeHistory } from "../authors/mod.ts";
import {
  authorPath,
  chooseHistory,
  type History,
  type PublicKey,
  recordText,
  releasesByService,
  shortKey,
} from "../core/mod.ts";
import { GitMirror, mirrorError, packageRef } from "./git_mirror.ts";
import { findHistoryRef } from "./history_ref.ts";
import { findSnapshots, missingReleases } from "./missing_packages.ts";
import type { PushJournal } from "./push_journal.ts";
import { adoptValidParts, damageOf, validPart } from "./valid_history_prefix.ts";

/**
 * The maximum number of push attempts. Each lost race is another publisher's success, so five concurrent publishers all
 * succeed.
 */
const PUSHES_MAX = 5;
/**
 * The maximum back-off after the first lost race, which grows with each retry. The winner may still hold the server's
 * lock.
 */
const PAUSE_MS_MAX = 100 * MS;
const FORK_ADVICE = "The authority ends a fork by signing keys where the branches part: cell registry key --help";

/** Derives the next history from the best known one. It is called again after a lost race, so it must store nothing. */
export type HistoryChange = (current: History | undefined) => History;

/** A release that is being published. */
export interface NewRelease {
  readonly service: string;
  /** The folder of the author's project. */
  readonly folder: string;
  /**
   * The files of the release's package and source, by git ref. They are pushed before the release's record is signed,
   * since signing may have to wait for other signers.
   */
  readonly snapshots: ReadonlyMap<string, GitFiles>;
}

/** The parameters of a push, shared by all its mirrors. */
export interface Push {
  readonly authority: PublicKey;
  /** All mirrors of the push. Each may have a package that another one lacks. */
  readonly mirrors: readonly string[];
  /** The folder of the author's project. */
  readonly folder: string;
  /** The service being published, which the mirror gets in addition to its recorded services. */
  readonly service: string | undefined;
  /** The files of the new release's package and source, by git ref. */
  readonly snapshots: ReadonlyMap<string, GitFiles>;
  readonly next: HistoryChange;
  readonly journal: PushJournal;
  readonly warnings: string[];
}

/** A mirror during a push. */
interface Target {
  readonly name: string;
  readonly repository: RemoteGitRepository;
  /** The mirror's refs, including those pushed so far. */
  readonly refs: Set<string>;
  /** The services whose missing releases have been pushed to the mirror so far. */
  readonly completed: Set<string>;
}

/** A mirror that has accepted the history. */
export interface UpdatedMirror {
  readonly name: string;
  /** The services whose missing releases were pushed to the mirror. */
  readonly completed: ReadonlySet<string>;
  /** The services for which the mirror lacks a non-withdrawn release, and which this machine does not push to it. */
  readonly lacking: readonly string[];
}

/**
 * Pushes the missing packages of a mirror's services, and then the history. Resolves to the mirror's error, if it fails.
 * Throws the errors of `next`: no other mirror would help.
 */
export async function pushToMirror(name: string, push: Push): Promise<UpdatedMirror | CellError> {
  const { authority, folder, service, snapshots, next, journal, warnings } = push;
  const services = notedServices(ownAuthor()!, name);
  if (service !== undefined) services.add(service);
  let history: History | undefined;
  let target: Target;
  let isOwnFault = false;
  const edit = async (found: Uint8Array | undefined): ReturnType<Change> => {
    isOwnFault = true;
    const response = { source: { name, kind: "mirror" }, answer: found } as const;
    const known = await adoptValidParts(authority, [response]);
    isOwnFault = false;
    const damage = damageOf(authority, response, known);
    isOwnFault = true;
    history = next(known);
    isOwnFault = false;
    const valid = damage === undefined ? response : validPart(authority, response, known);
    const { state, text } = chooseHistory(authority, history, [valid]).reports[0]!;
    if (state === "forked") throw new CellError("DATA_LOSS", `it ${text}. ${FORK_ADVICE}`);
    await pushMissing(target, services, history, push);
    if (damage !== undefined) warnings.push(`mirror ${name} ${damage}; the file is replaced`);
    else if (state === "current") return undefined;
    if (history !== known) journal.begin(name, history);
    return {
      content: history.bytes,
      message: `Sign ${recordText(history.lines.at(-1)!.record)} as ${shortKey(authority)}`,
    };
  };
  try {
    const repository = new RemoteGitRepository(parseGitAddress(name));
    const refs = new Set(await repository.refs());
    const ref = await findHistoryRef(repository, refs, authority, folder);
    target = { name, repository, refs, completed: new Set() };
    await pushSnapshots(target, snapshots);
    await untilNotLost(async () => {
      const outcome = await repository.change(ref, authorPath(authority), (found) => edit(found));
      if (outcome === "lost") journal.end(name);
      return outcome;
    });
  } catch (error) {
    if (isOwnFault) throw error;
    const failure = mirrorError(name, error);
    // Only a denied push has certainly failed, so only then clear the journal. After any other error, the mirror may
    // have accepted the line.
    if (failure.code === "PERMISSION_DENIED" || failure.code === "UNAUTHENTICATED") journal.end(name);
    return failure;
  }
  await storeHistory(history!);
  journal.end();
  await notePushedMirror(name, services.intersection(releasesByService(history!)));
  const incomplete = new Set(missingReleases(history!, target.refs).map((release) => release.service));
  return {
    name,
    completed: target.completed,
    lacking: [...incomplete.difference(services)],
  };
}

/**
 * Pushes the packages that the mirror lacks. An unavailable package only causes a warning, so that it cannot block a
 * revocation or a withdrawal.
 */
async function pushMissing(
  target: Target,
  services: ReadonlySet<string>,
  history: History,
  { mirrors, warnings }: Push,
): Promise<void> {
  // The sources include the target mirror, since another machine may have pushed to it after its refs were listed.
  const sources = mirrors.map((name) => new GitMirror(name));
  for (const release of missingReleases(history, target.refs)) {
    const { service, release: number, package: sha256 } = release;
    if (!services.has(service) || target.refs.has(packageRef("package", sha256))) continue;
    const snapshots = await findSnapshots(release, sources);
    if (snapshots !== undefined) {
      await pushSnapshots(target, new Map([...snapshots].filter(([ref]) => !target.refs.has(ref))));
      if (snapshots.size > 0) target.completed.add(service);
    } else {
      warnings.push(
        `mirror ${target.name} lacks the package of ${service} ${number}, and neither this machine nor another mirror has ` +
          `it. Run cell registry alive on a machine that has it, or withdraw the release`,
      );
    }
  }
}

async function pushSnapshots({ repository, refs }: Target, snapshots: ReadonlyMap<string, GitFiles>): Promise<void> {
  for (const [ref, files] of snapshots) {
    await untilNotLost(() => repository.snapshot(ref, files, ref));
    refs.add(ref);
  }
}

async function untilNotLost(push: () => Promise<string>): Promise<void> {
  for (let pushes = 1; await push() === "lost"; pushes++) {
    if (pushes === PUSHES_MAX) {
      throw new CellError("ABORTED", `other pushes came first ${PUSHES_MAX} times, or its ref is locked. Try again`);
    }
    await Bun.sleep(Math.random() * PAUSE_MS_MAX * pushes);
  }
}
