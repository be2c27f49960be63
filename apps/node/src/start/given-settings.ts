/**
 * The settings that the user gives `khonsu start`, as flags and in the environment. A relative path in them
 * is looked up in the node's folder, like a path in its configuration, and otherwise in the current folder.
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { settingsIn } from "../node/config/overrides.ts";

/** The folder and the options of the command determine these settings. */
const OF_THE_FOLDER: ReadonlySet<string> = new Set(["node", "data", "join", "listen.host", "listen.port"]);
const PATHS =
  /^(tokens|secretFile|plugin|app\.module|users\.keyFile|tls\..*|consensus\.(passwordFile|tls\..*))$/;

/** @returns all of them as "path=value", in increasing order of precedence */
export function givenSettings(
  flags: readonly string[],
  folder: string,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): string[] {
  const variables = settingsIn(environment).filter((setting) => !OF_THE_FOLDER.has(setting.split("=")[0]!));
  return [...variables, ...flags].map((setting) => withWholePath(setting, folder));
}

function withWholePath(setting: string, folder: string): string {
  const equals = setting.indexOf("=");
  const [name, path] = [setting.slice(0, equals), setting.slice(equals + 1)];
  if (!PATHS.test(name) || path === "" || existsSync(join(folder, path))) return setting;
  return `${name}=${resolve(path)}`;
}
