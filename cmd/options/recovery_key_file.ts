import { resolve } from "node:path";
import { CellError, decodeText, errorCode, KIB } from "../../lib/base/mod.ts";
import {
  formatRecoveryKey,
  keyPairOfSeed,
  nodeIdOf,
  parseRecoveryKey,
  RECOVERY_SEED_BYTES,
  shortId,
} from "../../lib/net/identity/mod.ts";
import { collectBytes, createFile } from "../../lib/host/sys/mod.ts";

/** The maximum size of a recovery key file, far larger than a key with its comments. */
const FILE_BYTES_MAX = 16 * KIB;

/** Generates a recovery key. Returns the text of its file, and the public key. */
export function newRecoveryKey(cluster: string): { readonly text: string; readonly publicKey: Uint8Array } {
  const seed = crypto.getRandomValues(new Uint8Array(RECOVERY_SEED_BYTES));
  const { publicKey } = keyPairOfSeed(seed);
  const lines = [
    `# recovery-${shortId(nodeIdOf(publicKey))}: a recovery key of the Cell cluster ${shortId(cluster)}.`,
    "# It admits and removes nodes. Keep it as you would keep a root password.",
    "# All authorities are gone: cell members promote NODE --recovery FILE",
    "# An authority was stolen:  cell members remove NODE --recovery FILE",
    formatRecoveryKey(seed),
  ];
  return { text: `${lines.join("\n")}\n`, publicKey };
}

/**
 * Creates a key file that only this user may read. Throws ALREADY_EXISTS rather than overwrite what may be another key.
 */
export function createRecoveryFile(file: string, text: string): void {
  if (createFile(resolve(file), text)) return;
  throw new CellError("ALREADY_EXISTS", `writing the recovery key: ${file} exists. Name a new file.`);
}

/**
 * Reads a recovery key's seed from a file, or from stdin for "-". Returns undefined if `file` is undefined. Throws
 * INVALID_ARGUMENT.
 */
export async function readRecoveryFile(file: string | undefined): Promise<Uint8Array | undefined> {
  if (file === undefined) return undefined;
  // If the user passed the key instead of its file name, the error must not repeat it, since errors may be logged.
  if (/^cell-recovery(?:-\w{4}){10}/i.test(file)) {
    throw new CellError("INVALID_ARGUMENT", "--recovery takes a file, not the key itself; - reads the key from stdin");
  }
  const what = file === "-" ? "stdin" : file;
  const unreadable = (why: string) => new CellError("INVALID_ARGUMENT", `reading the recovery key in ${what}: ${why}`);
  const tooLong = () => new Error(`expected at most ${FILE_BYTES_MAX} bytes`);
  const source = file === "-" ? Bun.stdin : Bun.file(file);
  const bytes = await Promise.try(() => collectBytes(source.stream(), FILE_BYTES_MAX, tooLong)).catch(
    (error: Error) => {
      throw unreadable(errorCode(error) === "ENOENT" ? "there is no such file" : error.message);
    },
  );
  return parseRecoveryKey(decodeText(bytes, what), what);
}
