/**
 * Runs `[cell] build`, for this machine or for the nodes of a deploy.
 *
 * **A placeholder asks for a build for each platform.** In a list of commands, those before the first placeholder run
 * once, with this machine's own tools. So a site's assets have the same names on all nodes. The other commands run for
 * each target (`build_target.ts`), and the caller packs the folder after each run. A single command has no
 * placeholders, because earlier releases passed its braces on.
 *
 * **The commands run in the user's folder.** The folders that they install into are set aside meanwhile
 * (`own_folders.ts`). Turned down: building in a copy, which loses workspaces, relative paths and the tools' caches.
 *
 * **Cell installs nothing itself.** It describes the machine (`own_machine.ts`) in the terms of uv, pip, npm, go and
 * docker, and compares the result with that machine (`native_fit.ts`). For Python it asks the tool of a lock file for
 * its packages (`python_locks.ts`), has pip act as on the nodes (`pip_for_nodes.ts`), and makes the installed folder
 * independent of this machine (`python_environment.ts`).
 */
export {
  type BuildTarget,
  imageTarget,
  type Interpreters,
  interpretersOf,
  joinTargets,
  machineTarget,
} from "./build_target.ts";
export { misfitOf } from "./native_fit.ts";
export { ownMachine } from "./own_machine.ts";
export { type Build, buildFor, buildHere, buildOnce, buildVariables, installForTypes, readBuild } from "./run_build.ts";
export { targetCommands } from "./target_commands.ts";
export { joinPackages, type TargetPackage } from "./join_packages.ts";
export { lockProjects } from "./project_mutex.ts";
