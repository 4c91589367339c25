/**
 * The cases about shared memory: the rings alone beside C, then calls beside other frameworks and beside the same calls over
 * a Unix socket. Every case that goes through a service uses what a user has (the compiled executable, a client by
 * name), and fails when its calls took another transport than it is about.
 */
import type { Case } from "../../harness/mod.ts";
import { afterIdle } from "./after_idle.ts";
import { busy } from "./latency_on_busy_cores.ts";
import { call } from "./call.ts";
import { echo } from "./large_message_echo.ts";
import { rate } from "./rate.ts";
import { ring } from "./ring.ts";
import { stream } from "./stream.ts";
import { synchronous } from "./synchronous.ts";
import { tail } from "./tail.ts";

export const SHM_CASES: readonly Case[] = [ring, call, tail, synchronous, rate, stream, afterIdle, echo, busy];
