import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eachInHome } from "../base/testing/mod.ts";
import { home } from "../host/home/mod.ts";
import {
  assertRunsHere,
  buildPackage,
  type BuiltPackage,
  conditionsOfPackage,
  type FoundImage,
  imagesOfPackage,
  packageManifest,
  parseManifest,
  programSettings,
} from "./mod.ts";

const BOTH = ["linux-arm64", "linux-x64"];
const PROXY = 'sidecars = { jobs = ["work"], proxy = { image = "nginx" } }';

eachInHome(home);

function found(digit: string, platforms = BOTH, volumes: string[] = [], ports: number[] = []): FoundImage {
  return { pinned: { digest: `sha256:${digit.repeat(64)}`, platforms }, defaults: { volumes, ports } };
}

async function build(keys: string, nginx = found("2"), php = found("1")): Promise<BuiltPackage> {
  await Bun.write(join(home(), "site/cell.toml"), `[cell]\nimage = "php"\n${keys}`);
  const findImage = (reference: string) => Promise.resolve(reference === "php" ? php : nginx);
  return await buildPackage(join(home(), "site"), { findImage });
}

const textOf = ({ path }: BuiltPackage): string => readFileSync(join(path, "manifest.json"), "utf8");

test("a package pins the image of each sidecar, after the program's", async () => {
  expect(imagesOfPackage(packageManifest((await build(PROXY)).sha256))).toEqual([
    { reference: "php", ...found("1").pinned },
    { reference: "nginx", sidecar: "proxy", ...found("2").pinned },
  ]);
});

test("a package whose sidecars are commands has no table of their images", async () => {
  expect(textOf(await build('sidecars = { jobs = ["work"] }'))).not.toContain("sidecarImages");
});

test("a manifest with a malformed image of a sidecar is refused", async () => {
  const text = textOf(await build(PROXY)).replace("2".repeat(64), "../x");
  expect(() => parseManifest(text, "manifest.json")).toThrow("expected a digest");
});

test("a service runs only on the platforms that all its images have", async () => {
  const other = process.arch === "x64" ? "linux-arm64" : "linux-x64";
  const built = await build(PROXY, found("2", [other]));
  const manifest = packageManifest(built.sha256);
  expect(conditionsOfPackage(manifest).join()).toContain(`=${other}`);
  expect(built.notes).toEqual([expect.stringContaining(`nginx is only for ${other}`)]);
  if (process.platform === "linux") expect(() => assertRunsHere(manifest)).toThrow(`sidecar proxy is for ${other}`);
  await expect(build(PROXY, found("2", ["linux-x64"]), found("1", ["linux-arm64"])))
    .rejects.toThrow("php is for linux-arm64, and nginx is for linux-x64");
});

test.each([
  ["", ["/var/cache/nginx"]],
  ['volumes = ["/var/cache/n"]', ["/var/cache/n", "/var/cache/nginx"]],
  ['volumes = ["/var/cache"]', ["/var/cache"]],
  ['mounts = { "/var/cache/nginx" = "{secret:A}" }\nsecrets = ["A"]', []],
  ["volumes = []", []],
])("a volume that only a sidecar's image declares is kept: %j", async (keys, volumes) => {
  const { config } = await build(`${PROXY}\n${keys}`, found("2", BOTH, ["/var/cache/nginx/"]));
  expect(programSettings(config).image!.volumes).toEqual(volumes);
});

test("a sidecar's port gives a warning unless the service's port is written", async () => {
  const images = [found("2", BOTH, [], [80]), found("1", BOTH, [], [9000])] as const;
  expect((await build(`${PROXY}\n[cell.http]`, ...images)).warnings).toEqual([expect.stringContaining("port = 80")]);
  expect((await build(`${PROXY}\n[cell.http]\nport = 9000`, ...images)).warnings).toEqual([]);
});

test("a sidecar's local image stays out of a mounted folder", async () => {
  const path = join(home(), "site/proxy.tar");
  for (const file of [path, join(home(), "site/index.php")]) await Bun.write(file, "text");
  const built = await build(`${PROXY}\nmounts = { "/app" = "." }`, { ...found("2"), path });
  expect(Object.keys(packageManifest(built.sha256).files).join()).toMatch(/^(?!.*proxy\.tar).*index\.php/);
});
