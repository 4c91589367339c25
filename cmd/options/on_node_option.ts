/** The help text of `--on NODE`. */
export const ON_NODE = "do it on another node of the cluster: its name or id";
