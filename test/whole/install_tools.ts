/**
 * The story needs the tools of the journey, and unbound and dig.
 *
 * @takes 200 seconds
 */
import "../journey/install_tools.ts";
import "../delegation/install_tools.ts";
