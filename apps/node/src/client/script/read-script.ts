/**
 * Parses a script into operations. The whole script and its files are read before anything runs, so a mistake
 * in the last line changes nothing.
 */

import { dirname, resolve } from "node:path";
import { isKhonsuError } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { codeOf, messageOf } from "@khonsu/core/errors";
import { checkKey } from "@khonsu/core/internal";
import { narrowed, widestSchema } from "@khonsu/core/values";
import { FileError } from "@khonsu/files";
import {
  fileFailure,
  jsonRows,
  type RowsInput,
  STANDARD,
  STDIN_NAME,
  wholeInput,
} from "@khonsu/files/internal";
import { fitRows, type Json, parseJson, plainNumber } from "@khonsu/files/internal/values";
import { type Plain, parseSchema, schemaText } from "@khonsu/files/values";
import { readInput, readText } from "../../read-text.ts";
import type { Expectation, Script, ScriptStep } from "./operation.ts";

/** A bare word or a JSON string, followed by the rest of the line. */
const WORD = /^\s*(?:("(?:[^"\\]|\\.)*")|(\S+))\s*(.*)$/s;

/** @throws FileError `KHONSU_SCRIPT_INVALID` with the line, `KHONSU_FILE_FAILED` */
export async function readScript(
  path: string,
  stdin: NodeJS.ReadableStream = process.stdin,
): Promise<Script> {
  if (path === STANDARD) return parseScript(await readInput(stdin), STDIN_NAME, process.cwd());
  const text = await readText(path).catch((error: unknown) => {
    throw fileFailure(`Cannot read ${path}`, error);
  });
  return parseScript(text, path, dirname(resolve(path)));
}

/** @param directory the base directory for the files that the script names */
export async function parseScript(text: string, name: string, directory: string): Promise<Script> {
  const operations: ScriptStep[] = [];
  let schema: Schema | undefined;
  for (const [i, content] of text.split(/\r?\n/).entries()) {
    const line = i + 1;
    if (/^\s*(#|$)/.test(content)) continue;
    try {
      const [verb, rest] = word(content);
      if (verb === "schema") schema = rest.trim() === "" ? undefined : parseSchema(rest);
      else
        operations.push(
          await operation(line, verb, rest, { schema, directory, location: `${name}, line ${line}` }),
        );
    } catch (error) {
      if (!isMistake(error)) throw error;
      throw new FileError(
        "KHONSU_SCRIPT_INVALID",
        `Cannot run ${name}, line ${line}: ${error.message}`,
        error.cause,
      );
    }
  }
  return operations;
}

interface Surroundings {
  readonly schema: Schema | undefined;
  readonly directory: string;
  /** The script and the line, for messages. */
  readonly location: string;
}

class Mistake extends Error {}

function isMistake(error: unknown): error is Error {
  return error instanceof Mistake || codeOf(error) !== undefined || isKhonsuError(error);
}

async function operation(
  line: number,
  verb: string,
  text: string,
  around: Surroundings,
): Promise<ScriptStep> {
  const [key, rest] = word(text, "a key");
  checkKey(key);
  switch (verb) {
    case "get":
    case "delete":
    case "scan":
      if (rest !== "") throw new Mistake(`${JSON.stringify(rest)} is unexpected after the key`);
      return { line, verb, key };
    case "put":
    case "append":
    case "upsert": {
      const input = inputOf(rest, around);
      // This only finds mistakes. The rows are read again once their table is known.
      await input();
      return { line, verb, key, input };
    }
    case "expect":
      return { line, verb, key, expectation: await expectation(rest, around) };
    default:
      throw new Mistake(`${JSON.stringify(verb)} is not an operation`);
  }
}

async function expectation(text: string, around: Surroundings): Promise<Expectation> {
  const [kind, rest] = word(text, "absent, exists, version or rows");
  if (kind === "rows") return { kind, rows: await inputOf(rest, around)() };
  if (kind === "version" && /^[1-9]\d*$/.test(rest)) return { kind, version: Number(rest) };
  if ((kind === "absent" || kind === "exists") && rest === "") return { kind };
  throw new Mistake(`${JSON.stringify(text)} is not one of absent, exists, version VERSION, rows ROWS`);
}

/** @throws Mistake if the text is neither rows nor the name of a file */
function inputOf(text: string, { schema, directory, location }: Surroundings): RowsInput {
  const named = schema === undefined ? undefined : schemaText(schema);
  if (text.startsWith("@")) return wholeInput(resolve(directory, text.slice(1)), { schema: named });
  checkRows(text, schema);
  return async (into, isPartial, { table, onLocations } = {}) => {
    onLocations?.((row) => `${location}, row ${row + 1}`);
    try {
      if (schema !== undefined || into === undefined) {
        const rows = await jsonRows(text, { schema, table });
        return into === undefined ? rows : fitRows(rows, into, { isPartial });
      }
      return narrowed(await jsonRows(text, { schema: widestSchema(into), schemaOf: "key", isPartial }));
    } catch (error) {
      if (!(error instanceof FileError) || !(error.cause instanceof Error)) throw error;
      // While the script is parsed, there is no table yet, and the caller adds the line.
      if (table === undefined) throw new Mistake(error.cause.message);
      throw new FileError("KHONSU_SCRIPT_INVALID", `Cannot run ${location}: ${error.cause.message}`);
    }
  };
}

function checkRows(text: string, schema: Schema | undefined): void {
  let value: Json<Plain>;
  try {
    value = parseJson(text, plainNumber);
  } catch (error) {
    throw new Mistake(`expected rows as JSON, or @FILE: ${messageOf(error)}`);
  }
  const rows: readonly unknown[] = Array.isArray(value) ? value : [value];
  const isRow = (row: unknown) => row !== null && typeof row === "object" && !Array.isArray(row);
  if (!rows.every(isRow)) throw new Mistake("rows are JSON objects");
  if (schema === undefined && rows.every((row) => Object.keys(row as object).length === 0))
    throw new Mistake("rows without columns need a schema");
}

function word(text: string, wanted = "an operation"): readonly [string, string] {
  const [, quoted, bare, rest = ""] = text.match(WORD) ?? [];
  if (quoted === undefined && bare === undefined) throw new Mistake(`expected ${wanted}`);
  if (quoted === undefined) return [bare!, rest.trimEnd()];
  try {
    return [String(JSON.parse(quoted)), rest.trimEnd()];
  } catch (error) {
    throw new Mistake(`${quoted} is not understood: ${messageOf(error)}`);
  }
}
