/**
 * The phase of a slot.
 *
 *     waiting ──spawn──▶ spawning ──pid──▶ starting ──registers──▶ up
 *      │  ▲                │                  │ timeout            │ hangs
 *      │  │                │ fails            ▼                    ▼
 *      │  └──back-off──────┴──────exit──── killing ◀───────────────┘
 *      │        │                             ▲
 *      │◀─≤30 s─┴─ 5 quick ──▶ crash-looping  │ timeout
 *      ▼                                      │
 *    (gone) ◀─────────────exit────────── draining ◀── starting, up: no longer wanted
 *
 * A process that is to take the place of others that have to end first goes from "starting" to "held" when it is ready to
 * run the service's code, and back to "starting" when the others have ended.
 *
 * A process may exit in any phase that has one. "spawning" cannot be drained: that follows as soon as there is a pid. A
 * slot without a process that is no longer wanted is gone at once.
 */
export type SlotPhase = "waiting" | "spawning" | "starting" | "held" | "up" | "draining" | "killing" | "crash-looping";
