import { counted } from "../../lib/base/mod.ts";
import { describeMethod } from "../../lib/schema/mod.ts";
import { endProcess, type RunningService } from "../../lib/service/mod.ts";
import { withoutProxyMethods } from "../../lib/service/proxy_protocol/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { stderrStyle } from "../terminal/color.ts";
import { type ExampleFacts, firstExample } from "../call/example_call.ts";
import { say } from "../terminal/stderr.ts";

/** The maximum number of methods that the banner lists. The rest are only counted. */
const METHODS_SHOWN_MAX = 10;

/** Prints that a service or role is ready, and how to call it. `address` is where it answers HTTP or TCP. */
export function announce({ name, schema: served }: RunningService, facts: ExampleFacts, address?: string): void {
  const style = stderrStyle();
  const schema = withoutProxyMethods(served);
  const names = Object.keys(schema.methods);
  const count = counted(names.length, "method");
  const ready = `${style.bold(style.green(name))} is ready${address === undefined ? "" : ` at ${address}`}`;
  if (names.length === 0) return say(`${ready} (pid ${process.pid})`);
  say(`${ready}: ${count}, species ${served.species}, pid ${process.pid}`);
  for (const method of names.slice(0, METHODS_SHOWN_MAX)) {
    const found = schema.methods[method]!;
    say(`  ${found.macro ? `@expand ${name}.${method}` : describeMethod(method, found, schema.types)}`);
  }
  if (names.length > METHODS_SHOWN_MAX) {
    say(style.dim(`  and ${names.length - METHODS_SHOWN_MAX} more: cell describe ${name}`));
  }
  const example = firstExample(name, schema, facts);
  if (example !== undefined) say(style.dim(`Try: ${example}`));
}

/**
 * Exits when the service has stopped. The exit code is a failure if it stopped because callers could no longer find it.
 */
export async function endWith(service: RunningService, log: (line: string) => void): Promise<void> {
  await service.stopped;
  if (service.lost !== undefined) process.exit(EXIT.failed);
  await endProcess(service.drainTimeoutMs, log);
}
