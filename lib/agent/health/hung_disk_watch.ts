/**
 * Keeps a starting agent away from the data folders whose disks hang, such as a lost NAS. Such a disk freezes a running
 * agent until systemd's watchdog replaces it, and would freeze each further agent in the same way.
 *
 * A sleeping disk is just as silent for some seconds, and the service on a silent disk stops. So an agent that ends in
 * order leaves its successor only the disks that it knows to hang.
 *
 * Child processes ask the disks. A call of `node:fs/promises` would occupy one of the runtime's few threads for good.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { answerWithin, orElse, SECOND, succeeds } from "../../base/mod.ts";
import { COPY_ID_FILE, home, hungDisks, ownDataDisks, readJson, setHungDisk, writeJson } from "../../host/home/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** A disk that takes longer would cost the services their leases. It counts as hung only until it answers. */
const ANSWER_MS_MAX = 5 * SECOND;
/** A probe begins anew after this time, because it stays with its old disk when a user unmounts that. */
const PROBE_MS_MAX = 15 * SECOND;

const FORMAT = 1;

/** An agent's note of the services whose disks the next agent has to ask. */
interface Suspects {
  readonly format: unknown;
  readonly services: "all" | readonly string[];
}

/**
 * Asks the data folders that have a disk of their own, and may have frozen the previous agent. Resolves when each has
 * answered, or is among `hungDisks`.
 */
export async function findHungDisks(log: (line: string) => void): Promise<void> {
  const suspects = readJson(suspectsFile(), ({ format, services }: Suspects) => format === FORMAT ? services : "all");
  suspectAllDisks();
  const disks = [...ownDataDisks()].filter(([service]) => suspects === "all" || suspects?.includes(service));
  await Promise.all(disks.map(async ([service, mountPoint]) => {
    const answered = untilAnswered(folderOf(service));
    if (await answerWithin(answered.then(() => true), ANSWER_MS_MAX)) return;
    setHungDisk(service, mountPoint);
    log(`error: ${service}: ${hangText(service, mountPoint)}`);
    void answered.then(() => {
      setHungDisk(service, undefined);
      log(`${service}: ${folderOf(service)} answers again`);
    });
  }));
}

/** Makes the next agent ask all disks, in case that this one freezes. Never throws. */
export function suspectAllDisks(): void {
  writeSuspects("all");
}

/** Makes the next agent ask only `hungDisks`. Call it last before an orderly end or an `exec`. Never throws. */
export function suspectOnlyHungDisks(): void {
  if (hungDisks().size > 0) writeSuspects([...hungDisks().keys()]);
  else succeeds(() => rmSync(suspectsFile(), { force: true }));
}

/** Returns a finding for each of `hungDisks`. */
export function hungDiskFindings(): KnownFinding[] {
  return [...hungDisks()].map(([service, mountPoint]) => ({
    code: "disk-hung",
    service,
    subject: folderOf(service),
    text: hangText(service, mountPoint),
  }));
}

function writeSuspects(services: Suspects["services"]): void {
  // An agent also runs on a full or read-only disk.
  succeeds(() => writeJson(suspectsFile(), { format: FORMAT, services } satisfies Suspects, { isSynced: false }));
}

function suspectsFile(): string {
  // `runDirectory` would recreate a home that was removed.
  return join(home(), "run", ".suspect-disks");
}

function hangText(service: string, mountPoint: string): string {
  return `${folderOf(service)} does not answer, so this node does not use it. Repair or unmount ${mountPoint}`;
}

function folderOf(service: string): string {
  return join(home(), "data", service);
}

async function untilAnswered(folder: string): Promise<void> {
  // Both pass the kernel's caches: `df` asks a file server, and `dd` reads from a device.
  const commands = [
    ["df", "-P", `${folder}/`],
    ["dd", `if=${join(folder, COPY_ID_FILE)}`, "iflag=direct,nofollow,nonblock", "bs=4096", "count=1"],
  ];
  for (const command of commands) while (await hangs(command));
}

/** An error is an answer too, and so is a missing program. */
async function hangs(command: string[]): Promise<boolean> {
  const child = orElse(
    () => Bun.spawn(command, { stdio: ["ignore", "ignore", "ignore"], timeout: PROBE_MS_MAX, killSignal: "SIGKILL" }),
    undefined,
  );
  child?.unref();
  await child?.exited;
  return child?.signalCode === "SIGKILL";
}
