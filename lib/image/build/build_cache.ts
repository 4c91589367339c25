/** `builds/SERVICE/work` is the sandbox's folder. `builds/SERVICE/image`, which only the agent writes, names its last image. */
import { existsSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, DAY } from "../../base/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { type Image, isDigest } from "../format/mod.ts";
import { buildsFolder, storedImage } from "../store/mod.ts";
import { runInSandbox } from "./build_sandbox.ts";

/** A cache stays this long after its last build while a release has its image, and else for the shorter time. */
const IDLE_MS_MAX = { ofRelease: 30 * DAY, other: 1 * DAY };

/** The folder that the builds of a service may write. */
export function workFolder(service: string): string {
  return join(buildsFolder(), service, "work");
}

/** The image of a service's last build, if the store still has it. */
export function lastImage(service: string): Image | undefined {
  const digest = textIfReadable(join(buildsFolder(), service, "image")) ?? "";
  return isDigest(digest) ? storedImage(digest) : undefined;
}

/** Records the image of a build. */
export function recordImage(service: string, digest: string): void {
  writeFileSync(join(buildsFolder(), service, "image"), digest);
}

/** Removes the idle caches, or all if the disk is short. Returns their services. No build may run. */
export async function pruneBuildCaches(isUrgent: boolean): Promise<string[]> {
  const services = (existsSync(buildsFolder()) ? readdirSync(buildsFolder()) : []).filter((one) =>
    isUrgent || isIdle(one)
  );
  for (const service of services) {
    let said = "";
    const onLine = (line: string): void => void (said = line);
    if (await runInSandbox(workFolder(service), { text: "find . -mindepth 1 -delete" }, { onLine }) !== 0) {
      throw new CellError("FAILED_PRECONDITION", `removing ${workFolder(service)}: ${said}`);
    }
    rmSync(join(buildsFolder(), service), { recursive: true });
  }
  return services;
}

function isIdle(service: string): boolean {
  const usedAtMs = statSync(workFolder(service), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return Date.now() - usedAtMs > IDLE_MS_MAX[lastImage(service) === undefined ? "other" : "ofRelease"];
}
