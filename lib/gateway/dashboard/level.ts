/** The health of a service, instance or node. "off" means that it does not run and need not. */
export type Level = "ok" | "off" | "warn" | "bad";
