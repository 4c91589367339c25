import { createReadStream, openSync } from "node:fs";
import { counted, formatSize, nameList, parseSizeBytes, UsageError } from "../../lib/base/mod.ts";
import type { BundleReport } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, createSubcommand } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { saveBundle } from "./save_bundle.ts";

const JSON_FIELDS = "print { node, bytes, events, records, packages, ... }";

/** `cell bundle` */
export function command(): AnyCommand {
  return createCommand("bundle", {
    description: "Carry events, deploys and secrets in a file to a member that no link reaches. Bundles may be lost, " +
      "repeated or out of order.",
    examples: [
      ["cell bundle export --for mars out.bundle", "what mars lacks"],
      ["cell bundle import out.bundle", "on mars; then send one back"],
    ],
    notes: "See `cell help guide far-links`.",
  }).helpCommand(false).addCommand(exportCommand()).addCommand(importCommand());
}

function exportCommand(): AnyCommand {
  return createSubcommand("export", "write what another node lacks into a file", {
    description: "Write all that a node lacks, as far as its last bundle tells. Only that node can read the file. " +
      "Events are repeated until a bundle back acknowledges them.",
    examples: [["cell bundle export --for mars --max-size 50KB out.bundle", "the most urgent first"]],
  })
    .argument("<file>", "a new file, or an earlier bundle to replace")
    .requiredOption("--for <node>", "the receiver: its name or id")
    .option("--max-size <size>", "leave out what does not fit, such as 50KB", parseSize)
    .option("--json", JSON_FIELDS)
    .action(async (file, { for: node, maxSize = null, json }) => {
      await using agent = await connectToAgent();
      const report = await saveBundle(file, agent.exportBundle(node, maxSize));
      if (json) await printJson(report);
      say(`${file}: ${formatSize(report.bytes)} for ${report.node}, with ${contentsOf(report) || "no news"}`);
      if (report.eventsLeft > 0) say(`${counted(report.eventsLeft, "event")} did not fit`);
      warn(report.warnings);
    });
}

function importCommand(): AnyCommand {
  return createSubcommand("import", "apply a bundle that was made for this node", {
    description:
      "Verify a bundle and apply it. A second import changes nothing, and a damaged bundle is refused whole.",
    examples: [["cell bundle import in.bundle", "then export one for its sender"]],
  })
    .argument("<file>", "a file of cell bundle export")
    .option("--json", JSON_FIELDS)
    .action(async (file, { json }) => {
      const bytes = createReadStream(file, { fd: openSync(file, "r") });
      await using agent = await connectToAgent();
      const report = await agent.importBundle(bytes);
      if (json) await printJson(report);
      say(`${file}: from ${report.node}, ${contentsOf(report) || "nothing new"}`);
      if (report.eventsLeft > 0) {
        say(
          `${counted(report.eventsLeft, "event waits", "events wait")} for earlier ones, which a later bundle repeats`,
        );
      }
      warn(report.warnings);
    });
}

function contentsOf({ events, acknowledged, records, packages, sealedFiles, isRenewal }: BundleReport): string {
  return [
    events > 0 && counted(events, "event"),
    acknowledged > 0 && counted(acknowledged, "acknowledgement"),
    records > 0 && counted(records, "record"),
    packages.length > 0 && `the code of ${nameList(packages)}`,
    sealedFiles > 0 && "variables and secrets",
    isRenewal && "a new certificate",
  ].filter((text) => text !== false).join(", ");
}

function parseSize(text: string): number {
  const bytes = /^\d+B?$/i.test(text) ? parseInt(text) : parseSizeBytes(text);
  if (bytes === undefined) throw new UsageError(`expected a size such as 50KB or 2MB, found "${text}"`);
  return bytes;
}
