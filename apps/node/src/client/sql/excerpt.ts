/** Shows the line of a statement that an error is about, with a mark below the place. */
import { codeOf } from "@khonsu/core/errors";
import { CommandError } from "../../failure.ts";

/** So much of a line is shown before and after the place. */
const AROUND = 60;

/** @returns the error itself if it names no place in the statement */
export function withExcerpt(statement: string, error: unknown): unknown {
  if (!(error instanceof Error) || !("position" in error) || typeof error.position !== "number") return error;
  const { position } = error;
  const start = Math.max(statement.lastIndexOf("\n", position - 1) + 1, position - AROUND);
  const [line = ""] = statement.slice(start, position + AROUND).split("\n");
  const before = line.slice(0, position - start).replaceAll(/[^\t]/g, " ");
  const code = codeOf(error);
  const message = `${error.message}\n  ${line}\n  ${before}^`;
  return new CommandError(message, { cause: error.cause, ...(code !== undefined && { code }) });
}
