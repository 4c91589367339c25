/**
 * Calls beside the fastest systems in compiled languages: iceoryx2 over shared memory, gRPC and NATS in Go.
 * docs/internals/benchmarks/peers.md says how each is set up, and what is not alike.
 */
import type { Case } from "../../harness/mod.ts";
import { betweenNodes, oneMachine } from "./go_grpc_and_nats.ts";
import { iceoryx2 } from "./iceoryx2.ts";

export const PEER_CASES: readonly Case[] = [iceoryx2, oneMachine, betweenNodes];
