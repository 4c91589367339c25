/** The input and the output of every kind of project: the folder that it reads, and the settings that it proposes. */
export { ProjectFolder, validName } from "./project_folder.ts";
export {
  type OtherFile,
  type ProjectKind,
  type Proposal,
  SERVICES_FOLDER,
  type Setting,
  setting,
  type SettingsFile,
  type SettingValue,
  STAY_UP,
  STAY_UP_LINE,
  type Todo,
} from "./proposal.ts";
export { tomlText, tomlValue } from "./toml_text.ts";
