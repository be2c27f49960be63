/** The folder in which `khonsu start` keeps a user's nodes. It follows the system's conventions. */
import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";
import { CommandError } from "../failure.ts";

/**
 * KHONSU_HOME names another folder, for users without a home directory and for tests.
 * @throws CommandError `KHONSU_CONFIG_INVALID` if there is neither
 */
export function homeFolder(
  environment: Readonly<Record<string, string | undefined>> = process.env,
  platform: NodeJS.Platform = process.platform,
): string {
  const { KHONSU_HOME: own, LOCALAPPDATA: local, XDG_DATA_HOME: data } = environment;
  if (own !== undefined && own !== "") return own;
  if (platform === "win32") return join(local ?? join(userHome(), "AppData", "Local"), "khonsu");
  if (platform === "darwin") return join(userHome(), "Library", "Application Support", "khonsu");
  // The XDG base directory specification requires that relative paths are ignored.
  const base = data !== undefined && isAbsolute(data) ? data : join(userHome(), ".local", "share");
  return join(base, "khonsu");
}

function userHome(): string {
  try {
    if (homedir() !== "") return homedir();
  } catch {
    // The user has no account, as in some containers.
  }
  const message = "This user has no home directory: name a folder with --data or KHONSU_HOME";
  throw new CommandError(message, { code: "KHONSU_CONFIG_INVALID" });
}
