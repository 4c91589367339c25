import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { fetchRuntime } from "./runtime.ts";

let folder: string;
eachInFolder((made) => folder = made);

function npmPackage(runtime: string): Promise<Uint8Array<ArrayBuffer>> {
  return new Bun.Archive({ "package/package.json": "{}", "package/bin/bun": runtime }, { compress: "gzip" }).bytes();
}

test("a runtime is downloaded once, and only with the pinned hash", async () => {
  const genuine = await npmPackage("genuine");
  const pin = { version: "1.0.0", integrity: { "linux-aarch64": `sha512-${Bun.SHA512.hash(genuine, "base64")}` } };
  const other = await npmPackage("other");
  let served = other;
  await using registry = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response(served) });
  using cleanup = new DisposableStack();
  cleanup.adopt(process.env, (env) => process.env = env);
  process.env = { NPM_CONFIG_REGISTRY: registry.url.href, HOME: folder };
  const path = join(folder, "cache/bun");

  await expect(fetchRuntime(pin, "linux-arm64", path)).rejects.toThrow(/integrity.*HTTPS_PROXY/is);
  await expect(fetchRuntime(pin, "linux-x64", path)).rejects.toThrow("no such package");
  expect(readdirSync(join(folder, "cache"))).toEqual([]);
  for (served of [genuine, other]) {
    await fetchRuntime(pin, "linux-arm64", path);
    expect(readFileSync(path, "utf8")).toBe("genuine");
  }
});
