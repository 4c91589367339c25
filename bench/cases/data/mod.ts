/** The cost of `[cell.data]` on three nodes of this machine. Linux only. */
import type { Case } from "../../harness/mod.ts";
import { calls } from "./calls.ts";
import { defaultPragmas } from "./default_pragmas.ts";
import { FAILOVER_CASES } from "./failover.ts";
import { FILE_MEMORY_CASES } from "./file_memory.ts";
import { idleServices } from "./idle_services.ts";
import { KEY_CASES } from "./keys.ts";
import { LINE_CASES } from "./line.ts";
import { MANY_FILES_CASES } from "./many_files.ts";
import { newCopy, outages } from "./moves.ts";
import { nodeAtRest } from "./node_at_rest.ts";
import { POSTGRES_CASES } from "./postgres.ts";
import { programs } from "./programs.ts";
import { upload } from "./upload.ts";
import { WORKFLOW_CASES } from "./workflows.ts";

export const DATA_CASES: readonly Case[] = process.platform === "linux"
  ? [
    calls,
    defaultPragmas,
    programs,
    outages,
    ...FAILOVER_CASES,
    ...MANY_FILES_CASES,
    ...FILE_MEMORY_CASES,
    ...KEY_CASES,
    ...WORKFLOW_CASES,
    newCopy,
    ...LINE_CASES,
    upload,
    ...POSTGRES_CASES,
    nodeAtRest,
    idleServices,
  ]
  : [];
