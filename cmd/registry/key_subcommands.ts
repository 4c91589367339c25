import { CellError, UsageError } from "../../lib/base/mod.ts";
import * as registry from "../../lib/registry/mod.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type Column, leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";
import { amend, type AmendOptions } from "./signed_history_update.ts";
import { parsePublicKey } from "./parse_public_key.ts";
import { VOUCH_MS_MAX } from "./vouch.ts";

const LINE_COLUMNS: readonly Column[] = [
  { title: "LINE", align: "right" },
  ...leftColumns(["TIME", "RECORD", "PACKAGE"]),
];

/** The options of the `cell registry key` subcommands that are signed with the author's root (authority) key. */
interface AuthorityOptions extends AmendOptions {
  readonly authority?: string | undefined;
  readonly threshold?: number | undefined;
}

/** `cell registry key show` */
export async function showKeys(json: true | undefined): Promise<void> {
  const signer = await registry.existingSigner("showing the keys");
  const { authority, mirrors } = signer;
  const releaseKey = signer.releaseKey.publicKey;
  const hasAuthorityKey = signer.authorityKey !== undefined;
  const { keys, threshold } = registry.keysInForce(registry.requireHistory(registry.storedHistory(authority), signer));
  if (json) return await printJson({ authority, hasAuthorityKey, releaseKey, keys, threshold, mirrors });
  await printLines([
    `authority    ${authority}  ${hasAuthorityKey ? "on this machine" : "not on this machine"}`,
    ...keys.map((key) => `release key  ${key}${key === releaseKey ? "  this machine's" : ""}`),
    ...keys.includes(releaseKey) ? [] : [`not admitted ${releaseKey}  this machine's`],
    `threshold    ${threshold}`,
    ...mirrors.map((mirror) => `mirror       ${mirror}`),
  ]);
}

/** `cell registry key export` */
export async function exportKey(file: string, isJson: boolean | undefined): Promise<void> {
  if (file === "-") throw new UsageError("name a file: the key is removed here only after it was read back");
  registry.exportAuthority(await registry.existingSigner("exporting the authority's key"), file);
  if (isJson) await printJson({ file });
  say(`the authority's key is in ${file}, and no longer in the home. Earlier backups of the home still have it.`);
}

/** `cell registry key join` */
export async function joinAuthor(text: string, given: readonly string[], isJson: boolean | undefined): Promise<void> {
  const authority = parsePublicKey(text);
  const mirrors = given.map((mirror) => registry.mirrorText(mirror));
  if (mirrors.length === 0) throw new UsageError("name a --mirror: the signers of one author share its history there");
  const { warnings } = await registry.currentHistory(authority, mirrors.map((one) => new registry.GitMirror(one)));
  warn(warnings);
  await registry.noteOwnAuthor({ authority, mirrors });
  const { publicKey } = (await registry.ownSigner()).releaseKey;
  await (isJson ? printJson({ authority, releaseKey: publicKey }) : printLines([publicKey]));
  say(`this is the release key of this machine. The authority admits it: cell registry key add ${publicKey}`);
}

/** `cell registry key add` */
export function admitKey(text: string, options: AuthorityOptions): Promise<void> {
  const key = parsePublicKey(text);
  return changeKeys(
    "adding a key",
    options,
    (change) => registry.addKey(change, key),
    `${registry.shortKey(key)} may sign`,
  );
}

/** `cell registry key remove` */
export function retireKey(text: string, options: AuthorityOptions): Promise<void> {
  const key = parsePublicKey(text);
  const done = `${registry.shortKey(key)} may no longer sign`;
  return changeKeys("removing a key", options, (change) => registry.removeKey(change, key), done);
}

/** `cell registry key revoke` */
export async function endStolenKey(text: string, options: AuthorityOptions & { keep?: number }): Promise<void> {
  const key = parsePublicKey(text);
  const { keep } = options;
  if (keep === undefined) return await listLines(key, options);
  const done = `${registry.shortKey(key)} is revoked, and the lines after ${keep} are struck out`;
  await changeKeys("revoking a key", options, (change) => registry.revokeStolenKey(change, key, keep), done);
}

/** `cell registry key sign` */
export async function signFile(file: string, options: AmendOptions & { yes?: boolean }): Promise<void> {
  const proposal = registry.readProposal(file);
  const { record } = proposal;
  const vouch = record.kind === "release" ? record.vouch : registry.claimedVouchOf(proposal);
  const title = registry.proposalText(proposal) +
    (record.kind === "release" ? `, ${record.open ? "open " : ""}package ${record.package.slice(0, 8)},` : "");
  if (vouch !== undefined && Date.parse(vouch.until) > Date.now() + VOUCH_MS_MAX) {
    throw new CellError("INVALID_ARGUMENT", `signing ${file}: its vouch lasts more than five years`);
  }
  // Comparing the package's hash does not show these two.
  const grants = [
    ...record.kind === "release" && record.open ? [`anyone may have ${record.service} ${record.release}`] : [],
    ...record.kind === "release" && record.open?.anyHost ? ["any host may answer its pure methods"] : [],
    ...vouch ? [registry.vouchText(vouch)] : [],
  ];
  if (grants.length > 0) await confirm(`With your signature, ${grants.join(", and ")}.`, options.yes);
  await amend(
    `signing ${file}`,
    options,
    (amendment) => registry.signProposal(amendment, proposal),
    () => `${title} is signed${vouch ? `: ${registry.vouchText(vouch)}` : ""}`,
  );
}

function changeKeys(
  attempt: string,
  options: AuthorityOptions,
  change: (change: registry.KeyChange) => Promise<registry.PushedHistory>,
  done: string,
): Promise<void> {
  return amend(attempt, options, (amendment) => {
    const authorityKey = registry.authorityKeyOf(amendment.signer, options.authority);
    return change({ ...amendment, authorityKey, threshold: options.threshold });
  }, ({ history }) => {
    const { keys, threshold } = registry.keysInForce(history);
    return `${done}; ${
      keys.length === 0 ? "nobody can publish" : `a release needs ${threshold} of ${keys.length} keys`
    }`;
  });
}

/**
 * Lists the lines of the author's signed history and then fails, for `cell registry key revoke` without `--keep`. Only
 * the author knows which lines the thief of the key has signed.
 */
async function listLines(stolen: registry.PublicKey, { mirror = [] }: AmendOptions): Promise<never> {
  const signer = await registry.existingSigner("revoking a key");
  const mirrors = new Set([...signer.mirrors, ...mirror.map((text) => registry.mirrorText(text))]);
  const judgement = await registry.refreshHistory(
    signer.authority,
    [...mirrors].map((one) => new registry.GitMirror(one)),
  );
  warn(registry.warningsOf(judgement));
  const history = registry.requireHistory(judgement.history, signer);
  if (stolen === signer.authority) {
    throw new CellError(
      "INVALID_ARGUMENT",
      "the authority's key cannot be revoked. Ask your users to trust a new one.",
    );
  }
  const rows = history.lines.slice(registry.admissionOf(history, stolen) - 1).map(({ record }) => [
    String(record.number),
    record.time,
    // A thief may have vouched for a host, so the author has to see these lines for what they are.
    record.kind === "alive" && record.vouch
      ? `vouch ${record.vouch.service} ${registry.shortKey(record.vouch.host)}`
      : registry.recordText(record),
    record.kind === "release" ? record.package.slice(0, 8) : "",
  ]);
  await printLines(titledTable(LINE_COLUMNS, rows, stdoutStyle()));
  throw new UsageError("nothing is revoked yet. Name the last of these lines that is your own: --keep LINE");
}
