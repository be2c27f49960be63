/** The earlier names of settings. They work in files, in the environment, in flags and in `startNode`. */

import type { z } from "zod";
import { NodeError } from "./node/config/errors.ts";
import type { configSchema } from "./node/config/schema.ts";

/** The earlier name of each renamed setting. Both names are in the same group. */
export const EARLIER_NAMES: ReadonlyMap<string, string> = new Map([
  ["bootstrap", "found"],
  ["placement.cooldownMs", "placement.restMs"],
  ["tls.peerCa", "tls.peerAuthority"],
  ["tls.clientCa", "tls.clientAuthority"],
  ["consensus.tls.ca", "consensus.tls.authority"],
]);

/** The earlier name of the value `public` of `pages`. */
export const EARLIER_PUBLIC = "everybody";

/** The settings that have an earlier name or value. */
export interface DeprecatedSettings {
  /** `everybody` is the earlier name of `public`. */
  pages?: "public" | "clients" | "nobody" | "everybody" | undefined;
  /** @deprecated Use `bootstrap`. */
  found?: { node: number; address: string }[] | undefined;
  tls?:
    | {
        /** @deprecated Use `peerCa`. */
        peerAuthority?: string | undefined;
        /** @deprecated Use `clientCa`. */
        clientAuthority?: string | undefined;
      }
    | undefined;
  placement?:
    | {
        /** @deprecated Use `cooldownMs`. */
        restMs?: number | undefined;
      }
    | undefined;
  consensus?:
    | {
        tls?:
          | {
              /** @deprecated Use `ca`. */
              authority?: string | undefined;
            }
          | undefined;
      }
    | undefined;
}

/** The configuration as a file or a caller of `startNode` provides it. */
export type NodeConfigInput = Omit<z.input<typeof configSchema>, "pages"> & DeprecatedSettings;
/** The configuration with all defaults filled in. */
export type NodeConfig = Omit<z.output<typeof configSchema>, "pages"> &
  DeprecatedSettings & { pages: NonNullable<DeprecatedSettings["pages"]> };

/** All names of a setting, in increasing order of precedence. */
export function namesOf(path: string): string[] {
  const earlier = EARLIER_NAMES.get(path);
  return earlier === undefined ? [path] : [earlier, path];
}

export function currentName(path: string): string {
  return [...EARLIER_NAMES].find(([, earlier]) => earlier === path)?.[0] ?? path;
}

export function currentValue(path: string, value: unknown): unknown {
  return path === "pages" && value === EARLIER_PUBLIC ? "public" : value;
}

/**
 * A copy of a configuration that is not validated yet, with the current names.
 * @throws NodeError `KHONSU_CONFIG_INVALID` if it has a setting under both names
 */
export function withCurrentNames(config: unknown, prefix = ""): unknown {
  if (typeof config !== "object" || config === null || Array.isArray(config)) return config;
  const settings = new Map<string, unknown>();
  for (const [name, value] of Object.entries(config)) {
    const path = currentName(prefix + name);
    const key = path.slice(prefix.length);
    if (value === undefined && (path !== prefix + name || settings.has(key))) continue;
    if (settings.get(key) !== undefined) {
      const message = `Cannot use the configuration: ${namesOf(path).join(" and ")} are one setting. Keep ${path}`;
      throw new NodeError("KHONSU_CONFIG_INVALID", message);
    }
    const isGroup = [...EARLIER_NAMES.keys()].some((renamed) => renamed.startsWith(`${path}.`));
    settings.set(key, isGroup ? withCurrentNames(value, `${path}.`) : currentValue(path, value));
  }
  return Object.fromEntries(settings);
}
