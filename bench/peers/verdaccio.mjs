// Verdaccio on loopback, with its storage in the given folder and no registry behind it. Prints its port as JSON.
import process from "node:process";
import { runServer } from "verdaccio";

const [folder] = process.argv.slice(2);
const open = { access: "$all", publish: "$all" };
const server = await runServer({
  self_path: folder,
  configPath: `${folder}/config.yaml`,
  storage: `${folder}/storage`,
  uplinks: {},
  packages: { "**": open },
  web: { enable: false },
  log: { type: "stderr", format: "json", level: "fatal" },
});
server.listen(0, "127.0.0.1", () => console.log(JSON.stringify({ port: server.address().port })));
process.stdin.on("end", () => process.exit()).resume();
