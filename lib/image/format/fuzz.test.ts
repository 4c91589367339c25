import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { forEachFixedSeed, mutateJson, mutateText, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { MANIFESTS_MAX } from "./limits.ts";
import { digestOf, isDigest, OCI_TYPES, parseImageReference, summaryOf, surveyImage } from "./mod.ts";

const SEEDS = seedCount(30, 1000, 50_000);
const INDEX = digestOf(Buffer.of(1));
const MANIFEST = digestOf(Buffer.of(2));
const CONFIG = digestOf(Buffer.of(3));
const NAMES = ["redis", "a/b_c:1.2", `ghcr.io/a/b:v1@${INDEX}`, "localhost:5000/a", "docker://[::1]:80/a", "oci:./a:b"];
const PLATFORM = { os: "linux", architecture: "amd64", variant: "v2" };
const DOCUMENTS: Record<string, object> = {
  [INDEX]: {
    schemaVersion: 2,
    manifests: [PLATFORM, null].map((platform) => ({
      mediaType: OCI_TYPES.manifest,
      digest: MANIFEST,
      size: 1,
      platform,
    })),
  },
  [MANIFEST]: {
    schemaVersion: 2,
    config: { mediaType: OCI_TYPES.config, digest: CONFIG, size: 1 },
    layers: [{ mediaType: OCI_TYPES.layer, digest: INDEX, size: 1 }],
  },
  [CONFIG]: {
    ...PLATFORM,
    history: [{ created_by: "apk add a" }],
    config: { Cmd: ["a"], Env: ["A=b"], User: "1:1", Volumes: { "/data": {} }, ExposedPorts: { "80/tcp": {} } },
  },
};

/** Returns the result, or undefined after a refusal that is short and safe for a terminal. */
function unlessRefused<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof CellError) || error.code !== "INVALID_ARGUMENT") throw error;
    return void expect(error.message).toMatch(/^\P{Cc}{1,400}$/u);
  }
}

test("an accepted name stays below its repository's URL, and means the same when it is written in full", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const text = mutateText(random.pick(NAMES), random, [..."/:@.-_?#A0[]", "docker.io/", ":443", "/../"]);
    const reference = unlessRefused(() => parseImageReference(text));
    if (reference?.kind !== "registry") return;
    const { registry, repository, tag, digest } = reference;
    const pathname = `/v2/${repository}/manifests/${digest ?? tag}`;
    expect(new URL(`https://${registry}${pathname}`).pathname).toBe(pathname);
    expect(parseImageReference(`${registry}/${repository}${tag ? `:${tag}` : ""}${digest ? `@${digest}` : ""}`))
      .toEqual(reference);
  });
}, SOAK_LIMIT_MS);

test("odd documents are refused, or give a usable image after a bounded number of reads", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const odd = random.pick([INDEX, MANIFEST, CONFIG]);
    const text = mutateJson(DOCUMENTS[odd], random).replaceAll(MANIFEST, random.pick([MANIFEST, MANIFEST, INDEX]));
    let reads = 0;
    const survey = unlessRefused(() =>
      surveyImage(INDEX, (digest) => {
        expect(digest).toSatisfy(isDigest);
        expect(++reads).toBeLessThanOrEqual(2 * MANIFESTS_MAX);
        return DOCUMENTS[digest] && Buffer.from(digest === odd ? text : JSON.stringify(DOCUMENTS[digest]));
      })
    );
    if (!survey?.platforms.length) return;
    expect(summaryOf(survey).platforms).toEqual(["linux-x64"]);
    const { config, layers } = survey.platforms[0]!;
    expect([config.user, ...config.cmd, ...config.volumes, ...Object.entries(config.env)].join()).not.toContain("\0");
    for (const layer of layers) expect(layer).toSatisfy(({ digest, size }) => isDigest(digest) && size >= 0);
  });
}, SOAK_LIMIT_MS);
