/**
 * The number of an application's services about which a command asks the agent concurrently. Over `--remote`, each
 * question takes a round trip. A larger number delays each answer of a slow node by the work for the others.
 */
export const SERVICES_AT_ONCE = 16;
