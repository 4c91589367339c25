import { version } from "../../../package.json" with { type: "json" };
import { CellError, MIB } from "../../base/mod.ts";
import { GIT_FILES_BYTES_MAX, type GitFiles } from "../git/mod.ts";
import { markOpen, offerPackage, packageSchema, type SourceEntry, storeFiles, storeSource } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { buildIsolated, type IsolatedBuild, sourceBytes, sourceTree, type WorkingSource } from "../build/mod.ts";
import {
  appendVouch,
  type History,
  type Openness,
  type PublicKey,
  type PublishedRelease,
  type ReleaseBody,
  releasesOf,
} from "../core/mod.ts";
import {
  defaultMirrors,
  GitMirror,
  type HistoryChange,
  mirrorText,
  packageRef,
  publicMirrorText,
  pushHistory,
  treeBytes,
  type UpdatedMirror,
} from "../mirror/mod.ts";
import { provideDependencies } from "../install/mod.ts";
import {
  notedServices,
  notePendingMirrors,
  ownAuthor,
  ownSigner,
  requireHistory,
  sealOf,
  signRecord,
} from "../authors/mod.ts";
import { peerHistorySources } from "../peers/mod.ts";
import { withoutProxyMethods } from "../../service/proxy_protocol/mod.ts";
import { assertFitsOpen } from "./assert_fits_open.ts";
import { dueOwnVouch } from "./vouch_for_host.ts";

/**
 * The limits on the description and the method list that a release's registry record carries for searches. The package
 * has both in full.
 */
const DESCRIPTION_LENGTH_MAX = 200;
const METHODS_LISTED_MAX = 100;

/** A service to publish, and where to. */
export interface PublishRequest extends Omit<WorkingSource, "name" | "schemas"> {
  /** The service's entry file, name and configuration, as `sourceEntry` finds them for `path`. */
  readonly entry: SourceEntry;
  /**
   * The mirrors to push to, normalized by `mirrorText`. If undefined, `defaultMirrors` chooses. If empty, nothing is
   * pushed.
   */
  readonly mirrors: readonly string[] | undefined;
  /** Makes the release open, and vouches for `host`, which is this machine. */
  readonly open?: (Openness & { readonly host: PublicKey }) | undefined;
  /** See `buildIsolated`. */
  readonly buildCommand: readonly string[];
  warn(line: string): void;
}

/** The outcome of `publishRelease`. */
export interface Publication {
  readonly release: PublishedRelease;
  readonly history: History;
  /**
   * Whether a new release was signed. False if the last release already has this package, source and openness; it is still
   * pushed.
   */
  readonly isNew: boolean;
  /** Whether this call has made the author's keys. */
  readonly isFirst: boolean;
  readonly pushed: readonly string[];
  /** The mirrors that `defaultMirrors` left out until the author names them. */
  readonly unconfirmed: readonly string[];
  /** The error of each mirror that lacks the release. */
  readonly failures: readonly CellError[];
  /** All mirrors that accepted the history, including those that do not carry the service. */
  readonly updated: readonly UpdatedMirror[];
}

/**
 * Builds a service, signs its next release, pushes it, and offers it to peers. The first call makes the author's keys. Throws like
 * `buildIsolated`, `signRecord` and `pushHistory`.
 */
export async function publishRelease(request: PublishRequest): Promise<Publication> {
  const { entry, mirrors: named, open, buildCommand, warn, ...working } = request;
  if (named?.length === 0) assertUnmirrored(entry.name);
  const schemas = await lockedSchemas(request);
  const build = await buildIsolated({ ...working, name: entry.name, schemas }, buildCommand);
  build.warnings.forEach(warn);
  if (entry.config.env) warn("[cell.env] is not published, neither in the package nor with the source");
  const { sha256 } = build;
  storeFiles(sha256, build.files);
  const source = sourceBytes(build.source);
  const content = {
    ...releaseContent(entry, schemas, sha256, await packageSchema(sha256)),
    source: sealOf(source),
    ...open && { open: { anyHost: open.anyHost } },
  };
  const signer = await ownSigner();
  if (open !== undefined) await assertFitsOpen(signer.authority, entry.name, await packageSchema(sha256), warn);
  const { mirrors, unconfirmed } = named
    ? { mirrors: named, unconfirmed: [] }
    : await defaultMirrors(signer, entry.name, warn);
  await notePendingMirrors(entry.name, mirrors);
  const snapshots = mirrors.length === 0 ? new Map() : snapshotsOf(build, warn);
  const { authority } = signer;
  let isNew = true;
  const change: HistoryChange = (current) => {
    const history = requireHistory(current, signer);
    const releases = releasesOf(history, entry.name);
    isNew = !isSame(releases.at(-1), content);
    const vouch = open && dueOwnVouch(history, entry.name, open.host, Date.now());
    // The vouch stands in the release's own line, so that several signers sign only once.
    if (isNew) return signRecord(history, { ...content, release: releases.length + 1, ...vouch && { vouch } }, signer);
    return vouch ? appendVouch(history, vouch, [signer.releaseKey], Date.now()) : history;
  };
  // Offer the package to peers now, so that they find it as soon as the release is signed. Pin it against pruning only
  // after the push, since pinning cannot be undone.
  offerPackage(sha256);
  if (open !== undefined) markOpen(sha256);
  storeSource(sha256, source);
  // Push the history to the other mirrors too, or a client that has seen the new line would report them as rolled back.
  const others = signer.mirrors.filter((mirror) => !mirrors.includes(mirror));
  const followers = mirrors.length === 0 ? [] : others;
  const sources = [
    // Fetch the author's history even if nothing is pushed. Another of the author's machines may have appended a line,
    // and the new release must follow that line.
    ...mirrors.length === 0 ? others.map((mirror) => new GitMirror(mirror)) : [],
    ...signer.isNew ? [] : await peerHistorySources(authority),
  ];
  const release = { service: entry.name, folder: entry.folder, snapshots };
  const outcome = await pushHistory(authority, mirrors, change, { release, followers, sources });
  outcome.warnings.forEach(warn);
  offerPackage(sha256, { isPinned: snapshots.size < 2 });
  return {
    release: releasesOf(outcome.history, entry.name).findLast((release) => release.package === sha256)!,
    history: outcome.history,
    isNew,
    isFirst: signer.isNew,
    pushed: outcome.pushed,
    unconfirmed,
    failures: outcome.failures,
    updated: outcome.updated,
  };
}

/** Returns the schemas of the releases in cell.lock, after adding any missing dependency to that file. */
async function lockedSchemas({ entry, warn }: PublishRequest): Promise<WorkingSource["schemas"]> {
  const { dependencies } = entry.config;
  if (dependencies === undefined) return {};
  const { schemas } = await provideDependencies({ ...entry, dependencies }, {
    install: "no",
    isPublishing: true,
    warn,
  });
  return Object.fromEntries(schemas);
}

type ReleaseContent = Omit<ReleaseBody, "release">;

function releaseContent(
  entry: SourceEntry,
  schemas: WorkingSource["schemas"],
  sha256: string,
  schema: Schema,
): ReleaseContent {
  const listed = Object.entries(entry.config.dependencies ?? {}).sort(([a], [b]) => a < b ? -1 : 1);
  const description = schema.doc?.split(/\n\s*\n/, 1)[0]?.replace(/\s+/g, " ").slice(0, DESCRIPTION_LENGTH_MAX);
  return {
    kind: "release",
    service: entry.name,
    package: sha256,
    species: schema.species,
    dependencies: listed.map(([name, { service, authority, mirrors }]) => ({
      name,
      service,
      authority,
      ...(Object.hasOwn(schemas, name) && { species: schemas[name]!.species }),
      mirrors: mirrors.map((mirror) => publicMirrorText(mirrorText(mirror, entry.folder))),
    })),
    cell: version,
    ...(description && { description: description.toWellFormed() }),
    methods: Object.keys(withoutProxyMethods(schema).methods).slice(0, METHODS_LISTED_MAX),
  };
}

function isSame(last: PublishedRelease | undefined, content: ReleaseContent): boolean {
  return last?.package === content.package && last.source?.hash === content.source?.hash &&
    last.withdrawal === undefined && last.open?.anyHost === content.open?.anyHost &&
    Bun.deepEquals(last.dependencies, content.dependencies);
}

/**
 * Returns the files of the package and of its source, keyed by the git ref to push each to. A part that is too large
 * for git is omitted with a warning.
 */
function snapshotsOf({ sha256, files, source }: IsolatedBuild, warn: (line: string) => void): Map<string, GitFiles> {
  const snapshots = new Map<string, GitFiles>();
  for (const [part, tree] of [["package", files], ["source", sourceTree(source)]] as const) {
    const bytes = treeBytes(tree);
    if (bytes <= GIT_FILES_BYTES_MAX) snapshots.set(packageRef(part, sha256), tree);
    else {
      warn(
        `the ${part} has ${(bytes / MIB).toFixed(1)} MiB, and git takes ${
          GIT_FILES_BYTES_MAX / MIB
        } MiB: it comes from ` +
          "peers only. Keep this node up, and offer it outside the cluster with cell registry serve",
      );
    }
  }
  return snapshots;
}

/** Refuses a release that is to stay off the mirrors, if the next push would send it to those of its service. */
function assertUnmirrored(service: string): void {
  const author = ownAuthor();
  const mirrors = author?.mirrors.filter((mirror) => notedServices(author, mirror).has(service)) ?? [];
  if (mirrors.length === 0) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `publishing ${service} without a mirror: every release of it goes to ${mirrors.join(", ")}, with its source. ` +
      "Leave out --no-mirror, or keep this one private under another name with --name",
  );
}
