import { open, rename, rm } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { CellError, errorCode } from "../../base/mod.ts";
import type { Consistency } from "../role_api.ts";
import { flushDriveCache, syncPath } from "../../host/sys/mod.ts";
import type { StoreClient } from "./store_client.ts";

const OWNER_READS_AND_WRITES = 0o600;

/**
 * Saves the whole store in a file that only its owner may read, and gives its size in bytes. An older file of this name is
 * replaced when the new one is complete and synced.
 */
export async function saveSnapshot(client: StoreClient, path: string, consistency?: Consistency): Promise<number> {
  const file = resolve(path);
  const temporary = `${file}.${crypto.randomUUID()}`;
  try {
    const handle = await open(temporary, "wx", OWNER_READS_AND_WRITES);
    let bytes = 0;
    try {
      for await (const piece of client.service.stream("snapshot", [consistency === undefined ? {} : { consistency }])) {
        await handle.writeFile(piece as Uint8Array);
        bytes += (piece as Uint8Array).length;
      }
      await handle.sync();
      flushDriveCache(handle.fd);
    } finally {
      await handle.close();
    }
    await rename(temporary, file);
    syncPath(dirname(file));
    return bytes;
  } catch (error) {
    await rm(temporary, { force: true });
    throw failedFile("saving the store in", file, error);
  }
}

/** Streams a file written by `saveSnapshot` to the function `restore`, and returns its result. */
export async function restoreSnapshot<T>(
  path: string,
  restore: (snapshot: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<T> {
  const file = resolve(path);
  try {
    await using handle = await open(file);
    return await restore(handle.createReadStream());
  } catch (error) {
    throw failedFile("restoring the store from", file, error);
  }
}

function failedFile(attempt: string, file: string, error: unknown): unknown {
  if (error instanceof CellError || errorCode(error) === undefined) return error;
  // Cut the path off the system's message, since it may be a temporary file's.
  const [why] = (error as Error).message.split(", ");
  return new CellError("FAILED_PRECONDITION", `${attempt} ${file}: ${why}`, { cause: error });
}
