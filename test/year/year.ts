import { until } from "../harness/mod.ts";
import type { YearEvent } from "./calendar.ts";
import { hasRepeatedProblem, isOneAlarmAtMost, unresolved } from "./notifications.ts";
import type { Production } from "./production.ts";
import type { Period } from "./report.ts";
import { PATIENCE_MS } from "./year_stage.ts";

/** Plays events one after the other, and checks the notifications from each accident to the next. */
export class Year {
  readonly periods: Period[] = [];
  #messagesChecked = 0;
  #messagesForgotten = 0;

  constructor(private readonly production: Production, private readonly seed: number) {}

  async play({ kind, isAccident = false, play }: YearEvent): Promise<void> {
    const { production } = this;
    if (isAccident) await this.play({ kind: "nothing", play: () => this.#beforeAccident() });
    console.log(`${new Date().toISOString()} seed ${this.seed}: ${kind}`);
    this.periods.push({ kind, isAccident, startedAtMs: Date.now() });
    await play();
    if (isAccident) await production.untilRedundant();
    await Promise.all(production.clients.map((client) => client.settle()));
    if (isAccident) await production.findLostWrites();
  }

  async untilAllClear(): Promise<void> {
    const { faults, stage: { webhook: { messages } } } = this.production;
    const since = (): string[] => messages.slice(this.#messagesChecked);
    await until(() => unresolved(since()).length === 0, "the all-clear", PATIENCE_MS).catch(() => {});
    const accident = this.periods.findLast(({ isAccident }) => isAccident)?.kind;
    const isRight = accident === undefined ? since().length === 0 : isOneAlarmAtMost(since());
    if (!isRight) faults.push(`the messages after ${accident ?? "the start"}:\n${since().join("\n--\n")}`);
    this.#messagesChecked = messages.length;
  }

  /** The accidents are minutes apart instead of weeks. A new webhook keeps Cell from treating them as flapping. */
  async #beforeAccident(): Promise<void> {
    const { stage } = this.production;
    await this.untilAllClear();
    if (!hasRepeatedProblem(stage.webhook.messages.slice(this.#messagesForgotten))) return;
    await stage.replaceWebhook();
    this.#messagesForgotten = this.#messagesChecked;
  }
}
