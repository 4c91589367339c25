/** Builds a Dockerfile with this machine's docker or podman. */
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { CellError, outputLines, SECOND } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { removedAtEnd } from "../../host/sys/mod.ts";
import { withMountDigests } from "../../image/build/mod.ts";
import { type Platform, summaryOf } from "../../image/format/mod.ts";
import { resolveImage } from "../../image/pull/mod.ts";
import type { BuiltImage } from "../../service/agent_api/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { DockerfileBuild } from "./dockerfile_build.ts";
import { uploadImage } from "./upload_image.ts";

const ANSWER_MS_MAX = 10 * SECOND;

/** Returns "docker" or "podman", if one works here. Many machines have a client whose engine is not running. */
export async function ownEngine(): Promise<string | undefined> {
  for (const name of ["docker", "podman"]) {
    if (Bun.which(name, { PATH: process.env["PATH"] ?? "" }) === null) continue;
    const options = { env: process.env, stdout: "ignore", stderr: "ignore", timeout: ANSWER_MS_MAX } as const;
    if (await Bun.spawn([name, "info"], options).exited === 0) return name;
  }
  return undefined;
}

/** Builds an image, and sends it to the agent. Throws FAILED_PRECONDITION if the engine fails. */
export async function buildWithEngine(
  context: Context,
  service: string,
  build: DockerfileBuild,
  { engine, platform, pulls }: { engine: string; platform: Platform; pulls: boolean },
): Promise<BuiltImage> {
  const folder = mkdtempSync(join(cacheDirectory(), "image-"));
  using _ = removedAtEnd(folder);
  const run = async (...words: string[]): Promise<void> => {
    // podman's own format has neither HEALTHCHECK nor SHELL.
    const env = { ...process.env, BUILDAH_FORMAT: "docker" };
    const child = Bun.spawn([engine, ...words], { env, stdio: ["ignore", "pipe", "pipe"] });
    await Promise.all([child.stdout, child.stderr].map(async (output) => {
      for await (const line of outputLines(output)) report(context, "build-command", undefined, Bun.stripANSI(line));
    }));
    if (await child.exited === 0) return;
    const advice = "Correct the cause that it has printed, and repeat this command";
    throw new CellError(
      "FAILED_PRECONDITION",
      `${engine} ${words[0]} ended with exit code ${await child.exited}. ${advice}`,
    );
  };
  const tag = `localhost/cell/${service}`;
  const options = [
    ...pulls ? ["--pull"] : [],
    // The cache of an older podman misses a change of the files that a RUN mounts.
    ...engine === "podman" && withMountDigests(build.text, () => "") !== build.text ? ["--no-cache"] : [],
    ...build.stage === undefined ? [] : [`--target=${build.stage}`],
    ...build.args.map((one) => `--build-arg=${one}`),
  ];
  await run("build", `--platform=${platform}`, `--tag=${tag}`, `--file=${build.file}`, ...options, build.context);
  await run("save", `--output=${join(folder, "image.tar")}`, tag);
  const image = await resolveImage("docker-archive:image.tar", { folder });
  const made = image.platforms.find((one) => one.platform === platform);
  if (made === undefined) throw new CellError("FAILED_PRECONDITION", `${engine} has made no image for ${platform}`);
  await uploadImage(context, service, made.manifest.digest);
  const summary = summaryOf({ ...image, digest: made.manifest.digest, platforms: [made] });
  return { summary, manifestBytes: made.manifest.size };
}
