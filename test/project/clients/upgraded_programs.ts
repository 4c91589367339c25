import { CLIENT_PROGRAMS, type ClientProgram } from "../../release/fixtures/client_programs.ts";

/** The programs of an earlier release, built as CHANGELOG.md says for a client of this one. Their sources stay. */
export const UPGRADED_PROGRAMS: readonly ClientProgram[] = CLIENT_PROGRAMS.map((program) => ({
  ...program,
  command: program.command.replace("--edition 2021", "--edition 2024").replace("-std=c11", "-std=c23"),
}));
