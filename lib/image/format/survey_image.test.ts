import { expect, test } from "bun:test";
import { digestOf, IMAGE_BYTES_MAX, type ImageSurvey, LAYERS_MAX, OCI_TYPES, surveyImage } from "./mod.ts";

const blobs = new Map<string, Uint8Array>();

function blob(kind: keyof typeof OCI_TYPES, fields: object): { mediaType: string; digest: string; size: number } {
  const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, ...fields }));
  blobs.set(digestOf(bytes), bytes);
  return { mediaType: OCI_TYPES[kind], digest: digestOf(bytes), size: bytes.length };
}

function survey(fields: object): ImageSurvey {
  return surveyImage(blob("index", fields).digest, (digest) => blobs.get(digest));
}

function manifest(config: object = {}, layers: object[] = []): object {
  return { config: blob("config", { os: "linux", architecture: "amd64", config }), layers };
}

test("an index gives each platform its plainest variant, and attestations are not read", () => {
  const entry = (User: string, architecture: string, variant?: string): object => ({
    ...blob("manifest", manifest({ User })),
    platform: { os: "linux", architecture, variant },
  });
  const attestation = { ...blob("manifest", {}), annotations: { "vnd.docker.reference.type": "attestation-manifest" } };
  const nested = blob("index", { manifests: [entry("old board", "arm", "v7"), entry("board", "arm64", "v8")] });
  expect(survey({ manifests: [attestation, entry("new", "amd64", "v3"), entry("plain", "amd64"), nested] }).platforms)
    .toMatchObject([{ platform: "linux/amd64", config: { user: "plain" } }, { config: { user: "board" } }]);
});

test("a configuration's settings are normalized", () => {
  const config = {
    Cmd: null,
    Env: ["A=b=c", "bare"],
    Volumes: { "data/": {}, "/../data": {} },
    ExposedPorts: { "443/tcp": {}, "80": {}, "53/udp": {} },
  };
  expect(survey(manifest(config)).platforms[0]!.config).toMatchObject({
    cmd: [],
    env: { A: "b=c" },
    volumes: ["/data"],
    ports: [80, 443],
  });
});

const LAYER = blob("layer", {});

test.each([
  ["the schema 1", { schemaVersion: 1 }],
  ["both an index and a manifest", { manifests: [], layers: [] }],
  ["not a container image", { config: { ...LAYER, mediaType: "application/vnd.cncf.helm.config.v1+json" } }],
  ["expected a sha256 digest", manifest({}, [{ ...LAYER, digest: "sha256:../x" }])],
  ["expected a size", manifest({}, [{ ...LAYER, size: -1 }])],
  ["Cell reads tar", manifest({}, [{ ...LAYER, mediaType: `${OCI_TYPES.layer}+gzip+encrypted` }])],
  ["layers; the limit", manifest({}, Array(LAYERS_MAX + 1).fill(LAYER))],
  ["layers exceed", manifest({}, [LAYER, { ...LAYER, size: IMAGE_BYTES_MAX }])],
  ["manifests to choose from", { manifests: Array(17).fill(blob("index", { manifests: [] })) }],
  ["more than 64 levels", manifest({ Labels: JSON.parse("[".repeat(63) + "]".repeat(63)) })],
  ["Cmd: expected a text", manifest({ Cmd: ["a\0b"] })],
])("a document is refused: %s", (message, document) => {
  expect(() => survey(document)).toThrow(message);
});
