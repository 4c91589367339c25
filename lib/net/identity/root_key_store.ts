import { rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, logFailure } from "../../base/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { Authority } from "./authority.ts";
import type { StoredIdentity } from "./identity_file.ts";
import { createKeyPair, type KeyPair, privateKeyPem, readPrivateKey } from "./key_pair.ts";
import { nodeIdOf } from "./node_id.ts";
import type { NodeIdentity } from "./node_identity.ts";
import { readKeyFile } from "./read_key_file.ts";
import { issuerOf, ROOTS_BYTES_MAX, SignedRootList } from "./signed_root_list.ts";

const KEY_FILE = "holder.pem";
const KEY_BYTES_MAX = 4096;
/** The header of the file with the list of roots. */
const HEAD = Buffer.from("cell roots 1\n");

/**
 * This node's list of roots and its own authority key, on the disk: `keys/roots-CLUSTER.bin` and `keys/holder.pem`. Neither
 * exists in a cluster in which nobody was promoted.
 */
export class RootStore {
  readonly signedRoots: SignedRootList;
  /** Called after the list has changed, whether or not it could be stored. */
  onChange: () => void = () => {};
  #key: KeyPair | undefined;
  #promoted: Authority | undefined;
  #isStored = true;

  /** Throws FAILED_PRECONDITION, naming the file and what to do, when one cannot be used. */
  constructor(
    private readonly keys: string,
    private readonly node: NodeIdentity,
    private readonly log: (line: string) => void,
  ) {
    this.signedRoots = new SignedRootList(node.trust.caCertificate);
    readFile(
      listFile(keys, node.clusterId),
      HEAD.length + ROOTS_BYTES_MAX,
      "the other nodes send it again",
      (bytes) => {
        if (!HEAD.equals(bytes.subarray(0, HEAD.length))) throw new Error("it is no list of roots of format 1");
        this.signedRoots.replace(bytes.subarray(HEAD.length));
      },
    );
    readFile(
      join(keys, KEY_FILE),
      KEY_BYTES_MAX,
      "another authority can demote this node and promote it anew",
      (bytes) => {
        this.#key = readPrivateKey(Buffer.from(bytes).toString("latin1"));
      },
    );
    this.signedRoots.learn(node.lineage);
    this.signedRoots.onChange = () => this.#onListChange();
  }

  /**
   * Removes a joining node's stored list of roots if it is damaged, or if it shows the admitting authority as demoted.
   * By using that authority's token, the operator has chosen to trust it.
   */
  static forgetIfContrary(keys: string, node: NodeIdentity): void {
    try {
      if (new RootStore(keys, node, () => {}).signedRoots.list.isAuthority(issuerOf(node.certificate))) return;
    } catch {
      // Remove a damaged list too. The other nodes will send it again.
    }
    rmSync(listFile(keys, node.clusterId), { force: true });
  }

  /**
   * Returns the key with which this node currently admits other nodes to the cluster; undefined if this node is not an
   * authority.
   */
  authorityOf({ node, authority }: StoredIdentity): Authority | undefined {
    const { list } = this.signedRoots;
    if (list.isEmpty) return authority;
    const roots = list.authoritiesAt(node.nodeId);
    if (authority !== undefined && roots.includes(authority.id)) return authority;
    const key = this.#key;
    if (key === undefined || !roots.includes(nodeIdOf(key.publicKey))) return undefined;
    return this.#promoted ??= this.signerOf(key);
  }

  /** Returns an `Authority` for a key that is in the list of roots. */
  signerOf(key: KeyPair): Authority {
    const lineage = this.signedRoots.list.lineage(nodeIdOf(key.publicKey)).map(({ bytes }) => bytes);
    return new Authority(key, this.node.authorityPem, lineage);
  }

  /**
   * Generates and stores this node's future authority key, and returns the public key. Each call makes a new key,
   * because a key can have only one grant. Throws FAILED_PRECONDITION if the current key is already an authority.
   */
  makeKey(): Uint8Array {
    if (this.#key !== undefined && this.signedRoots.list.isAuthority(nodeIdOf(this.#key.publicKey))) {
      throw new CellError("FAILED_PRECONDITION", "it is an authority already");
    }
    const key = createKeyPair();
    const about =
      "This node's key as an authority. It admits and removes nodes until cell members demote takes it back.\n";
    replaceFile(join(this.keys, KEY_FILE), about + privateKeyPem(key));
    this.#key = key;
    this.#promoted = undefined;
    return key.publicKey;
  }

  /** Writes the list unless it is on the disk. Throws FAILED_PRECONDITION, RESOURCE_EXHAUSTED. */
  flush(): void {
    if (this.#isStored) return;
    replaceFile(listFile(this.keys, this.node.clusterId), Buffer.concat([HEAD, this.signedRoots.encode()]));
    this.#isStored = true;
  }

  #onListChange(): void {
    this.#isStored = false;
    // A demotion must take effect even if the disk is full.
    logFailure(this.log, "error: storing the list of roots", () => {
      this.flush();
      this.#dropDemotedKey();
    });
    this.onChange();
  }

  #dropDemotedKey(): void {
    const root = this.#key && nodeIdOf(this.#key.publicKey);
    if (root === undefined || !this.signedRoots.list.isRoot(root) || this.signedRoots.list.isAuthority(root)) return;
    this.#key = this.#promoted = undefined;
    rmSync(join(this.keys, KEY_FILE), { force: true });
  }
}

function listFile(keys: string, cluster: string): string {
  return join(keys, `roots-${cluster}.bin`);
}

/**
 * Passes a file's contents to `use`, if the file exists. `ifRemoved` tells the user the consequence of removing a
 * damaged file.
 */
function readFile(path: string, bytesMax: number, ifRemoved: string, use: (bytes: Uint8Array) => void): void {
  const bytes = readKeyFile(path, bytesMax);
  try {
    if (bytes !== undefined) use(bytes);
  } catch (error) {
    const advice = `Restore it from a copy, or remove it: ${ifRemoved}.`;
    throw new CellError("FAILED_PRECONDITION", `reading ${path}: ${(error as Error).message}. ${advice}`, {
      cause: error,
    });
  }
}
