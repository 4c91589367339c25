import { UsageError } from "../../lib/base/mod.ts";
import type { DeployPreview } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { parseHosts } from "../../lib/package/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { collect } from "../options/repeatable.ts";
import { parseServiceName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { mirrorOption } from "./mirror_option.ts";
import { parsePublishedName } from "./published_name.ts";

/** `cell registry install` */
export function installCommand(): AnyCommand {
  return createSubcommand("install", "install a service of a trusted author", {
    description: "Install the newest release of a service, and the services that it calls. They run in the " +
      "sandbox, and sleep until they are called. Without a name, install the dependencies in this folder's cell.toml.",
    examples: [
      ["cell registry install exchange", "of the trusted author who has it"],
      ["cell registry install bob/exchange --as bob-exchange", "beside another author's"],
      ["cell registry install --update", "the newest releases, for cell.lock"],
    ],
    notes: "Packages come from the fastest source: a node of the cluster, a peer that the\n" +
      "DHT names, or a git mirror. Installing again updates; cell rm NAME uninstalls.",
  })
    .argument("[service]", "NAME, AUTHOR/NAME or KEY/NAME", parsePublishedName)
    .option("--as <name>", "its name on this node", parseServiceName)
    .addOption(mirrorOption("one more git repository to ask"))
    .option("-e, --env <name=value>", "set a variable, and keep the others; repeatable", collect)
    .option("--env-file <file>", "the same, NAME=VALUE lines of a file; repeatable; --env wins", collect)
    .option("--unset-env <name>", "remove a variable; repeatable", collect)
    .option("--host <name>", "a host name for its [cell.http], instead of those before; repeatable", collect)
    .option("--no-host", "take its host names away")
    .option("--port <number>", "open this port of its [cell.ports], instead of those before; repeatable", collect)
    .option("--no-port", "close its ports")
    .option("--update", "choose this folder's dependencies anew")
    .option("--force", "install it even if its event types do not fit")
    .option("--yes", "do not ask before an update loosens a protection")
    .option("--dry-run", "only say what would change")
    .option("--on <node>", ON_NODE)
    .option("--json", "print [{ name, authority, release, action, from, ... }]")
    .action(async (service, { update, force, yes, on, json, dryRun, ...given }) => {
      const { installReport } = await import("./install_report.ts");
      const previews: DeployPreview[] = [];
      const dryRunJson = () => previews.map(({ service: name, changes }) => ({ name, dryRun: true, changes }));
      if (service === undefined) {
        if (Object.keys(given).length > 0) throw new UsageError("which service? Name it: cell registry install NAME");
        const { installOfFolder } = await import("./install_dependencies.ts");
        const installed = await installOfFolder({
          node: on,
          isUpdate: update,
          isForced: force,
          asks: !yes,
          json,
          dryRun,
          previews,
        });
        if (json) return await printJson(dryRun ? dryRunJson() : installed ?? []);
        if (installed === undefined || (dryRun && previews.length > 0)) return;
        return await printLines(
          installed.length === 0
            ? ["all dependencies are installed, as cell.lock has them"]
            : installReport(installed, on),
        );
      }
      if (update) {
        throw new UsageError("--update is for the dependencies of a folder; a named service is always updated");
      }
      const { installByName, mirrorText } = await import("../../lib/registry/mod.ts");
      const { environmentOf } = await import("../options/env_options.ts");
      const { installer } = await import("./installer.ts");
      const ports = given.port === false ? [] : given.port?.map(parsePort);
      const installed = await installByName(service, {
        name: given.as,
        mirrors: (given.mirror ?? []).map((mirror) => mirrorText(mirror)),
        env: environmentOf(given),
        unsetEnv: given.unsetEnv,
        hosts: given.host === false ? [] : given.host && parseHosts(given.host, "--host"),
        ports,
        node: on,
        isForced: force,
        deploy: installer({ ...given, on, json, asks: !yes, ...dryRun && { dryRun } }, previews),
        warn: (line) => warn([line]),
      });
      const changesOf = (name: string) => previews.find((preview) => preview.service === name)?.changes ?? [];
      if (dryRun && previews.length === 0) say(`${service} is installed already`);
      if (!json) {
        await printLines(installReport(installed, on));
        const root = installed.find(({ isRoot }) => isRoot);
        if (root === undefined || dryRun) return;
        if (ports) await (await import("../deploy_output/port_addresses.ts")).sayPortAddresses(root.name, ports);
        if (!given.host) return;
        const { saySiteAddresses } = await import("../deploy_output/site_addresses.ts");
        await using agent = await connectToAgent({ node: on });
        return await saySiteAddresses(agent, [root.name], false);
      }
      await printJson(dryRun ? dryRunJson() : installed.map((one) => ({ ...one, changes: changesOf(one.name) })));
    });
}

function parsePort(text: string): number {
  if (/^\d{1,5}$/.test(text)) return Number(text);
  throw new UsageError(`--port: expected a public port such as 2222, found ${JSON.stringify(text)}`);
}
