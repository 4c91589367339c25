import { answerOrWarning } from "../../service/agent_client/mod.ts";
import type { FindingCode } from "../../service/findings/mod.ts";
import type { Reporter } from "./context.ts";

/** Emits a finding for each text. */
export function report(
  context: Reporter,
  code: FindingCode,
  service: string | undefined,
  texts: string | Iterable<string>,
): void {
  for (const text of typeof texts === "string" ? [texts] : texts) {
    context.emit({ kind: "finding", code, ...service !== undefined && { service }, text });
  }
}

/** Awaits a query about `service` that is needed only for advice. Its failure is a finding, and returns null. */
export function queryAdvice<Answer>(
  context: Reporter,
  service: string | undefined,
  question: string,
  query: Promise<Answer>,
): Promise<Answer | null> {
  return answerOrWarning(question, query, (text) => report(context, "advice-unavailable", service, text));
}

/** Emits the progress of one task. */
export class TaskProgress implements Disposable {
  constructor(private readonly reporter: Reporter) {}

  /** Replaces the task's text. Texts with the same `key` say the same. */
  update(text: string, key = text): void {
    this.reporter.emit({ kind: "progress", task: this, text, key });
  }

  /** Withdraws the text. */
  clear(): void {
    this.reporter.emit({ kind: "progress-ended", task: this });
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}
