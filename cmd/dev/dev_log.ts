import { withoutColors } from "../../lib/base/mod.ts";
import { ALL_SERVICES, followLogs } from "../../lib/host/logs/mod.ts";
import { describeError } from "../command/report_error.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { StreamOutput } from "../terminal/stdout.ts";

/** Matches the agent's routine messages about a healthy release. Only `cell logs` shows them. */
const ROUTINE = /^(?:is up after |ended: exited with code 0$)/;

/**
 * The merged log of all services, with the service's name before each line. Service output goes to stdout, and Cell's
 * messages go to stderr.
 */
export class DevLog {
  #width = 0;

  /** Widens the column of service names to fit `name`. */
  fit(name: string): void {
    this.#width = Math.max(this.#width, name.length);
  }

  say(name: string, text: string): void {
    for (const line of text.split("\n")) say(`${stderrStyle().cyan(this.#prefix(name))} ${line}`);
  }

  error(name: string, error: unknown): void {
    this.say(name, describeError(error, "dev").join("\n").replace("error:", stderrStyle().red("error:")));
  }

  /** Prints the services' logs until `signal` aborts. For `roles` it prints only errors. */
  async follow(roles: readonly string[], signal: AbortSignal): Promise<void> {
    const output = new StreamOutput();
    const style = stdoutStyle();
    for await (const { instance, stream, text: raw } of followLogs(ALL_SERVICES, { signal })) {
      const name = instance.split("@")[0]!;
      const text = withoutColors(raw);
      if (stream !== "system") await output.writeData(`${style.cyan(this.#prefix(name))} ${text}\n`);
      else if (roles.includes(name) ? text.startsWith("error") : !ROUTINE.test(text)) this.say(name, text);
    }
    await output.end();
  }

  #prefix(name: string): string {
    return `${name.padEnd(this.#width)} |`;
  }
}
