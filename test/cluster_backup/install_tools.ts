/**
 * Installs a server of S3, a registry and an image of PostgreSQL.
 *
 * @takes 60 seconds
 */
import "../data/install_tools.ts";
import "../import/add/install_tools.ts";
