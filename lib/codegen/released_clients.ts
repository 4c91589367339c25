import type { Schema } from "../schema/mod.ts";
import { generateClient } from "./generate_client.ts";
import type { Language, ReleasedVersion } from "./model/mod.ts";

/**
 * The SHA-256 of the runtime that each released version of Cell embeds in its clients, by language. Add every release:
 * the TypeScript runtime is a bundle of Cell's own code, and changes with nearly every version.
 */
const RUNTIMES: Readonly<Record<ReleasedVersion, Readonly<Record<string, string>>>> = {
  "0.1.0": {
    python: "7481fedfca83cd887e2b1efaf8977d46a89979b738115f8a696f2b2134aad501",
    go: "09a8736b18cf1f6430dd7bb700026d537efa1e0f65b9d87b2d8161d9b29a504b",
    typescript: "000b29bb666535d13657882c00429a82ff3978fbe8e12e95066b3218788b6450",
    rust: "151117a56922510794352780f54c064c4055b7cf979b82bc769ee10e91cf0f42",
    java: "3b6570ddece093c84ab2429276e795747d163a8cd0f92fb777510aa06c41ab1c",
    c: "77b704d74512063a222f65ed68c5016122434a7cad93da2462516e89279564d2",
  },
  "0.2.0": {
    python: "315b7aebdb04bab2af3643d19418bc9a89938b808ca8c01bed89a3f26de6a560",
    go: "01688ca4627de50610b2f3026964b59415ad4cfeb51e9ac923f43ac095544f7a",
    typescript: "41f72991e2e083d8c06d1eb75b8a15395069491327319438f21061b85322630b",
    rust: "cc4ae7a0bc8f4287d6f7a21a4aac69bcd70c8aa375243018f46b0cf47ec97d81",
    java: "a1581f8ea9e4fc403cd245465a855372d2895b9d54eb1fa695c19f69c9585280",
    c: "b3cfdc274dde9c21d83d35e1d56a5b02aeb1657fb77c97de09a1b53d4663e8da",
  },
  "0.3.0": {
    python: "e5a706d674a3685afad56979b13fdc0aaf85c9a17332b31e80ed590424c78e2b",
    go: "f53241c6fd526b286ca22a397a710753b9d530f606447a06bec7156e3d3ebe1e",
    typescript: "fc7875bffc60085a2431087017bb55c6abbeadd72a140afafd4dd99e5443879e",
    rust: "70d4ffcd39b54144c53d3e3eb4af1daafeae0b0fc2288cbb1c859b729aec50f1",
    java: "5a9bb5481759e726427f9b294669f20232ff9a9b4e052e24b2cfe18e438af378",
    c: "637e0ca0c9d8a0c0e72b106034543c23817bdc905ca3a1cdec3e4a6db6ba1bbc",
  },
  "0.4.0": {
    python: "e5a706d674a3685afad56979b13fdc0aaf85c9a17332b31e80ed590424c78e2b",
    go: "f53241c6fd526b286ca22a397a710753b9d530f606447a06bec7156e3d3ebe1e",
    typescript: "813ce1783f3d93e6165e5480a16abcd021b0ddd6c86ef1d6838b6f66971c3e32",
    rust: "70d4ffcd39b54144c53d3e3eb4af1daafeae0b0fc2288cbb1c859b729aec50f1",
    java: "5a9bb5481759e726427f9b294669f20232ff9a9b4e052e24b2cfe18e438af378",
    c: "637e0ca0c9d8a0c0e72b106034543c23817bdc905ca3a1cdec3e4a6db6ba1bbc",
  },
};

/** Whether `text` is the client that a released version of Cell generates for this schema. */
export function isReleasedClient(text: string, schema: Schema, language: Language, packageName?: string): boolean {
  return (Object.keys(RUNTIMES) as ReleasedVersion[]).some((version) => {
    const expected = generateClient(schema, language, packageName, version).text;
    const runtime = language.runtimeIn(expected);
    const at = expected.lastIndexOf(runtime);
    const before = expected.slice(0, at);
    const after = expected.slice(at + runtime.length);
    const start = text.startsWith(before) ? at : text.lastIndexOf(language.runtimeIn(text));
    if (start < 0) return false;
    const { comparable = (part: string): string => part } = language;
    return comparable(text.slice(0, start)) === comparable(before) && text.endsWith(after) &&
      Bun.SHA256.hash(text.slice(start, text.length - after.length), "hex") === RUNTIMES[version][language.name];
  });
}
