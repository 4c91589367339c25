import { linkSync } from "node:fs";
import { join } from "node:path";
import { CellError, errorCode } from "../../base/mod.ts";
import { createFile, replaceFile } from "../../host/sys/mod.ts";
import { Authority, createAuthority } from "./authority.ts";
import { createKeyPair, type KeyPair, privateKeyPem, readPrivateKey } from "./key_pair.ts";
import { NodeIdentity } from "./node_identity.ts";
import { createNodeRequest } from "./node_signing_request.ts";
import { formatPem, PEM_BYTES_MAX, type PemBlock, readPemBlocks } from "./pem.ts";
import { readKeyFile } from "./read_key_file.ts";

const FILE_NAME = "identity.pem";
const PRIVATE_KEY = "PRIVATE KEY";
const CERTIFICATE = "CERTIFICATE";
/** The node's key and certificate, its lineage, the founder's certificate, and the founder's key where this node has it. */
const LAYOUT = /^PRIVATE KEY(?:, CERTIFICATE){2,}(?:, PRIVATE KEY)?$/;

/** This machine in its cluster, as its file says. */
export interface StoredIdentity {
  readonly node: NodeIdentity;
  /** Only where this node has the founder's key. The list of roots says whether that still counts. */
  readonly authority: Authority | undefined;
}

/** A machine's key and certificates after it was admitted, or its certificate renewed. */
export interface AdoptedIdentity {
  readonly key: KeyPair;
  readonly certificatePem: string;
  readonly authorityPem: string;
}

/**
 * Reads who this machine is from `identity.pem` in the folder of keys; undefined where it is nobody yet. An expired
 * certificate is no error. Throws PERMISSION_DENIED when others can read the file, FAILED_PRECONDITION when it is damaged.
 */
export function loadIdentity(folder: string): StoredIdentity | undefined {
  const path = join(folder, FILE_NAME);
  const bytes = readKeyFile(path, PEM_BYTES_MAX);
  if (bytes === undefined) return undefined;
  try {
    return parse(readPemBlocks(Buffer.from(bytes).toString("latin1")));
  } catch (error) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `reading ${path}: ${(error as Error).message}. Restore it from a copy; or move it away and join again.`,
      { cause: error },
    );
  }
}

/**
 * Makes this machine the first of a new cluster, unless it is of one already: its key, the authority, and the node's
 * certificate. Of two processes that do so at once, both get what one of them has written. Throws as `loadIdentity` and
 * when it cannot write, INVALID_ARGUMENT for a name that no node may have.
 */
export async function initIdentity(folder: string, name: string, nowMs: number): Promise<StoredIdentity> {
  const found = loadIdentity(folder);
  if (found !== undefined) return found;
  const made = await createFounder(name, nowMs);
  const path = join(folder, FILE_NAME);
  if (createFile(path, format(made))) return made;
  const winner = loadIdentity(folder);
  if (winner !== undefined) return winner;
  throw new CellError("ABORTED", `making ${path}: somebody made it and removed it again. Try again.`);
}

/**
 * Makes this machine a member of the cluster that admitted it, or renews its certificate: all at once, or nothing if it is
 * interrupted. The key of the cluster's own authority stays, if it is here; that of another cluster's is kept in a file
 * `identity-CLUSTER.pem`, for nobody else may have it. Throws INVALID_ARGUMENT when key and certificates do not fit each
 * other, and as `loadIdentity`.
 */
export function adoptIdentity(folder: string, adopted: AdoptedIdentity): StoredIdentity {
  const path = join(folder, FILE_NAME);
  const node = new NodeIdentity(adopted.key, adopted.certificatePem, adopted.authorityPem);
  const before = loadIdentity(folder)?.authority;
  // Its certificate may be a later one.
  const authority = before?.clusterId === node.clusterId ? new Authority(before.key, node.authorityPem) : undefined;
  if (before !== undefined && authority === undefined) keep(path, join(folder, `identity-${before.clusterId}.pem`));
  const stored = { node, authority };
  replaceFile(path, format(stored));
  return stored;
}

/**
 * Makes this machine the first of a new cluster, as a new node. The file that it had stays as `identity-CLUSTER.pem`. Throws as
 * `initIdentity`; then it is who it was.
 */
export async function refoundIdentity(folder: string, name: string, nowMs: number): Promise<StoredIdentity> {
  const path = join(folder, FILE_NAME);
  const made = await createFounder(name, nowMs);
  const before = loadIdentity(folder);
  if (before !== undefined) keep(path, join(folder, `identity-${before.node.clusterId}.pem`));
  replaceFile(path, format(made));
  return made;
}

async function createFounder(name: string, nowMs: number): Promise<StoredIdentity> {
  const key = createKeyPair();
  const request = createNodeRequest(key, name);
  const authority = await createAuthority(nowMs);
  const { certificatePem } = await authority.issueNode(request, nowMs);
  return { node: new NodeIdentity(key, certificatePem, authority.certificatePem), authority };
}

/** Gives a file a second name, which keeps its content when the first is replaced. A taken second name stays as it is. */
function keep(path: string, secondPath: string): void {
  try {
    linkSync(path, secondPath);
  } catch (error) {
    if (errorCode(error) === "EEXIST") return;
    throw new CellError("FAILED_PRECONDITION", `writing ${secondPath}: ${String(error)}. Nothing was changed.`, {
      cause: error,
    });
  }
}

function format({ node, authority }: StoredIdentity): string {
  const parts = [
    `The key of node ${node.nodeId} (${node.name}). Whoever has it is this node.\n`,
    privateKeyPem(node.key),
    "Its certificate, and that of the cluster's authority:\n",
    node.certificatePem,
    node.authorityPem,
  ];
  if (authority !== undefined) {
    parts.push("The key of the cluster's authority. Whoever has it admits nodes. Keep a copy in a safe.\n");
    parts.push(privateKeyPem(authority.key));
  }
  return parts.join("");
}

/** Throws INVALID_ARGUMENT unless the pieces are what `format` writes, and belong together. */
function parse(blocks: PemBlock[]): StoredIdentity {
  const labels = blocks.map(({ label }) => label).join(", ");
  const [key, authorityKey] = blocks.filter(({ label }) => label === PRIVATE_KEY);
  if (!LAYOUT.test(labels) || key === undefined) {
    const expected = [PRIVATE_KEY, CERTIFICATE, CERTIFICATE, PRIVATE_KEY].join(", ");
    throw new CellError(
      "INVALID_ARGUMENT",
      `expected ${expected} (the last if it has it), found ${labels || "nothing"}`,
    );
  }
  const certificates = blocks.filter(({ label }) => label === CERTIFICATE).map(pemOf);
  const node = new NodeIdentity(readPrivateKey(pemOf(key)), certificates.slice(0, -1).join(""), certificates.at(-1)!);
  if (authorityKey === undefined) return { node, authority: undefined };
  return { node, authority: new Authority(readPrivateKey(pemOf(authorityKey)), node.authorityPem) };
}

function pemOf({ label, bytes }: PemBlock): string {
  return formatPem(label, bytes);
}
