import type { KeepAnswer } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { DeployEvent, Reporter } from "../model/mod.ts";
import { hasWorker, type VerifiedPlan } from "./verify_deploy.ts";

/** Passes events on, but holds back those that the verification may correct: that a new service is up, and the outcome. */
export class HeldResults {
  readonly #held: DeployEvent[] = [];
  /** The services whose "up" waits. The servers of an application do not, because their lines show its progress. */
  readonly #waiting: readonly string[];

  constructor(
    private readonly next: Reporter["emit"],
    { services, options }: Pick<VerifiedPlan, "services" | "options">,
  ) {
    this.#waiting = services.filter((one) =>
      options.dataFrom || hasWorker(one) || (one.action === "create" && !one.isInApp)
    )
      .map(({ built }) => built.service);
  }

  readonly emit: Reporter["emit"] = (event) => {
    const isHeld = event.kind === "up" ? this.#waiting.includes(event.answer.service) : event.kind === "outcome";
    return isHeld ? void this.#held.push(event) : this.next(event);
  };

  /** Drops the held events, because their services are still to be started. Returns the answers of their releases. */
  withdraw(): KeepAnswer[] {
    return this.#held.splice(0).flatMap((event) => event.kind === "up" ? [event.answer] : []);
  }

  /** Emits the held events, corrected by the verification's findings. */
  async release(findings: readonly KnownFinding[] = []): Promise<void> {
    for (const event of this.#held.splice(0)) {
      await this.next(findings.length === 0 ? event : corrected(event, findings));
    }
  }
}

function corrected(event: DeployEvent, findings: readonly KnownFinding[]): DeployEvent {
  if (event.kind === "outcome") return { ...event, outcome: { ...event.outcome, findings } };
  if (event.kind !== "up") return event;
  const isCrashing = findings.some(({ code, service }) =>
    code === "keeps-crashing" && service === event.answer.service
  );
  return { ...event, isCrashing };
}
