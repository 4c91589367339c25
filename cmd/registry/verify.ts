import { existsSync } from "node:fs";
import { CellError, UsageError } from "../../lib/base/mod.ts";
import type { GitMirror } from "../../lib/registry/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { mirrorOption } from "./mirror_option.ts";
import { parsePublishedName } from "./published_name.ts";

/** `cell registry verify` */
export function verifyCommand(): AnyCommand {
  return createSubcommand("verify", "build a release from its source, and compare", {
    description: "Fetch the source of a release, build it, and compare the result with the package that its author " +
      "signed. No code of the service runs.",
    examples: [
      ["cell registry verify exchange", "the newest release"],
      ["cell registry verify alice/exchange --release 2 --source ./review", "and keep the source, to read it"],
    ],
  })
    .argument("<service>", "NAME, or AUTHOR/NAME", parsePublishedName)
    .option("--release <number>", "which release (default: the newest)", parseRelease)
    .addOption(mirrorOption("ask this git repository, too"))
    .option("--source <folder>", "write the verified source into this new folder")
    .option("--json", "print { service, release, package, authority, from }")
    .action(async (text, { release: number, mirror = [], source: folder, json }) => {
      if (folder !== undefined && existsSync(folder)) {
        throw new UsageError(`--source: ${folder} exists. Name a new folder`);
      }
      const registry = await import("../../lib/registry/mod.ts");
      const given = mirror.map((url) => registry.mirrorText(url));
      const opened = new Map<string, GitMirror>();
      const mirrorsOf = ({ mirrors }: { mirrors: readonly string[] }): GitMirror[] =>
        [...new Set([...given, ...mirrors])].map((name) =>
          opened.getOrInsertComputed(name, () => new registry.GitMirror(name))
        );
      const found = await registry.findService(
        registry.renamedService(text, await registry.ownReleases()) ?? text,
        async (author) => [...mirrorsOf(author), ...await registry.peerHistorySources(author.authority)],
      );
      warn(found.warnings);
      const releases = registry.releasesOf(found.history, found.service);
      const release = number === undefined
        ? releases.findLast(({ withdrawal }) => !withdrawal) ?? releases.at(-1)
        : releases[number - 1];
      if (release === undefined) {
        throw new CellError("NOT_FOUND", `${found.service} has no release ${number}: the newest is ${releases.length}`);
      }
      const title = `${release.service} ${release.release}`;
      if (release.withdrawal !== undefined) warn([`${title} was withdrawn`]);
      const { source, from, warnings } = await registry.verifyRelease(
        release,
        mirrorsOf(found.author).filter(({ name }) => !found.lost.includes(name)),
        selfCommand("__build"),
      );
      warn(warnings);
      if (folder !== undefined) registry.layOut(source, folder);
      const { service, authority } = release;
      if (json) {
        return await printJson({ service, release: release.release, package: release.package, authority, from });
      }
      await printLines([`${title}: same bytes, ${release.package.slice(0, 8)}`]);
    });
}

function parseRelease(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new UsageError(`--release: expected a number from 1 on, found ${JSON.stringify(text)}`);
}
