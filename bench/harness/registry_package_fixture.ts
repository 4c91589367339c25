import { randomBytes } from "node:crypto";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { AgentHome } from "./agent_home.ts";

/** The name of the service that the registry's cases install. */
export const PUBLISHED = "exchange";

/** Code of about this size that is both a service and a module for Node. Compression saves a quarter of it. */
export function bulkyCode(sizeBytes: number): string {
  const text = randomBytes(sizeBytes * 3 / 4).toString("base64");
  return `const TABLE = "${text}";\nexport function price() { return TABLE.charCodeAt(Date.now() % TABLE.length); }\n`;
}

/** Publishes `code` from a home; resolves to the author's key and the package's hash. */
export async function publishCode(
  author: AgentHome,
  code: string,
  ...options: string[]
): Promise<{ authority: string; package: string }> {
  return JSON.parse(await author.cell("registry", "publish", author.write(PUBLISHED, code), "--json", ...options));
}

/** Times `cell registry install`, and leaves the node without the service, its package and its author's history. */
export async function installMs(node: AgentHome, expectedHolder: string): Promise<number> {
  const startMs = performance.now();
  const [{ from }] = JSON.parse(await node.cell("registry", "install", PUBLISHED, "--json"));
  const tookMs = performance.now() - startMs;
  if (!String(from).startsWith(expectedHolder)) throw new Error(`expected it from ${expectedHolder}, found ${from}`);
  await node.cell("rm", PUBLISHED);
  const packages = readdirSync(join(node.home, "packages")).filter((name) =>
    readdirSync(join(node.home, "registry", "offered")).includes(name)
  );
  const paths = ["registry/authors", "registry/sources", ...packages.map((name) => `packages/${name}`)];
  for (const path of paths) rmSync(join(node.home, path), { recursive: true, force: true });
  return tookMs;
}
