import { writeFileSync } from "node:fs";
import { counted, OutcomeError, shellText } from "../../lib/base/mod.ts";
import {
  type Amendment,
  existingSigner,
  lineText,
  mirrorText,
  proposalText,
  type PushedHistory,
  SignaturesMissing,
} from "../../lib/registry/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";

/** The options of every `cell registry` command that appends to the user's own signed history of releases and keys. */
export interface AmendOptions {
  readonly mirror?: readonly string[] | undefined;
  readonly json?: true | undefined;
}

/**
 * Signs a change with this machine's keys, and reports the mirrors that it was pushed to. `done` returns the success
 * message.
 */
export async function amend(
  attempt: string,
  { mirror = [], json }: AmendOptions,
  change: (amendment: Amendment) => Promise<PushedHistory>,
  done: (outcome: PushedHistory) => string,
): Promise<void> {
  const amendment = { mirrors: mirror.map((text) => mirrorText(text)), signer: await existingSigner(attempt) };
  const outcome = await withProposal(() => change(amendment));
  const { history, pushed, failures, warnings } = outcome;
  warn(warnings);
  if (json) await printJson({ authority: history.authority, lines: history.lines.length, mirrors: pushed });
  else say(`${done(outcome)}; pushed to ${counted(pushed.length, "mirror")}`);
  sayLacking(outcome.updated);
  if (failures.length === 0) return;
  const advice =
    "cell registry alive pushes the history again. cell registry trust self --remove --mirror URL forgets a mirror.";
  throw new OutcomeError([...failures.map(({ message }) => message), advice].join("\n"), EXIT.failed);
}

/** Prints which services each mirror lacks, and how to add them. */
export function sayLacking(updated: PushedHistory["updated"]): void {
  for (const { name, lacking } of updated.filter((one) => one.lacking.length > 0)) {
    const command = `cell registry publish FOLDER --mirror ${shellText(name)}`;
    say(`mirror ${name} does not have ${lacking.join(", ")}. To add a service with its source: ${command}`);
  }
}

/**
 * Runs `sign`, which appends a record to the author's history. If the record needs more signatures, writes it to a
 * `.proposal` file in the working folder for the next signer. The command then fails, since nothing is published yet.
 */
export async function withProposal<T>(sign: () => Promise<T>): Promise<T> {
  try {
    return await sign();
  } catch (error) {
    if (!(error instanceof SignaturesMissing)) throw error;
    const file = `${proposalText(error.proposal).replaceAll(" ", "-")}.proposal`;
    writeFileSync(file, lineText(error.proposal));
    throw new OutcomeError(
      `${error.message}. Give ${file} to another signer, who runs: cell registry key sign ${shellText(file)}`,
      EXIT.failed,
    );
  }
}
