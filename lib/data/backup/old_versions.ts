import { S3Storage } from "./s3_storage.ts";
import type { Storage } from "./storage.ts";

/** Warns of a bucket in which pruning frees nothing, in a phrase that follows "the backup". Call it after a probe. */
export async function oldVersionsWarning(storage: Storage): Promise<string | null> {
  if (!(storage instanceof S3Storage && await storage.keepsOldVersions())) return null;
  return "will only grow: the bucket keeps old versions, so pruning frees nothing. " +
    "Give the bucket a lifecycle rule that expires noncurrent versions";
}
