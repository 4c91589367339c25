/**
 * The tutorials need pebble, and the recipes an image of PostgreSQL.
 *
 * @takes 120 seconds
 */
import "../https/install_tools.ts";
import "../import/add/install_tools.ts";
