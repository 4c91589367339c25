const PORT_VARIABLE = /\$PORT\b|\$\{PORT(?::?-\d+)?\}/g;
const PORT_OPTION = /(\s(?:-p|--port|--server\.port)[ =])\d+\b/g;
const LISTEN_ADDRESS = /(\s(?:-b|--bind|--listen|-S|runserver)[ =]["']?)(?:[\w.*]*|\[::\]):(?:\d+|\{port\})/g;
/** Matches an option whose value is a port, or an address of this machine. `-D` starts a property of Java. */
const ADDRESS_OPTION =
  /(?<=\s)((?:-D|--?)?([a-zA-Z][\w.-]{0,40})[ =]["']?)((?:0\.0\.0\.0|127\.0\.0\.1|localhost|\*|\[::1?\])?:)?(?:\d{2,5}|\{port\})(?![^\s"'])/g;
/** Matches the names of options that mention no other server, as `--db-port` does. */
const OWN_NAME = /^(?:(?:web|http|server|listen|bind|address|addr|hosts?|port)[-_.]?)+$/i;
const LISTENING_NAME = /http|listen|bind|addr|port/i;
const EVERY_HOST = /^(?:0\.0\.0\.0|\*|\[::\])?:$/;

/** Replaces the address at which a server's command line listens with Cell's placeholders. */
export function withAssignedAddress(line: string): string {
  // An earlier step may name the port of a database.
  return line.replace(PORT_VARIABLE, "{port}").replace(/\bPORT=\S+ +/g, "").replace(
    /(?<=^|[&;])[^&;]*$/,
    (server) =>
      withOtherOption(server.replace(PORT_OPTION, "$1{port}").replace(LISTEN_ADDRESS, "$1{host}:{port}"))
        .replace("0.0.0.0", "{host}"),
  );
}

/** Recognizes the address by the words of its option, such as `--web.listen-address`. Only one option gets the port. */
function withOtherOption(server: string): string {
  let hasPort = server.includes("{port}");
  return server.replace(ADDRESS_OPTION, (option, start: string, name: string, host: string = "") => {
    const isOwn = OWN_NAME.test(name) && (LISTENING_NAME.test(name) || EVERY_HOST.test(host));
    const isBacklog = name === "listen" && server.includes("uwsgi");
    if (!isOwn || isBacklog || (hasPort && !option.endsWith("{port}"))) return option;
    hasPort = true;
    return `${start}${host && "{host}:"}{port}`;
  });
}
