import type { Effect, InstanceId } from "./effect.ts";
import type { CoreOptions } from "./core_options.ts";

/**
 * The context in which the supervisor's core handles one input. It holds the current time, and collects the effects
 * that the core emits.
 */
export class StepContext {
  readonly effects: Effect[] = [];

  constructor(readonly now: number, readonly options: CoreOptions, readonly random: () => number) {}

  emit(effect: Effect): void {
    this.effects.push(effect);
  }

  /** Emits a log event about an instance or a service. */
  tell(level: "info" | "warn" | "error", about: InstanceId | string, message: string): void {
    const { service, number } = typeof about === "string" ? { service: about, number: undefined } : about;
    this.effects.push({ kind: "event", service, number, level, message });
  }
}
