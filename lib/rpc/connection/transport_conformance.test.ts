import { describeTransport } from "../testing/call_conformance.ts";
import { RELAYED, TRANSPORTS } from "../testing/test_transports.ts";

for (const transport of [...TRANSPORTS, RELAYED]) describeTransport(transport);
