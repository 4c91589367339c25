/** Builds and uploads a package, and makes the request for it. `carry_over.ts` says which settings a deploy keeps. */
export { buildReleases, prepareSources } from "./build.ts";
export { InheritedGuards } from "./inherited_guards.ts";
export { assertImagesKept } from "./kept_image.ts";
export { checkNativeCode } from "./native_check.ts";
export { type NodeMachine, nodeMachines } from "./node_machines.ts";
export { requestOf, sizeOf } from "./request.ts";
export { breakingError, namingBreaks, refusalOf, startRole } from "./submit.ts";
export { unreadAppEnvFiles } from "./unread_env_file.ts";
export { sendPackage, storedFiles } from "./upload.ts";
export { askOfDeployed, deployedImports } from "./deployed_package.ts";
