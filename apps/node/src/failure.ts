/** The errors of commands, and the text that a failed command prints on standard error. */
import { codeOf } from "@khonsu/core/errors";
import { printable } from "@khonsu/files/printable";
import { NEXT_STEPS } from "./next-step.ts";

/** A user request that cannot be carried out. The message says what failed and why. */
export class CommandError extends Error {
  override readonly name: string = "CommandError";
  /** A stable code, for errors that programs may want to recognise. */
  readonly code: string | undefined;

  constructor(message: string, options?: ErrorOptions & { readonly code?: string }) {
    super(message, options);
    this.code = options?.code;
  }
}

/**
 * The message of an expected error with its causes, or the stack of an unexpected one. A cause that the
 * message already contains is omitted.
 */
export function describeFailure(error: unknown): string {
  // Messages may quote stored text. Line breaks are kept, because SQL errors and stacks have several lines.
  return failureText(error).split("\n").map(printable).join("\n");
}

function failureText(error: unknown): string {
  const code = codeOf(error);
  if (!(error instanceof Error)) return String(error);
  // The error is unexpected, so its stack is printed for a report.
  if (code === undefined && !isCommandError(error))
    return `KHONSU_INTERNAL: this is a bug in Khonsu, please report it with the following details\n${error.stack ?? error.message}`;
  const next = isCommandError(error) ? undefined : NEXT_STEPS[code ?? ""];
  const what = next === undefined ? error.message : `${error.message}. ${next}`;
  const lines = [code === undefined ? what : `${code}: ${what}`];
  for (let cause = error.cause; cause instanceof Error; cause = cause.cause) {
    const { message } = cause;
    if (!lines.some((line) => line.includes(message))) lines.push(`  ${message}`);
  }
  return lines.join("\n");
}

/** The demo may run from separate modules, which have another copy of the class. So this compares names. */
function isCommandError(error: Error): boolean {
  return error.name === "CommandError";
}
