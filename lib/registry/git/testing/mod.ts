export { git, GitServer, type Interference, PLAIN_GIT } from "./git_server.ts";
