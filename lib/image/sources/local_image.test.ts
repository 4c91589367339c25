import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { digestOf, OCI_TYPES } from "../format/mod.ts";
import { resolveImage } from "../pull/mod.ts";
import { addBlob, addImage, tarOf, writeIndex } from "../testing/mod.ts";

let folder: string;
eachInHome((path) => folder = path);

test("a folder with several images needs a tag", async () => {
  const tags = { one: addImage(folder, { layers: [] }), two: addImage(folder, { layers: [[]] }) };
  writeIndex(folder, tags);
  expect((await resolveImage("oci:.:one", { folder })).digest).toBe(tags.one.digest);
  for (const text of ["oci:.", "oci:.:three"]) {
    expect((await rejection(resolveImage(text, { folder }))).message).toEndWith('"one", "two"');
  }
});

test("an archive's layers may be linked or compressed, and are checked against its configuration", async () => {
  const layer = tarOf([{ path: "a", content: "a".repeat(40_000) }]);
  const config = { os: "linux", architecture: "amd64", rootfs: { diff_ids: Array(3).fill(digestOf(layer)) } };
  const save = (content: Uint8Array): void =>
    writeFileSync(
      join(folder, "app.tar"),
      tarOf([
        { path: "1/layer.tar", content },
        { path: "2/layer.tar", type: "SymbolicLink", linkpath: "../1/layer.tar" },
        { path: "3.tgz", content: gzipSync(layer) },
        { path: "config", content: JSON.stringify(config) },
        { path: "./manifest.json", content: '[{"Config":"config","Layers":["1/layer.tar","2/layer.tar","3.tgz"]}]' },
      ]),
    );
  save(layer.with(600, 0));
  expect((await rejection(resolveImage("docker-archive:app.tar", { folder }))).code).toBe("DATA_LOSS");
  save(layer);
  const { platforms } = await resolveImage("docker-archive:app.tar", { folder });
  expect(platforms[0]!.layers.map(({ digest }) => digest)).toEqual([layer, layer, gzipSync(layer)].map(digestOf));
});

test.each([
  { annotations: { "io.containerd.manifest.subject": `sha256:${"a".repeat(64)}` } },
  { annotations: { "vnd.docker.reference.type": "attestation-manifest" } },
  { artifactType: "application/vnd.dev.sigstore.bundle.v0.3+json" },
  { platform: { os: "unknown", architecture: "unknown" } },
])("an attestation with %j is no second image", async (mark) => {
  const manifests = [addImage(folder, { layers: [] })];
  const index = addBlob(folder, OCI_TYPES.index, { schemaVersion: 2, manifests });
  const named = { ...index, annotations: { "org.opencontainers.image.ref.name": "1.2" } };
  const attestation = { ...addBlob(folder, OCI_TYPES.manifest, { schemaVersion: 2 }), ...mark };
  writeFileSync(join(folder, "index.json"), JSON.stringify({ schemaVersion: 2, manifests: [attestation, named] }));
  expect((await resolveImage("docker-archive:.", { folder })).digest).toBe(index.digest);
  const nested = addBlob(folder, OCI_TYPES.index, { schemaVersion: 2, manifests: [attestation, ...manifests] });
  writeIndex(folder, { nested });
  expect((await resolveImage("oci:.", { folder })).platforms).toHaveLength(1);
});
