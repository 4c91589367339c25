import { closeSync, fsyncSync, openSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { CellError, decodeText, errorCode, toCellError } from "../../base/mod.ts";
import { home, keysDirectory } from "../../host/home/mod.ts";
import { readBoundedFile, syncPath } from "../../host/sys/mod.ts";
import { LINE_BYTES_MAX, shortKey, type SigningKey } from "../core/mod.ts";
import { AUTHORITY_FILE, type OwnSigner, signingKeyIn, signingKeyPem } from "./own_signer.ts";

/** The maximum size of a file with a key or one line of a history, even in UTF-16. */
const FILE_BYTES_MAX = 4 * LINE_BYTES_MAX;

/**
 * Moves the author's root (authority) private key out of the home into a new file. The key is deleted from the home
 * only after the file was synced and read back. Throws ALREADY_EXISTS or FAILED_PRECONDITION.
 */
export function exportAuthority({ authorityKey }: OwnSigner, file: string): void {
  const attempt = `exporting the authority's key to ${file}`;
  if (authorityKey === undefined) {
    throw new CellError("FAILED_PRECONDITION", `${attempt}: it is not on this machine. Copy the file that has it.`);
  }
  try {
    const folder = realpathSync(dirname(resolve(file)));
    if ((folder + sep).startsWith(realpathSync(home()) + sep)) throw new Error("that is inside the home");
    // Avoid `createFile`, which needs hard links. The file system of a USB stick may lack them.
    const fd = openSync(file, "wx", 0o600);
    try {
      writeFileSync(fd, signingKeyPem(authorityKey));
      fsyncSync(fd);
    } catch (error) {
      rmSync(file);
      throw error;
    } finally {
      closeSync(fd);
    }
    syncPath(folder);
    if (signingKeyIn(readCarriedFile(file)).publicKey !== authorityKey.publicKey) {
      throw new Error("it reads differently");
    }
  } catch (error) {
    const isTaken = errorCode(error) === "EEXIST";
    const why = isTaken ? "the file exists, and is not replaced" : toCellError(error).message;
    const code = isTaken ? "ALREADY_EXISTS" : "FAILED_PRECONDITION";
    throw new CellError(code, `${attempt}: ${why}. The key stays on this machine.`, { cause: error });
  }
  rmSync(join(keysDirectory(), AUTHORITY_FILE));
  syncPath(keysDirectory());
}

/**
 * Loads the authority's key from `file`, or else from the home. Throws PERMISSION_DENIED if it is missing or is not
 * this author's key.
 */
export function authorityKeyOf(signer: OwnSigner, file: string | undefined): SigningKey {
  const key = file === undefined ? signer.authorityKey : signingKeyIn(readCarriedFile(file));
  if (key?.publicKey === signer.authority) return key;
  const why = key === undefined
    ? "it is not on this machine. Name its file with --authority FILE."
    : `${file ?? AUTHORITY_FILE} has another key, ${shortKey(key.publicKey)}`;
  throw new CellError("PERMISSION_DENIED", `using the key of the authority ${shortKey(signer.authority)}: ${why}`);
}

/**
 * Reads a small text file that users pass between machines, such as a key or a partly signed record. It may be in UTF-8
 * or UTF-16, and may be a pipe. Throws INVALID_ARGUMENT.
 */
export function readCarriedFile(file: string): string {
  let bytes: Uint8Array;
  try {
    bytes = readBoundedFile(file, FILE_BYTES_MAX, `it has more than ${FILE_BYTES_MAX} bytes`);
  } catch (error) {
    const why = errorCode(error) === "ENOENT" ? "there is no such file" : toCellError(error).message;
    throw new CellError("INVALID_ARGUMENT", `reading ${file}: ${why}`, { cause: error });
  }
  return decodeText(bytes, `reading ${file}`);
}
