/**
 * Marks a release that was installed from elsewhere, among its stored variables. The value says where it came from. Such a
 * release sees only its own files, and its package can neither turn the sandbox off nor open paths.
 */
export const INSTALLED_VARIABLE = "CELL_INSTALLED";
