import type { ClusterNode } from "../harness/mod.ts";

/** A service's folder, as its author writes it. */
export interface ServiceFolder {
  readonly name: string;
  readonly source: string;
  /** The authority of each dependency. */
  readonly calls?: Record<string, string>;
  /** The mirror that `cell.toml` names for them. */
  readonly hint?: string;
  /** Further tables of `cell.toml`. */
  readonly tables?: string;
}

/** The answer of `cell registry publish --json`. */
export interface Published {
  readonly authority: string;
  readonly release: number;
  readonly package: string;
  readonly species: string;
  readonly install: string;
}

/** Writes NAME/NAME.ts and its `cell.toml` below a node's working folder. Returns the path of the source. */
export function writeService(
  node: ClusterNode,
  { name, source, calls = {}, hint, tables = "" }: ServiceFolder,
): string {
  const mirrors = JSON.stringify(hint === undefined ? [] : [hint]);
  const lines = Object.entries(calls).map(([other, key]) =>
    `${other} = { authority = "${key}", mirrors = ${mirrors} }\n`
  );
  node.write(`${name}/cell.toml`, `[cell]\n${lines.join("")}${tables}`);
  return node.write(`${name}/${name}.ts`, source);
}

/** Writes a service and publishes it, to a mirror or else to those of earlier releases. */
export function publish(author: ClusterNode, folder: ServiceFolder, mirror?: string): Promise<Published> {
  writeService(author, folder);
  return author.json([
    "registry",
    "publish",
    folder.name,
    "--json",
    ...mirror === undefined ? [] : ["--mirror", mirror],
  ]);
}
