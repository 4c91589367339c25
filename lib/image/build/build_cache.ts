/**
 * `builds/SERVICE/work` is the sandbox's folder. Beside it, `image` and `context` have the digests of the last image and of
 * its context's pieces. Only the agent writes those.
 */
import { existsSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, DAY } from "../../base/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { type Image, isDigest } from "../format/mod.ts";
import { buildsFolder, hasBlob, renewBlob, storedImage } from "../store/mod.ts";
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

/** Records the image of a build, and the pieces of its context. */
export function recordBuild(service: string, image: string, context: readonly string[]): void {
  writeFileSync(join(buildsFolder(), service, "image"), image);
  writeFileSync(join(buildsFolder(), service, "context"), context.join("\n"));
}

/**
 * Removes the idle caches, or all if the disk is short, and returns their services. It renews the contexts of the others,
 * so that the store keeps them. No build may run.
 */
export async function pruneBuildCaches(isUrgent: boolean): Promise<string[]> {
  const all = existsSync(buildsFolder()) ? readdirSync(buildsFolder()) : [];
  const { services = [], kept = [] } = Object.groupBy(all, (one) => isUrgent || isIdle(one) ? "services" : "kept");
  for (const service of kept) {
    const pieces = textIfReadable(join(buildsFolder(), service, "context"))?.split("\n") ?? [];
    for (const digest of pieces) if (isDigest(digest) && hasBlob(digest)) renewBlob(digest);
  }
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
