import { createHmac, randomBytes } from "node:crypto";
import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { CellError } from "../../../base/mod.ts";
import { BackupKey, KEY_LENGTH_MIN } from "../../../data/backup/mod.ts";
import { decrypt, encrypt, SealKey, WRAPPED_BYTES } from "../../../fleet/artifacts/mod.ts";
import { BACKUP_KEY_SECRET } from "../../../package/mod.ts";
import type { WriterKeys } from "../../../service/agent_api/mod.ts";

const KEY_BYTES = 32;

/** The user's key of a cluster's backup. Only commands have it. */
export class ClusterKey {
  private constructor(readonly sealKey: SealKey, readonly writerKeys: WriterKeys) {}

  /** Throws INVALID_ARGUMENT for a text that is too short. */
  static async derive(text: string): Promise<ClusterKey> {
    if (text.trim().length < KEY_LENGTH_MIN) {
      const message = `the key is too short: ${BACKUP_KEY_SECRET} needs at least ${KEY_LENGTH_MIN} characters`;
      throw new CellError("INVALID_ARGUMENT", message);
    }
    const master = await BackupKey.derive(canonical(text));
    const sealKey = new SealKey(master.secretFor("cluster seal key"));
    const secret = master.secretFor("cluster writer").toHex();
    return new ClusterKey(sealKey, { publicKey: sealKey.publicKey.toHex(), secret });
  }

  /** Decrypts the result of `sealPiece`. Throws DATA_LOSS. */
  openPiece(name: string, sealed: Uint8Array): Uint8Array {
    const key = this.sealKey.unwrap(sealed.subarray(0, WRAPPED_BYTES));
    const compressed = key && decrypt(key, sealed.subarray(WRAPPED_BYTES));
    if (compressed === undefined) throw new CellError("DATA_LOSS", `the backup's object ${name} is damaged`);
    return zstdDecompressSync(compressed);
  }
}

/** A generated key may be typed in capitals, and with other gaps. */
function canonical(text: string): string {
  const digits = text.replace(/[\s-]/g, "").toLowerCase();
  return /^[0-9a-f]{40}$/.test(digits) ? digits : text;
}

/** Compresses and encrypts bytes, so that only the user's key opens them. */
export function sealPiece({ publicKey }: WriterKeys, bytes: Uint8Array): Uint8Array {
  const key = randomBytes(KEY_BYTES);
  const wrapped = SealKey.wrap(key, Uint8Array.fromHex(publicKey));
  if (wrapped === undefined) throw new CellError("INVALID_ARGUMENT", "the backup's public key is unusable");
  return Buffer.concat([wrapped, encrypt(key, zstdCompressSync(bytes))]);
}

/** The secret of the objects below one folder of the place. It reveals nothing about the other folders' secrets. */
export function secretOfFolder({ secret }: Pick<WriterKeys, "secret">, folder: string): string {
  return createHmac("sha256", secret).update(folder).digest("hex");
}
