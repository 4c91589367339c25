/**
 * Builds images of PostgreSQL 15 and 18 from conda-forge, and of Redis and MariaDB from Debian's packages.
 *
 * @takes 60 seconds
 */
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { installDebianImages } from "../../images/kit/mod.ts";
import { IMAGE_RECIPES, IMAGES_FOLDER } from "./images.ts";

if (!lacksTools("micromamba")) await installDebianImages(IMAGE_RECIPES, IMAGES_FOLDER);
