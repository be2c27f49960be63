/**
 * Settings from the environment and from flags, which override those of the file. `KHONSU_LISTEN_PORT=50060`
 * and `--set listen.port=50060` mean the same, and the flag wins. A flag for an unknown setting is an error.
 */
import { parse } from "yaml";
import type { z } from "zod";
import { NodeError } from "./errors.ts";
import { nearest } from "./nearest.ts";
import { configSchema } from "./schema.ts";

/**
 * All settings as paths with dots, with the type of their values. Lists of members can only be set in the
 * file.
 */
export const SETTINGS: ReadonlyMap<string, "text" | "list" | "value"> = new Map(leaves(configSchema, ""));

/** The setting of each environment variable. */
export const VARIABLES: ReadonlyMap<string, string> = new Map(
  [...SETTINGS.keys()].map((path) => [variableOf(path), path]),
);

/** Kubernetes sets these variables in every container for a service whose name begins with "khonsu". */
const OF_KUBERNETES =
  /_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT(_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?)$/;
const LINK = /^(tcp|udp|sctp):\/\//;
const OF_TLS = /^KHONSU_(CONSENSUS_)?TLS_/;

/** `KHONSU_PORT` may come from Kubernetes or be a misspelt setting. Its value shows which. */
export function isOfKubernetes(variable: string, value: string): boolean {
  return OF_KUBERNETES.test(variable) && (variable !== "KHONSU_PORT" || LINK.test(value));
}

/**
 * The settings of `environment`, as "path=value". Other variables are ignored, since they may be another
 * program's.
 *
 * @throws NodeError `KHONSU_CONFIG_INVALID` for an unknown setting of TLS. Without the intended one, the
 *   node might check no certificates.
 */
export function settingsIn(environment: Readonly<Record<string, string | undefined>>): string[] {
  for (const [variable, value = ""] of Object.entries(environment)) {
    if (!OF_TLS.test(variable) || VARIABLES.has(variable) || isOfKubernetes(variable, value)) continue;
    const known = [...VARIABLES.keys()].filter((name) => OF_TLS.test(name)).join(", ");
    throw new NodeError("KHONSU_CONFIG_INVALID", `Cannot use ${variable}: the variables of TLS are ${known}`);
  }
  return [...VARIABLES].flatMap(([variable, path]) => {
    const text = environment[variable];
    return text === undefined ? [] : [`${path}=${text}`];
  });
}

/**
 * Adds settings of the form "path=value" to `config`.
 * @throws NodeError `KHONSU_CONFIG_INVALID` for an unknown setting
 */
export function fromFlags(config: unknown, flags: readonly string[]): unknown {
  let result = config;
  for (const flag of flags) {
    const equals = flag.indexOf("=");
    const path = equals < 0 ? flag : flag.slice(0, equals);
    if (equals < 0 || !SETTINGS.has(path)) {
      const meant = SETTINGS.has(path) ? undefined : nearest(path, SETTINGS.keys());
      const expected = `expected path=value with one of ${[...SETTINGS.keys()].join(", ")}`;
      throw new NodeError(
        "KHONSU_CONFIG_INVALID",
        `Cannot set ${JSON.stringify(flag)}: ${meant === undefined ? expected : `did you mean ${meant}?`}`,
      );
    }
    result = withValue(result, path, parsed(path, flag.slice(equals + 1)));
  }
  return result;
}

/** The environment variable of a setting: `KHONSU_LISTEN_PORT` for `listen.port`. */
export function variableOf(path: string): string {
  return `KHONSU_${path
    .replace(/[A-Z]/g, (letter) => `_${letter}`)
    .replaceAll(".", "_")
    .toUpperCase()}`;
}

function parsed(path: string, text: string): unknown {
  switch (SETTINGS.get(path)) {
    case "text":
      return text;
    case "list":
      return text.split(",").map((item) => item.trim());
    default:
      return parse(text);
  }
}

function withValue(config: unknown, path: string, value: unknown): unknown {
  const [first, ...rest] = path.split(".");
  const base = typeof config === "object" && config !== null ? config : {};
  const inner = (base as Readonly<Record<string, unknown>>)[first!];
  return { ...base, [first!]: rest.length === 0 ? value : withValue(inner, rest.join("."), value) };
}

function leaves(schema: z.core.$ZodType, prefix: string): [string, "text" | "list" | "value"][] {
  const { def } = schema._zod;
  const shape = "shape" in def ? (def.shape as Readonly<Record<string, z.core.$ZodType>>) : undefined;
  if (shape !== undefined) {
    return Object.entries(shape)
      .filter(([name]) => !name.startsWith("$"))
      .flatMap(([name, inner]) => leaves(inner, prefix === "" ? name : `${prefix}.${name}`));
  }
  if ("innerType" in def) return leaves(def.innerType as z.core.$ZodType, prefix);
  if (def.type === "array") {
    const { element } = def as z.core.$ZodArrayDef;
    return element._zod.def.type === "string" ? [[prefix, "list"]] : [];
  }
  return [[prefix, def.type === "string" || def.type === "enum" ? "text" : "value"]];
}
