/** Publishes delayed events and handles them, so that one clock tells how late they are. */
import { event, method } from "cell";

const reminder = event<{ dueAtMs: number }>("reminder");
const lateMs: number[] = [];

/** The handler. */
export const remind = method(
  { on: "reminder" },
  ({ dueAtMs }: { dueAtMs: number }): void => void lateMs.push(Date.now() - dueAtMs),
);

/** Publishes an event for each of `count` milliseconds from `fromMs` on. */
export async function plan(fromMs: number, count: number): Promise<void> {
  const times = Array.from({ length: count }, (_, index) => fromMs + index);
  await Promise.all(times.map((dueAtMs) => reminder.later({ dueAtMs }, { at: new Date(dueAtMs) })));
}

/** How late each event has come. */
export function lateness(): number[] {
  return lateMs;
}
