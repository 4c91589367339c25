/** Plays the agents of an owner and of its follower, without a network and a store. `Copier` starts and kills it. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { KeyedMutex } from "../../../lib/base/mod.ts";
import { buildIn } from "../../../lib/data/capture/testing/mistakes.ts";
import { encodeChanges } from "../../../lib/data/changes/mod.ts";
import { FolderCopy } from "../../../lib/data/copy/mod.ts";
import type { CopierJob, CopierRequest } from "./copier.ts";

const { owner, follower, epoch, mistake } = JSON.parse(process.argv[2]!) as CopierJob;
const STATE = { id: "intact", dataId: "data", history: 1, epoch, fence: epoch, isForced: false } as const;
const mutex = new KeyedMutex();
let counter = 0;
let sendBatch: (() => Promise<void>) | undefined;

function copyIn(home: string): FolderCopy {
  const folder = join(home, "data");
  return new FolderCopy({
    folder,
    metaFolder: join(home, "meta"),
    prepareFolder: () => void mkdirSync(folder, { recursive: true }),
    exclude: () => [],
    pids: () => [],
    takeovers: () => Promise.resolve([]),
    log() {},
  });
}

function sync(): Promise<void> {
  return mutex.run("", async () => await sendBatch?.());
}

/** Lets a copy catch up while the batches of the present follower go on, and then takes it as the follower. */
async function follow(home: string): Promise<void> {
  const copy = copyIn(home);
  const reader = capture.reader(await copy.follow({ ...STATE, role: "follower" }, undefined));
  if (copy.state!.id !== STATE.id) throw new Error(`the copy in ${home} is damaged`);
  const send = async (): Promise<void> => {
    for await (const changes of reader.read()) await copy.receive(encodeChanges(changes), undefined);
    if (reader.lacking.length > 0) throw new Error(`unprotected: ${JSON.stringify(reader.lacking)}`);
    await copy.receive(new Uint8Array(), { epoch, counter: ++counter, checksum: reader.table.checksum });
  };
  await send();
  await mutex.run("", () => (sendBatch = send)());
}

const disk = copyIn(owner);
if (disk.state === undefined) await disk.save({ ...STATE, role: "owner" });
const { capture } = await disk.own({ ...STATE, role: "owner" }, () => void sync());
await follow(follower);
if (mistake !== undefined) buildIn(mistake);
process.on("disconnect", () => process.exit());
process.on("message", async ({ number, joining }: CopierRequest) => {
  await (joining === undefined ? sync() : follow(joining));
  if (capture.missedFiles.length > 0) throw new Error(`the background check has found ${capture.missedFiles}`);
  process.send!(number);
});
process.send!(0);
