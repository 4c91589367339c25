/**
 * Keeps the agent and the roles small while they have little to do.
 *
 * The runtime compiles each function that has run often enough, however long that took. So within minutes it compiles
 * all periodic jobs of an idle process, whose private memory nearly doubles. A process _at rest_ therefore drops its
 * compiled code, and compiles only functions that run very often. Load ends the rest within seconds.
 *
 * A resting process does all its work as before, so no timeout and no outage depends on it. Workers with a user's code
 * never rest: that code runs as it would without Cell. Neither does the agent of a large cluster.
 */
export { mayAgentRest } from "./rest_policy.ts";
export { restWhenIdle } from "./rest_when_idle.ts";
