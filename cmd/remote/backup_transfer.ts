/** The client side and the server side of `cell backup --remote`. */
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { storedPublicKey } from "../../lib/backup/cluster/mod.ts";
import { type BackupOptions, receiveBackup, writeBackup, type WrittenBackup } from "../../lib/backup/home/mod.ts";
import { CellError } from "../../lib/base/mod.ts";
import { cacheDirectory } from "../../lib/host/home/mod.ts";
import type { RpcClient } from "../../lib/rpc/mod.ts";
import type { BackupPiece } from "./protocol.ts";

/**
 * Backs up this node, and yields the file in chunks. The file is written in the home, because /tmp may be in memory.
 */
export async function* sendBackup(options: BackupOptions): AsyncGenerator<BackupPiece> {
  const folder = mkdtempSync(join(cacheDirectory(), "backup-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const { file, services, warnings } = await writeBackup(join(folder, "backup"), {
    ...options,
    publicKey: options.publicKey ?? storedPublicKey(),
  });
  for await (const bytes of Bun.file(file).stream()) yield { bytes };
  yield { bytes: new Uint8Array(), summary: { services: [...services], warnings: [...warnings] } };
}

/** Saves a backup of the server's node in a file of this machine. */
export function fetchBackup(session: RpcClient, path: string, options: BackupOptions): Promise<WrittenBackup> {
  const fetch = async (draft: string): Promise<NonNullable<BackupPiece["summary"]>> => {
    const { keys = false, data = true, publicKey } = options;
    const pieces = publicKey === undefined
      ? session.stream("backupWithHoles", [keys, data])
      : session.stream("backupForKey", [keys, data, publicKey]);
    for await (const { bytes, summary } of pieces as AsyncIterable<BackupPiece>) {
      appendFileSync(draft, bytes, { mode: 0o600 });
      if (summary !== undefined) return summary;
    }
    throw new CellError("DATA_LOSS", "the server did not send all of it");
  };
  return receiveBackup(path, fetch);
}
