/** The recipes that build and start a program, one for each language. */
export { buildBeforeImage, javaBuildTexts } from "./java.ts";
export { LANGUAGE_KINDS, MKDOCS_KIND } from "./languages.ts";
export { PLATFORM_KINDS, PROCFILE } from "./procfile.ts";
export { fixedHostsTodos } from "./python_django.ts";
export { positionOf, readSources, type Source, unreadSourceTodos } from "./sources.ts";
export { commandOf } from "./command_line.ts";
export { commandSecretTodos, ENV_FILES } from "./service_proposal.ts";
export { usedFolders, workspaceOf } from "./workspace.ts";
