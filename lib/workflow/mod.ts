/**
 * Workflows: functions that go on through restarts, deploys and failovers. `docs/services/workflows.md` is the manual.
 *
 * **A run is its journal.** The engine stores a run's arguments, and the outcome of each step under the step's name. To
 * go on, it calls the function from its beginning, and answers each stored step from the journal. One such call is an
 * *execution*. It ends when the function does, or when all that it awaits is a time or a signal. A waiting run is soon
 * only rows, and its next time is an entry of an index.
 *
 * **The journal is one SQLite file in the data folder**, so `[cell.data]` gives it one owner, copies, failover and
 * backups. All writes of one turn of the event loop share a transaction, and all that wait share a sync of the gate.
 *
 * **Invariants.**
 * - A step begins only when the copies have all earlier outcomes, and the row that says that it has begun. So no effect
 *   depends on a result that a failover could lose.
 * - A step's outcome, a start and a signal are stored only when the copies have the service's earlier writes to other
 *   files. Files are copied and synced one by one, so the journal could otherwise outlive a write that it has followed.
 * - A row of a run that has work to do is due. An execution that breaks off, in whatever way, leaves it so. Recovery is
 *   therefore no separate code: the timer finds the run.
 * - Outcomes reach the function in the order in which they were stored, so a `Promise.race` has the same winner in every
 *   execution.
 * - A mistake in the program, such as a repeated name, fails the run without a throw. A `catch` would take it for a
 *   failed step, and refund an order that was shipped.
 *
 *     engine.ts             starts runs, keeps signals, and decides which runs execute
 *     execution.ts          one execution: replays steps, and runs those that are new
 *     waiting_steps.ts      the order in which its sleeps and waits end
 *     paused_executions.ts  spares a long run the replay after a short wait
 *     attempt.ts            one attempt of a step, with its timeout
 *     journal.ts            the file's format and its transactions; `run_table.ts` has the engine's queries
 *     operator.ts           lists, retries and cancels runs for `requests.ts`
 *     misfits.ts            compares what runs have stored with another release
 *
 * **Turned down.** Replay by position, as Temporal does it: every edit would break the waiting runs. A delayed event for
 * each timer: the agent would hold a second copy of every waiting run. The wire's codecs for results: they need a type,
 * and a step may return `any`.
 */
export { type Clock, Engine, type EngineOptions } from "./engine.ts";
export { currentExecution, type WorkflowDefinition } from "./execution.ts";
export { operatorRequests } from "./operator.ts";
export type * from "./requests.ts";
