/** The stories of this folder run the images of `cell add`. */
import "../import/add/install_tools.ts";
