/** The records of the user's answers about the things that the backup has only on request, such as a NAS. */
import { stat } from "node:fs/promises";
import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import type { ExtensionType, Fleet } from "../../fleet/mod.ts";
import { singleFileAdvice } from "../../package/mod.ts";

const BACKUP_CHOICE: ExtensionType = { name: "backup-choice", since: "0.5.0", version: 1, signers: "managers" };
const INCLUDED = 1;
const EXCLUDED = 2;

/** Whether the user has included a host folder. False if it, or a service, is excluded; undefined without an answer. */
export function choiceOf(fleet: Fleet, pathOrService: string): boolean | undefined {
  const key = keyOf(pathOrService);
  const record = fleet.view?.extensions.read(BACKUP_CHOICE).findLast(({ body }) => body.key === key);
  return record && record.body.payload[0] === INCLUDED;
}

/** Whether a path that a service may write is no folder on this machine. False if its disk does not tell soon. */
export async function isSingleFile(path: string): Promise<boolean> {
  return await answerWithin(stat(path).then((found) => !found.isDirectory(), () => false), SECOND) === true;
}

/** Records an answer for all nodes. Resolves when it is on disk. Throws INVALID_ARGUMENT if it includes a single file. */
export async function choose(fleet: Fleet, pathOrService: string, isIncluded: boolean): Promise<void> {
  if (isIncluded && await isSingleFile(pathOrService)) {
    throw new CellError("INVALID_ARGUMENT", singleFileAdvice(pathOrService));
  }
  const { view } = await fleet.opened("choosing what the backup has");
  // An unchanged payload would keep its time, and so lose against another node's answer in between.
  const payload = Uint8Array.of(isIncluded ? INCLUDED : EXCLUDED, ...Buffer.from(String(Date.now())));
  view.extensions.write(BACKUP_CHOICE, keyOf(pathOrService), payload);
  await fleet.flushed();
}

/** A path may be too long for a record. */
function keyOf(pathOrService: string): string {
  return Bun.SHA256.hash(pathOrService.replace(/(?<=.)\/+$/, ""), "hex");
}
