export { git, GitServer, PLAIN_GIT } from "./git_server.ts";
