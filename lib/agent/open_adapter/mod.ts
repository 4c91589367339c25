/** Connects `lib/open` with the agent. Each adapter loads that module only when a user has turned its step on. */
export { CallAdapter } from "./call_adapter.ts";
export { HostAdapter } from "./host_adapter.ts";
export { LendAdapter } from "./lend_adapter.ts";
export { startSeeding } from "./seed_adapter.ts";
