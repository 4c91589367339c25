import { STOPPED_NOTE } from "../../lib/service/agent_api/mod.ts";
import { connectNucleus, type NucleusClient } from "../../lib/service/agent_client/mod.ts";
import { counted } from "../../lib/base/mod.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { type AnyCommand, createCommand, type Program } from "../cli/command.ts";
import { parseInstances } from "../options/count.ts";
import { dismissRole } from "./dismiss_role.ts";
import { meansCluster } from "./kept/ask_fleet.ts";
import { scaleKept } from "./kept/change_kept.ts";
import { followService } from "./follow_service.ts";
import { ON_NODE, onNode, onOption } from "../options/on_node.ts";
import { scalingCall } from "./scaling_call.ts";
import { boundsText, scalingLines } from "./scaling_lines.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { UsageError } from "../cli/usage_error.ts";
import { sayingWhere } from "../node/where_else.ts";

/** `cell scale` */
export function command(program: Program): AnyCommand {
  return createCommand("scale", {
    description: "Change how many instances of a deployed service run. The least busy ones end " +
      "first: their calls get up to 15 minutes, streams 8 s.",
    examples: [
      ["cell scale hello 5", "returns when five answer"],
      ["cell scale hello 0", "none; the next call starts one"],
      ["cell scale hello --auto", "follows its targets in cell.toml again"],
      ["cell scale hello --why", "the load, the target, the last decisions"],
    ],
    notes: "For a service that the cluster keeps, the count is that of all nodes together.",
  })
    .argument("<service>", "a deployed service", parseDeployedName)
    .argument("[count]", "how many instances; it ends scaling by load", parseInstances)
    .option("--auto", "let the load decide the number again")
    .option("--why", "explain the number")
    .option("--json", "with --why: print { service, mode, wanted, gauges, ... }")
    .option("-d, --detach", "do not wait until it is done")
    .option("--on <node>", ON_NODE)
    .action(async (service, count, { auto, why, json, detach, on }) => {
      const asked = [count !== undefined, auto, why].filter(Boolean).length;
      if (asked === 0) {
        throw new UsageError(
          "missing required argument 'count'. Write `cell scale <service> <count>`, --auto or --why",
        );
      }
      if (asked > 1) throw new UsageError("a count, --auto and --why exclude each other: give one of them");
      if (json && !why) throw new UsageError("--json belongs to --why");
      if (count === undefined) return await (why ? explain(service, on, json) : free(service, on));
      await using nucleus = await connectNucleus({ node: on });
      if (await meansCluster(nucleus, service, on)) {
        await scaleKept(nucleus, service, count, detach);
        return await tellIfFixed(nucleus, service, on);
      }
      // With none, a role is only stopped: its instances come back.
      if (count > 0) await dismissRole(program, nucleus, service, on, count);
      await sayingWhere(service, on, () => nucleus.scale(service, count));
      if (!detach) await followService(nucleus, service);
      say(`${service}: ${counted(count, "instance")}${detach ? " wanted" : ""}${onNode(on)}`);
      await tellIfFixed(nucleus, service, on);
    });
}

async function explain(service: string, on: string | undefined, isJson: boolean | undefined): Promise<void> {
  await using nucleus = await connectNucleus({ node: on });
  const report = await sayingWhere(
    service,
    on,
    () => scalingCall(`asking how ${service} scales`, () => nucleus.scaling(service)),
  );
  await (isJson ? printJson(report) : printLines(scalingLines(report, stdoutStyle(), new Date())));
}

async function free(service: string, on: string | undefined): Promise<void> {
  await using nucleus = await connectNucleus({ node: on });
  await sayingWhere(service, on, () => scalingCall(`scaling ${service}`, () => nucleus.scaleByLoad(service)));
  const report = await nucleus.scaling(service);
  say(`${service} follows its load${onNode(on)}: ${boundsText(report)}`);
  if (report.notes.includes(STOPPED_NOTE)) say(`It stays stopped. To start it: cell restart ${service}${onOption(on)}`);
}

/** An agent of an earlier version has no answer, and scales nothing by load. */
async function tellIfFixed(nucleus: NucleusClient, service: string, on: string | undefined): Promise<void> {
  const report = await nucleus.scaling(service).catch(() => undefined);
  if (report?.mode === "fixed") {
    say(`The number is fixed. To follow the load again: cell scale ${service} --auto${onOption(on)}`);
  }
}
