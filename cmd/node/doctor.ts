import { type CheckStatus, examineMachine } from "../../lib/doctor/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { FLEET_CHECKS } from "./doctor_fleet_checks.ts";
import { printJson, printLines } from "../terminal/stdout.ts";

/** `cell doctor` */
export function command(): AnyCommand {
  return createCommand("doctor", {
    description: "Check what this machine and the home of Cell lack, and say what to do about it.",
    examples: [
      ["cell doctor", "one line per check"],
      ["cell doctor --json", "an array of { name, status, found, advice }"],
      ["CELL_HOME=/srv/cell cell doctor", "another home"],
    ],
    notes: "Exit code 1 if a check failed. With only warnings, services work with limits.",
  })
    .option("--json", "print an array of objects")
    .action(async ({ json }) => {
      const style = stdoutStyle();
      const marks: Record<CheckStatus, string> = {
        ok: style.green("ok  "),
        warn: style.yellow("warn"),
        fail: style.red("FAIL"),
      };
      const findings = [];
      for await (const finding of examineMachine(FLEET_CHECKS, selfCommand)) {
        findings.push(finding);
        if (json) continue;
        await printLines([
          `${marks[finding.status]}  ${finding.name.padEnd(16)}  ${finding.found}`,
          ...(finding.advice?.split("\n") ?? []).map((line) => `      ${"".padEnd(16)}  ${style.bold(line)}`),
        ]);
      }
      if (json) await printJson(findings);
      if (findings.some(({ status }) => status === "fail")) process.exitCode = EXIT.failed;
    });
}
