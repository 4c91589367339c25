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
/**
 * The expected order of PEM blocks in `identity.pem`: the node's key and certificate, any intermediate certificates,
 * the founder's certificate, and the founder's key if this node has it.
 */
const LAYOUT = /^PRIVATE KEY(?:, CERTIFICATE){2,}(?:, PRIVATE KEY)?$/;

/** This machine's cluster identity, as stored in `identity.pem`. */
export interface StoredIdentity {
  readonly node: NodeIdentity;
  /** The founder's authority, if this node has its key. The list of roots determines whether the key is still valid. */
  readonly authority: Authority | undefined;
}

/** A machine's key and certificates after it was admitted, or its certificate renewed. */
export interface AdoptedIdentity {
  readonly key: KeyPair;
  readonly certificatePem: string;
  readonly authorityPem: string;
}

/**
 * Loads this machine's identity from `identity.pem` in the keys folder; undefined if there is none yet. An expired
 * certificate is not an error. Throws PERMISSION_DENIED if others can read the file, and FAILED_PRECONDITION if it is
 * damaged.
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
 * Returns this machine's identity. If it has none, founds a new cluster with a node key, an authority and a node
 * certificate. Racing processes get the same identity. Throws like `loadIdentity`, on write errors, and
 * INVALID_ARGUMENT for an invalid node name.
 */
export async function initIdentity(folder: string, name: string, nowMs: number): Promise<StoredIdentity> {
  const found = loadIdentity(folder);
  if (found !== undefined) return found;
  const made = await createFounder(name, nowMs);
  const path = join(folder, FILE_NAME);
  if (createFile(path, format(made))) return made;
  const winner = loadIdentity(folder);
  if (winner !== undefined) return winner;
  throw new CellError("ABORTED", `making ${path}: another process created and removed it. Try again.`);
}

/**
 * Atomically stores this machine's identity after a join or a renewal. An authority key of the same cluster is
 * preserved. An authority key of another cluster is saved in `identity-CLUSTER.pem`, because it may be the only copy.
 * Throws INVALID_ARGUMENT if the key and the certificates do not match, and like `loadIdentity`.
 */
export function adoptIdentity(folder: string, adopted: AdoptedIdentity): StoredIdentity {
  const path = join(folder, FILE_NAME);
  const node = new NodeIdentity(adopted.key, adopted.certificatePem, adopted.authorityPem);
  const before = loadIdentity(folder)?.authority;
  // Pair the stored authority key with the authority's certificate that was just received, because that certificate may
  // have been renewed.
  const authority = before?.clusterId === node.clusterId ? new Authority(before.key, node.authorityPem) : undefined;
  if (before !== undefined && authority === undefined) keep(path, join(folder, `identity-${before.clusterId}.pem`));
  const stored = { node, authority };
  replaceFile(path, format(stored));
  return stored;
}

/**
 * Founds a new cluster with this machine as a new node. The old identity is kept as `identity-CLUSTER.pem`. Throws like
 * `initIdentity`, and then leaves the identity unchanged.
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

/**
 * Hard-links a file to `secondPath`, so that its contents survive a replacement. Does nothing if `secondPath` exists.
 */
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
