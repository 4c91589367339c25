import { counted, OutcomeError, UsageError } from "../../lib/base/mod.ts";
import { verifyPins } from "../../lib/project/macros/mod.ts";
import { buildHere, readBuild } from "../../lib/project/build/mod.ts";
import { sourceEntry } from "../../lib/package/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { mirrorOption, noMirrorOption } from "./mirror_option.ts";

/** `cell registry publish` */
export function publishCommand(): AnyCommand {
  return createSubcommand("publish", "sign a release of a service, and push it", {
    description: "Build a service so that anybody can build the same bytes, sign it as its next release, and push it " +
      "with its source. The first time makes your keys.",
    examples: [
      ["cell registry publish ./exchange --mirror github.com/acme/exchange", "over HTTPS"],
      ["cell registry publish ./exchange --mirror git@example.org:cells.git", "over ssh"],
      ["cell registry publish ./exchange", "to the mirrors once named for it"],
      ["cell registry publish ./exchange --open", "for everybody, through seeds"],
    ],
    notes: "The token for HTTPS is CELL_GIT_TOKEN, else the answer of git credential fill.\n" +
      "An unchanged service gets no new release, so a failed push can be repeated.\n" +
      "A mirror gets a service, with all its releases and their source, once --mirror names it.\n" +
      "A service for which no mirror was ever named is only for the cluster and other peers.",
  })
    .argument("[source]", "the service's folder or file", ".")
    .addOption(mirrorOption("a git repository to push to"))
    .addOption(noMirrorOption("for a service without mirrors: only peers can fetch it"))
    .option("--open", "anyone may have this release, and offer it")
    .option("--any-host", "with --open: any host may answer its pure methods")
    .option("-n, --name <name>", "the service's name (default: as for cell deploy)", parseDeployedName)
    .option("--json", "print { service, release, package, species, authority, isNew, mirrors, unconfirmed, install }")
    .action(async (path, { mirror, noMirror, name, open, anyHost, json }) => {
      if (anyHost && !open) throw new UsageError("--any-host is for open releases. Add --open");
      const registry = await import("../../lib/registry/mod.ts");
      const mirrors = noMirror ? [] : mirror?.map((text) => registry.mirrorText(text));
      await buildHere(readBuild(path, { tell: say }), { tell: say });
      const entry = sourceEntry(path, name);
      warn(await verifyPins([entry.file]));
      const { sayLacking, withProposal } = await import("./signed_history_update.ts");
      const { announceOpen, openTerms, sayClosed } = await import("./open_publication.ts");
      const terms = open && openTerms(anyHost === true);
      const publication = await withProposal(() =>
        registry.publishRelease({
          path,
          entry,
          mirrors,
          open: terms,
          buildCommand: selfCommand("__build"),
          trialCommand: selfCommand("__trial"),
          warn: (line) => warn([line]),
        })
      );
      const { release, isNew, isFirst, pushed, unconfirmed, failures, updated } = publication;
      const { service, species, authority } = release;
      const { installCommandLine } = await import("./install_command_line.ts");
      const install = installCommandLine(release, pushed);
      if (json) {
        await printJson({
          service,
          release: release.release,
          package: release.package,
          species,
          authority,
          isNew,
          mirrors: pushed,
          unconfirmed,
          install,
        });
      } else {
        const where = `pushed to ${counted(pushed.length, "mirror")}`;
        await printLines([
          `${service} ${release.release}: package ${release.package.slice(0, 8)}, signed by ${authority}, ${where}`,
        ]);
      }
      if (!isNew) say(`${service} is unchanged, so this is no new release`);
      const isUnpushed = pushed.length === 0 && failures.length > 0;
      if (pushed.length === 0 && !isUnpushed && !open) {
        say("only peers can fetch it, while this node is up; --mirror URL puts it into git");
      }
      for (const { name } of updated.filter((one) => !pushed.includes(one.name) && one.completed.has(service))) {
        say(`mirror ${name} got the source of ${service} too, because you have published ${service} there before`);
      }
      sayLacking(updated);
      if (isFirst) say("your keys are new. Move the authority's key off this machine: cell registry key export FILE");
      if (terms) await announceOpen(publication, terms.host);
      else sayClosed(publication);
      if (!json && !isUnpushed && !open) ["others install it with:", `  ${install}`].forEach((line) => say(line));
      if (failures.length === 0) return;
      const lines = [
        ...failures.map(({ message }) => message),
        "To push this release again, repeat the command with --mirror for each of these mirrors.",
      ];
      throw new OutcomeError(lines.join("\n"), EXIT.failed);
    });
}
