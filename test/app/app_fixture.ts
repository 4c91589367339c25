/** An application in a node's folder, for the stories of `cell deploy .`. */
import { join } from "node:path";
import type { FleetStatus } from "../../lib/service/agent_api/mod.ts";
import type { ClusterNode } from "../harness/mod.ts";

/** The arguments of a deploy that does not watch its releases. */
export const DEPLOY = ["deploy", "./shop", "--observe", "0"];

/** A service whose method `word` gives this text, behind it the variable MARK. */
export function wordSource(word: string, method = "word"): string {
  return `export function ${method}(): string {\n  return "${word}" + (process.env.MARK ?? "");\n}\n`;
}

/** A service whose method `ask` calls another service. Its result's type is inferred from that one. */
export function callerSource(callee: string, method = "word"): string {
  return `import { ${method} as called } from "cell:${callee}";\nexport function ask() {\n  return called();\n}\n`;
}

/** Writes a service of the application shop. Returns its folder. */
export function writeService(node: ClusterNode, name: string, source: string, config = ""): string {
  node.write("shop/cell.toml", "[app]\n");
  node.write(`shop/${name}/cell.toml`, config);
  node.write(`shop/${name}/index.ts`, source);
  return join(node.folder, "shop", name);
}

/** The numbers of the current releases, by service. */
export async function releasesOf(node: ClusterNode): Promise<Record<string, number | null>> {
  return Object.fromEntries(
    (await node.ask<FleetStatus>("fleet")).services.map(({ name, release }) => [name, release]),
  );
}
