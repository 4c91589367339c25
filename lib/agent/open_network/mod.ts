/**
 * This node's part in the open network: it hosts, lends, seeds and calls services. `lib/open` does the work, and each
 * file here loads that module only when a user has turned its step on.
 */
export { CallAdapter } from "./call_adapter.ts";
export { HostAdapter } from "./host_adapter.ts";
export { LendAdapter } from "./lend_adapter.ts";
export { startSeeding } from "./seed_adapter.ts";
