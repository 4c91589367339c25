/**
 * The file that marks a `--target` of pip as completed by Cell, relative to that folder. The commands in any other
 * target name the Python of the machine that has installed them, and do not run on a node.
 */
export const PYTHON_ENVIRONMENT_MARK = "bin/cell-environment";
