import { afterEach, describe, expect, setSystemTime, test } from "bun:test";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HOUR } from "../../base/mod.ts";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { PLATFORMS } from "../format/mod.ts";
import { openLocalImage } from "../sources/mod.ts";
import { blobPath, hasBlob, pruneImages, unpackedImage } from "../store/mod.ts";
import { blobFile, describeTree, MockRegistry, writeLayout } from "../testing/mod.ts";
import { downloadImage, pullImage, resolveImage } from "./mod.ts";
import type { PullProgress } from "./progress.ts";

const LAYERS = [[{ path: "a", content: "one" }, { path: "b" }], [{ path: ".wh.b" }]];
let folder: string;
let digest: string;
eachInHome((path) => {
  folder = path;
  digest = writeLayout(
    folder,
    ...PLATFORMS.map((platform) => ({ platform, layers: LAYERS, config: { Cmd: ["run"] } })),
  );
});
afterEach(() => void setSystemTime());

describe.skipIf(process.platform !== "linux")("pullImage", () => {
  test("two pulls at once download each blob once, and report their progress", async () => {
    using registry = new MockRegistry(folder);
    const reports: PullProgress[] = [];
    const options = { digest, reference: registry.reference, onProgress: (one: PullProgress) => reports.push(one) };
    const [{ root, config }, other] = await Promise.all([pullImage(options), pullImage(options)]);
    expect([readdirSync(root), config.cmd, other.root]).toEqual([["a"], ["run"], root]);
    expect(registry.requests).toHaveLength(5);
    expect(reports[0]!.phase).toBe("download");
    expect(reports.at(-1)).toMatchObject({ phase: "unpack", doneBytes: reports[0]!.totalBytes });
  });

  test("releases share the files of their common layers, and each has exactly its own", async () => {
    const files = [{ path: "usr/large", content: "same" }, { path: "etc/crontab" }, { path: "usr/old" }];
    const pull = async (name: string, ...layers: { path: string; content?: string }[][]): Promise<string> => {
      const digest = writeLayout(join(folder, name), { layers: [files, ...layers] });
      using registry = new MockRegistry(join(folder, name));
      return (await pullImage({ digest, reference: registry.reference })).root;
    };
    await pull("first", [{ path: "usr/one" }]);
    const second = await pull("second", [{ path: "usr/.wh.old" }]);
    const third = await pull("third", [{ path: "usr/old", content: "new" }]);
    const common = ["etc/ 755", "etc/crontab 755 x1", "usr/ 755", "usr/large 755 x3 same"];
    expect([describeTree(second), describeTree(third)]).toEqual([common, [...common, "usr/old 755 x1 new"]]);
    setSystemTime(Date.now() + 2 * HOUR);
    await pruneImages(new Set());
    expect(readdirSync(join(third, "../../bases"))).toEqual([]);
  });

  test("an old image that is pulled again is not pruned before its release names it", async () => {
    using registry = new MockRegistry(folder);
    const options = { digest, reference: registry.reference };
    await pullImage(options);
    setSystemTime(Date.now() + 2 * HOUR);
    const image = await pullImage(options);
    await pruneImages(new Set());
    expect(unpackedImage(digest)).toEqual(image);
  });

  test("the registry is asked only for the blob that the peers lack", async () => {
    using registry = new MockRegistry(folder);
    const { layers } = (await resolveImage(registry.reference, { folder })).platforms[0]!;
    writeLayout(join(folder, "peer"), { layers: LAYERS.slice(0, 1) });
    const { blobs } = await openLocalImage({ kind: "oci", path: "peer" }, folder);
    registry.requests.length = 0;
    await pullImage({ digest, reference: registry.reference, peers: [blobs] });
    expect(registry.requests).toEqual([`GET /v2/team/app/blobs/${layers[1]!.digest}`]);
  });

  test("a corrupt layer leaves no root, and one that the disk has damaged is fetched again", async () => {
    using registry = new MockRegistry(folder);
    const { reference } = registry;
    const layer = (await resolveImage(reference, { folder })).platforms[0]!.layers[1]!;
    registry.intercept = ({ url }) => url.endsWith(layer.digest) ? new Response("x".repeat(layer.size)) : undefined;
    expect((await rejection(pullImage({ digest, reference }))).code).toBe("DATA_LOSS");
    expect([unpackedImage(digest), hasBlob(layer.digest)]).toEqual([undefined, false]);
    registry.intercept = () => undefined;
    await downloadImage({ digest, reference, platforms: PLATFORMS });
    expect([unpackedImage(digest), hasBlob(layer.digest)]).toEqual([undefined, true]);
    writeFileSync(blobPath(layer.digest), "damaged");
    expect(readFileSync(join((await pullImage({ digest, reference })).root, "a"), "utf8")).toBe("one");
  });
});

test("a platform whose manifest is absent is left out, and an image for other platforms names them", async () => {
  rmSync(blobFile(folder, JSON.parse(readFileSync(blobFile(folder, digest), "utf8")).manifests[0].digest));
  expect((await resolveImage("oci:.", { folder })).platforms).toMatchObject([{ platform: "linux/arm64" }]);
  writeLayout(folder, { platform: "linux/s390x", layers: [] });
  expect((await rejection(resolveImage("oci:.", { folder }))).message).toEndWith('only for "linux/s390x"');
});
