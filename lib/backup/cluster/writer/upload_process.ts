/** Both sides of `cell __backup`, the child that makes one upload. The order and the answer are lines of JSON. */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "../../../host/home/mod.ts";
import { Place } from "../place/mod.ts";
import type { WriterSettings } from "../settings_file.ts";
import { type Uploaded, type UploadOrder, uploadState } from "./upload_state.ts";
import { printAnswer, resultIn } from "../child_answer.ts";

interface Request {
  readonly settings: WriterSettings;
  readonly order: UploadOrder;
}

/** Runs `uploadState` in a child, and throws its error. `signal` ends the child. */
export async function uploadInChild(
  command: readonly string[],
  request: Request,
  signal: AbortSignal,
): Promise<Uploaded> {
  const child = Bun.spawn([...command], { stdio: ["pipe", "pipe", "ignore"], signal });
  child.stdin.write(`${JSON.stringify(request)}\n`);
  await child.stdin.flush();
  const text = await child.stdout.text();
  await child.exited;
  return resultIn(text, `its upload (${child.signalCode ?? `exit code ${child.exitCode}`})`);
}

/** The child's side. It exits when its stdin closes, so that it never uploads beside the next agent's child. */
export async function serveUpload(): Promise<void> {
  const lines = console[Symbol.asyncIterator]();
  const { settings, order }: Request = JSON.parse((await lines.next()).value);
  void Array.fromAsync(lines).then(() => process.exit(1));
  const scratch = join(cacheDirectory(), "cluster-backup");
  await printAnswer(async () => {
    rmSync(scratch, { recursive: true, force: true });
    mkdirSync(scratch, 0o700);
    return await uploadState(await Place.open(settings, settings.generation), scratch, order);
  });
  rmSync(scratch, { recursive: true, force: true });
  process.exit(0);
}
