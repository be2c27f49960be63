/**
 * Describes what is wrong with a configuration: the path of each setting, and its requirement. The text does
 * not assume knowledge of the validation library.
 */
import type { z } from "zod";
import { nearest } from "./nearest.ts";
import { SETTINGS, variableOf } from "./overrides.ts";

const KINDS: Readonly<Record<string, string>> = {
  array: "a list",
  int: "a whole number",
  number: "a number",
  object: "a group of settings",
  string: "a text",
};

/**
 * One line for each problem.
 * @param given the checked configuration
 */
export function inPlainWords(issue: z.core.$ZodIssue, given: unknown): string[] {
  const path = issue.path.join(".");
  if (issue.code === "unrecognized_keys") return issue.keys.map((key) => unknownSetting(path, key));
  return [`${path || "(all of it)"}: ${problemOf(issue, valueAt(given, issue.path), path)}`];
}

function problemOf(issue: z.core.$ZodIssue, value: unknown, path: string): string {
  switch (issue.code) {
    case "invalid_type": {
      const kind = KINDS[issue.expected] ?? issue.expected;
      return value === undefined || value === null
        ? `${kind} is needed${howToSet(path)}`
        : `${kind} is needed, not ${shownAt(path, value)}`;
    }
    case "invalid_value":
      return `${shown(value)} is not one of ${issue.values.join(", ")}`;
    case "too_small":
      if (issue.origin === "string" || issue.origin === "array") return "it must not be empty";
      return `${shown(value)} is too small: ${issue.inclusive ? "at least" : "more than"} ${issue.minimum} is needed`;
    case "too_big":
      return `${shown(value)} is too large: at most ${issue.maximum} is possible`;
    default:
      return issue.message;
  }
}

function howToSet(path: string): string {
  return SETTINGS.has(path) ? `, in the file, as ${variableOf(path)} or with --set ${path}=…` : "";
}

function unknownSetting(path: string, key: string): string {
  const full = path === "" ? key : `${path}.${key}`;
  const groups = [...SETTINGS.keys(), "bootstrap"].flatMap((name) => prefixesOf(name));
  const meant = nearest(full, new Set(groups)) ?? nearest(key, new Set(groups));
  return `${full}: there is no such setting${meant === undefined ? "" : `: did you mean ${meant}?`}`;
}

/** The prefixes of a name, such as `listen` and `listen.port` for `listen.port`. */
function prefixesOf(name: string): string[] {
  const parts = name.split(".");
  return parts.map((_, index) => parts.slice(0, index + 1).join("."));
}

function valueAt(given: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (value, key) => (value as Record<PropertyKey, unknown> | undefined)?.[key],
    given,
  );
}

/** The value of a setting as messages show it. They never reveal a secret. */
function shownAt(path: string, value: unknown): string {
  return path === "secret" ? "the given value" : shown(value);
}

function shown(value: unknown): string {
  const text = JSON.stringify(value) ?? String(value);
  return text.length <= 60 ? text : `${text.slice(0, 60)}…`;
}
