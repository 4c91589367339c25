import { expect, test } from "bun:test";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { machineLabels, unmetText } from "../../base/mod.ts";
import { writeLayout } from "../../image/testing/mod.ts";
import { type BuildTarget, joinPackages } from "../../project/build/mod.ts";
import {
  buildPackage,
  conditionsOfPackage,
  openPackage,
  ownPlatform,
  readArchive,
  serviceFiles,
  storeArchive,
} from "../../package/mod.ts";
import { findImage, joinImages } from "../images/mod.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

const X64_ADDON = `\x7fELF${"\0".repeat(14)}\x3e`.padEnd(256, "\0");
const OTHER = process.arch === "x64" ? "linux-arm64-musl" : "linux-x64-musl";

function boardCluster(): FakeCluster {
  const cluster = new FakeCluster();
  Object.assign(cluster.context.agent, {
    machine: async () => ({ platform: "linux-arm64-glibc", interpreters: [] }),
    unfitFor: async () => null,
  });
  return cluster;
}

test.each(["", 'build = ["true"]', 'build = [["true"]]', 'build = [["true", "{arch}"]]'])(
  "an addon of another processor is refused: %s",
  async (settings) => {
    await using cluster = boardCluster();
    const subject = cluster.service("web", settings, { kind: "node" });
    writeFileSync(join(cluster.appFolder, "web/thumbs.node"), X64_ADDON);
    await expect(cluster.deploy(subject)).rejects.toThrow("thumbs.node has native files for linux-x64, and ann needs");
    expect(cluster.changes).toEqual([]);
  },
);

test.each([["node", "nodejs"], ["python", "python3"]])("a lack of %s is told before the build", async (name, known) => {
  await using cluster = boardCluster();
  const subject = cluster.service("web", `build = [["false"], ["true", "{${name}}"]]`, { kind: "node" });
  await expect(cluster.deploy(subject)).rejects.toThrow(`sudo apt install ${known}`);
});

test.each([
  ['"false"', /repeat this command/],
  ['"no-such-tool"', /Install it on this machine/],
])("the failed build %s names the next step", async (words, advice) => {
  await using cluster = boardCluster();
  await expect(cluster.deploy(cluster.service("web", `build = [${words}]`, { kind: "node" }))).rejects.toThrow(advice);
});

test("a package with two parts sends equal files once, opens as this machine's, and avoids other nodes", async () => {
  await using cluster = new FakeCluster();
  cluster.service("web");
  const folder = join(cluster.appFolder, "web");
  writeFileSync(join(folder, "same.txt"), "equal content");
  const python = { version: "3.11", versionedName: "python3.11" };
  const { sha256, path } = joinPackages(
    await Array.fromAsync([OTHER, ownPlatform()], async (platform) => {
      writeFileSync(join(folder, "platform.txt"), platform);
      return { target: { nodes: [], platform, python }, built: await buildPackage(folder) };
    }),
  );
  const archive = Buffer.concat(await Array.fromAsync(readArchive(sha256)));
  expect(String(archive).match(/equal content/g)).toHaveLength(1);
  rmSync(path, { recursive: true });
  await storeArchive(sha256, new Blob([archive]).stream());
  const opened = await openPackage(sha256);
  const read = (name: string): string => readFileSync(join(serviceFiles(opened).folder, name), "utf8");
  expect([read("platform.txt"), read("same.txt")]).toEqual([ownPlatform(), "equal content"]);

  const unfit = (platform: string, ...lacking: string[]): string | undefined =>
    unmetText(conditionsOfPackage(opened.manifest), machineLabels(platform, lacking));
  expect(unfit(OTHER)).toBeUndefined();
  expect(unfit(OTHER.replace("musl", "glibc"))).toEndWith("for which the release was not built");
  expect(unfit(OTHER, `python3.11@${OTHER}`)).toBe("lacks the program python3.11");
});

test("the images of two builds become one, and each must have its target's platform", async () => {
  await using cluster = boardCluster();
  cluster.service("web", 'image = "oci:./image"');
  const folder = join(cluster.appFolder, "web");
  const parts = await Array.fromAsync(["amd64", "arm64"], async (arch) => {
    writeLayout(join(folder, "image"), { layers: [], platform: `linux/${arch}` });
    const target: BuildTarget = { nodes: [], platform: `linux-${arch.replace("amd", "x")}-glibc` };
    const built = await buildPackage(folder, {
      findImage: (reference) => findImage(cluster.context.agent, { service: "web", reference }, folder),
    });
    return { target, built };
  });
  const { manifest } = await openPackage(joinPackages(parts, await joinImages(parts)).sha256);
  expect(manifest.image?.platforms).toEqual(["linux-arm64", "linux-x64"]);
  await expect(joinImages([{ ...parts[0]!, target: parts[1]!.target }])).rejects.toThrow("made an image for linux-x64");
});
