using Workerd = import "/workerd/workerd.capnp";

const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      modules = [(name = "rows.mjs", esModule = embed "rows.mjs")],
      compatibilityDate = "2025-01-01",
      durableObjectNamespaces = [(className = "Rows", uniqueKey = "rows", enableSql = true)],
      durableObjectStorage = (localDisk = "disk"),
      bindings = [(name = "ROWS", durableObjectNamespace = "Rows"), (name = "OBJECTS", fromEnvironment = "OBJECTS")],
    )),
    (name = "disk", disk = (writable = true)),
  ],
  sockets = [(name = "http", http = (), service = "main")],
);
