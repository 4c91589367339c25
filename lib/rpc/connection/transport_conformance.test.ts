import { seedCount } from "../../base/testing/mod.ts";
import { describeTransport } from "../testing/call_conformance.ts";
import { RELAYED, TRANSPORTS } from "../testing/test_transports.ts";

// The transports between machines come last, and cost the most.
const ALL = [...TRANSPORTS, RELAYED];
for (const transport of ALL.slice(0, seedCount(3, ALL.length, ALL.length))) describeTransport(transport);
