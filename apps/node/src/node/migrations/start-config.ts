/**
 * Converts the configuration that an earlier `khonsu start` wrote into a node's folder. That file is stored
 * data, unlike a configuration that a user wrote, so it has to open although settings have been renamed.
 */
import { type Document, isMap, isScalar } from "yaml";

/** The first line of the configuration, which also tells its format. Format 1 had no number. */
export const HEADING =
  " Made by khonsu start (format 2). khonsu serve --config runs the same node with this file.";
const HEADING_1 = / Made by khonsu start\. .*/;

const RENAMED: readonly (readonly [group: readonly string[], former: string, current: string])[] = [
  [[], "found", "bootstrap"],
  [["placement"], "restMs", "cooldownMs"],
  [["tls"], "peerAuthority", "peerCa"],
  [["tls"], "clientAuthority", "clientCa"],
  [["consensus", "tls"], "authority", "ca"],
];

/** Gives the settings of a file of `khonsu start` their current names. Any other file stays as it is. */
export function renameSettings(settings: Document): void {
  if (!settings.commentBefore?.includes("Made by khonsu start")) return;
  for (const [path, former, current] of RENAMED) {
    const group = settings.getIn(path);
    if (!isMap(group) || group.has(current)) continue;
    for (const { key } of group.items) if (isScalar(key) && key.value === former) key.value = current;
  }
  if (settings.get("pages") === "everybody") settings.set("pages", "public");
}

/**
 * Converts a configuration of format 1 to format 2. Releases up to 0.5.0 wrote their default `pages: public`
 * into that of each node that joined on the same machine, where it would now pass for the user's choice.
 *
 * @returns whether the configuration had format 1
 */
export function convertFormat1(settings: Document): boolean {
  const heading = settings.commentBefore ?? "";
  if (!HEADING_1.test(heading)) return false;
  renameSettings(settings);
  settings.commentBefore = heading.replace(HEADING_1, HEADING);
  if (settings.get("pages") === "public") settings.delete("pages");
  return true;
}
