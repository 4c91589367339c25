import { Option } from "@commander-js/extra-typings";
import { UsageError } from "../../lib/base/mod.ts";
import { type RoutingOptions, routingProblem, strategyNamed } from "../../lib/rpc/routing/mod.ts";

/** `--strategy`, for commands that call a service. */
export function strategyOption(): Option<"--strategy <name>", undefined, undefined, RoutingOptions["strategy"]> {
  return new Option("--strategy <name>", "how to choose an instance, such as round-robin")
    .argParser((text) => checked("strategy", strategyNamed(text) ?? text));
}

/** `--priority`, for commands that call a service. */
export function priorityOption(): Option<"--priority <level>", undefined, undefined, RoutingOptions["priority"]> {
  return new Option("--priority <level>", "low, medium, high or critical; low is shed first")
    .argParser((text) => checked("priority", text.toLowerCase()));
}

/** Converts `--strategy` and `--priority` to client options. */
export function routingOf(
  { strategy, priority }: { strategy?: RoutingOptions["strategy"]; priority?: RoutingOptions["priority"] },
): { routing: RoutingOptions } {
  return { routing: { ...(strategy && { strategy }), ...(priority && { priority }) } };
}

function checked<Name extends keyof RoutingOptions>(name: Name, value: string): RoutingOptions[Name] {
  const problem = routingProblem(name, value);
  if (problem !== undefined) throw new UsageError(`--${name}: ${problem}`);
  return value as RoutingOptions[Name];
}
