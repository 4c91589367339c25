import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { HashedAssets } from "./hashed_assets.ts";

const LOOKALIKES = ["app-settings.js", "app-Settings.js", "Inter-SemiBold.woff2", "me-20240101.jpg", "a-Bx3dEf9h.html"]
  .map((name) => `assets/${name}`);
let root: string;

eachInFolder((folder) => void (root = folder));

/** Writes a build that also has `LOOKALIKES`, and expects that only `hashed` count as hashed. */
function expectHashed(hashed: string[], contents: Record<string, string> = {}): void {
  const names = [...new Set([...hashed, ...LOOKALIKES, ...Object.keys(contents)])];
  for (const name of names) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), contents[name] ?? "");
  }
  const assets = new HashedAssets(root, "");
  expect(names.filter((name) => assets.has(`/${name}`))).toEqual(hashed);
}

test("Vite's layout shows the hashed files, also a chunk whose hash reads like a word", () => {
  expectHashed(["assets/index-Bx3dEf9h.js", "assets/logo-C-q_7ZtA.svg", "assets/cart-Dqwertzu.js"], {
    "assets/index-Bx3dEf9h.js": 'import("./cart-Dqwertzu.js"); import("/assets/app-Settings.js")',
    "other-Bx3dEf9h.js": "",
  });
});

test("the page names an entry in another folder", () => {
  expectHashed(["js/main-Bx3dEf9h.js"], {
    "index.html": '<script type="module" crossorigin src="/js/main-Bx3dEf9h.js">',
  });
});

test("a name without a build proves nothing, and neither does a broken manifest", () => {
  expectHashed([], {
    "index.html": '<script type="module" crossorigin src="/assets/app-settings.js">',
    "assets/part-Bx3dEf9h.js": "",
    ".vite/manifest.json": "null",
    "manifest.json": '{ "name": "shop", "a": null, "b": { "file": 1, "css": [{}] } }',
  });
});

test("Vite's manifest decides where there is one", () => {
  const manifest = {
    "index.html": { file: "assets/index-abcdefgh.js", name: "index", css: ["assets/style-Bx3dEf9h.css"] },
    "src/app-settings.ts": { file: "assets/app-settings.js", name: "app-settings" },
  };
  expectHashed(["assets/index-abcdefgh.js", "assets/style-Bx3dEf9h.css"], {
    ".vite/manifest.json": JSON.stringify(manifest),
    "assets/index-Cx3dEf9h.js": "",
  });
});

test("the folders of Next and of Create React App are hashed", () => {
  expectHashed(["_next/static/k3Jd/_ssg.js", "static/media/logo.6ce24c58023cc2f8.svg"], {
    "asset-manifest.json": "{}",
    "_next/static/development/_ssg.js": "",
    "_next/static/chunks/main-3f2a9c1b.js.map": "",
  });
});

test.each([".manifest.json", ".sprockets-manifest-0a1b.json"])("%s shows that Rails has hashed the images", (name) => {
  const image = "assets/icons/logo-d0e099e0.png";
  expectHashed([], { [image]: "" });
  expectHashed([image], { [`assets/${name}`]: "{}", "photos/me-d0e099e0.png": "" });
});
