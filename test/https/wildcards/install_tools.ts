/** Unpacks unbound and dig. */
import "../../delegation/install_tools.ts";
