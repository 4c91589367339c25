import { UsageError } from "../../lib/base/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { Invocation } from "./invocation.ts";
import { routeLines } from "./route_lines.ts";
import { routeSamples } from "./route_sampler.ts";
import { routingOf, strategyOption } from "../options/routing_flags.ts";
import { parseCalledName } from "../options/service_name.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { stdoutWidth } from "../terminal/tty.ts";
import { watchFrames } from "../terminal/live_redraw.ts";
import { whichService } from "./missing_operand_errors.ts";

/** The maximum number of instances in the table. */
const SHOWN_MAX = 64;

/** `cell route` */
export function command(): AnyCommand {
  return createCommand("route", {
    description: "Show a service's instances as a caller here sees them, and which share of the calls each gets.",
    examples: [
      ["cell route hello", "look for a second; calls no method"],
      ["cell route hello --watch", "live, beside cell bench"],
      ["cell route hello greet name=World", "really call, and see who fails"],
    ],
    notes: "While others call the service, SHARE is the part of their calls that an instance\n" +
      "took. Otherwise, and with a method, it is the part of this command's own picks.\n" +
      "Each caller has its own breakers: only calls of a method can open those here.",
  })
    .usage("<service> [method] [args...] [options]")
    .argument("[service]", "the service's name", parseCalledName)
    .argument("[method]", "a method to call repeatedly")
    .argument("[args...]", "arguments as for `cell call`")
    .addOption(strategyOption())
    .option("-w, --watch", "go on showing it, every second")
    .option("--json", "print an object; with --watch one line for each second")
    .action(async (serviceName, methodName, words, { watch, json, ...flags }) => {
      if (serviceName === undefined) throw await whichService();
      await using service = await connectService(serviceName, {
        routing: { ...routingOf(flags).routing, subset: SHOWN_MAX },
      });
      const invocation = methodName === undefined ? undefined : await Invocation.prepare(service, methodName, words);
      if (invocation !== undefined && invocation.stdin !== "unused") {
        throw new UsageError('"-" reads stdin once; give the arguments themselves');
      }
      const values = routeSamples(service, invocation?.repeated());
      if (watch) {
        return await watchFrames({ values, lines: routeLines, changeKey: JSON.stringify, asJson: json === true });
      }
      const { value: sample } = await values.next();
      await values.return();
      await (json ? printJson(sample) : printLines(routeLines(sample!, stdoutWidth(), stdoutStyle())));
    });
}
